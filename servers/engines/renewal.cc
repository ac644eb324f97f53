#include "servers/engines/renewal.h"

#include <algorithm>
#include <csignal>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/engines/access_dir.h"
#include "servers/engines/mariadb_session.h"
#include "servers/engines/probe.h"
#include "servers/engines/server_secrets.h"

namespace hexad::servers {
namespace {

std::string DescribeResponse(std::string response) {
  std::erase_if(response, [](unsigned char c) { return !absl::ascii_isprint(c); });
  return response.empty() ? "it did not respond" : "it responded: " + response;
}

// These three return why the server did not reload its certificate; empty if it did.

// PostgreSQL reports a failed reload only in its log.
std::string ReloadPostgres(const ServerProbe& probe) {
  const auto postmaster = probe.Listener();
  return postmaster && kill(*postmaster, SIGHUP) == 0 ? "" : DescribeResponse("");
}

std::string ReloadMariadb(const ServerProbe& probe, const std::string& token, const char* sql) {
  std::string response = LogInToMariadb(probe, kSupervisorAccount, token);
  if (response.starts_with('\0')) response = QueryMariadb(probe, sql).erase(0, 4);
  return response.starts_with('\0') ? "" : DescribeResponse(response);
}

// Setting the same path reloads the file.
std::string ReloadRedis(const Engine& engine, const ServerProbe& probe, const std::string& token) {
  const std::string response = probe.ExchangeLast(absl::StrCat(
      engine.log_in(token), "CONFIG SET tls-cert-file ", kAccessPath, "/tls.pem\r\nQUIT\r\n"));
  return response.starts_with("+OK\r\n+OK\r\n") ? "" : DescribeResponse(response);
}

}  // namespace

absl::Status RenewCertificate(const Engine& engine, const Serving& serving) {
  if (serving.secrets_dir.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto pem, ReadServerCertificate(serving.secrets_dir, engine.name));
  const AccessDir access(serving.recipe_dir, serving.user);
  if (access.IsLoaded(pem)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto token, access.ReadToken());
  // Until the server confirms, it may have either certificate.
  RETURN_IF_ERROR(access.MarkLoaded(""));
  RETURN_IF_ERROR(access.InstallCertificate(pem));
  const ServerProbe probe(engine, serving);
  std::string failure = "this version cannot reload it";
  if (engine.name == "postgres") failure = ReloadPostgres(probe);
  if (engine.name == "mariadb") failure = ReloadMariadb(probe, token, "FLUSH LOCAL SSL");
  if (engine.name == "mysql") failure = ReloadMariadb(probe, token, "ALTER INSTANCE RELOAD TLS");
  if (engine.name == "redis") failure = ReloadRedis(engine, probe, token);
  if (failure.empty()) return access.MarkLoaded(pem);
  return process::Failed(absl::StatusCode::kUnavailable,
                         {absl::StrCat(engine.title, " on volume ", serving.volume,
                                       " did not load its new certificate"),
                          failure, "if this repeats, restart the server"});
}

}  // namespace hexad::servers
