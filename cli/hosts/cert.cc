// hexad cert ROLE NAME: a certificate for a client of the storage nodes.
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/hosts/commands.h"
#include "launcher/hosts/admin_directory.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "proto/tls/certificate.h"

namespace hexad::cli {
namespace {

struct CertOptions {
  std::string role;
  std::string name;
  std::string out;
};

// Only this client's own certificate is replaced. One that has expired can no longer be identified.
absl::Status CheckHoldsNoOtherKey(const std::string& out, const std::string& name) {
  std::error_code absent;
  const bool has_key = std::filesystem::exists(out + "/tls.key", absent);
  const bool has_topology = std::filesystem::exists(out + "/topology.toml", absent);
  const auto identity = proto::tls::ReadIdentity(out);
  if (has_key == has_topology && (!identity.ok() || identity->name == name)) {
    return absl::OkStatus();
  }
  return process::Refused({absl::StrCat(out, " has a ", has_key ? "tls.key" : "topology.toml",
                                        " that is not ", name, "'s"),
                           "it would be overwritten",
                           "choose another directory with --out, or delete the file"});
}

absl::Status RunCert(const Session& session, const CertOptions& options) {
  constexpr size_t kMaxNameBytes = 48;
  const std::string& name = options.name;
  const auto role = proto::tls::ParseRole(options.role);
  if (!role || name.size() > kMaxNameBytes ||
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") != std::string::npos) {
    return process::WrongUsage({"the client's name is invalid",
                                "a name is 1 to 48 characters of a-z, 0-9, - and _",
                                process::Command({"cert", options.role, "app"})});
  }
  ASSIGN_OR_RETURN(const auto dir, launcher::ClusterDir::Open(session.dir));
  const std::string out =
      options.out.empty() ? absl::StrCat(session.dir, "/clients/", name) : options.out;
  if (!options.out.empty()) {
    RETURN_IF_ERROR(CheckHoldsNoOtherKey(out, name));
  }
  ASSIGN_OR_RETURN(const auto expires_s, launcher::IssueClientCertificate(dir, *role, name, out));
  if (session.json) {
    session.Print(
        {{"role", options.role}, {"name", name}, {"directory", out}, {"expires_s", expires_s}});
  }
  session.Say(absl::StrCat("wrote ", options.role, ".", name, " to ", out, "; valid until ",
                           proto::tls::FormatUnixSeconds(expires_s)));
  session.Say(absl::StrCat("Use it with:  --tls ", process::Quoted(out), " --topology ",
                           process::Quoted(out + "/topology.toml")));
  return absl::OkStatus();
}

}  // namespace

void AddCert(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("cert", "Issue a client certificate for a cluster on hosts");
  auto options = std::make_shared<CertOptions>();
  verb->add_option("ROLE", options->role, "What the client may do")
      ->required()
      ->check(CLI::IsMember({"reader", "writer", "admin"}));
  verb->add_option("NAME", options->name, "Name of the client")->required();
  verb->add_option("--out", options->out,
                   "Directory for the certificate, its key and the cluster file (default: "
                   "clients/NAME in the cluster directory)")
      ->type_name("DIR");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunCert(session, *options); };
  });
}

}  // namespace hexad::cli
