#include "cli/servers/dynamodb.h"

#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <vector>

#include "control/base/paste.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/dynamodb/serve_tables.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

// Those of the other hosts, and of the replicas.
std::vector<std::string> OtherUrls(const launcher::ClusterRecord& record,
                                   const dynamodb::ApiAccess& access, const std::string& volume) {
  std::vector<std::string> urls = access.addresses;
  for (const auto& [process, address] : record.dynamodb) {
    if (record.FindReplica(process) != nullptr) urls.push_back(address);
  }
  for (std::string& url : urls) url = access.Url(url, volume);
  return urls;
}

// The standard output is a shell script, so progress goes to the standard error.
absl::Status RunDynamodb(const Session& session, const std::string& volume) {
  ASSIGN_OR_RETURN(const launcher::Launcher opened, session.OpenCluster());
  launcher::LauncherOptions options = opened.options();
  options.say = [](const std::string& line) { std::cerr << line << "\n"; };
  launcher::Launcher launcher(opened.dir(), options);
  ASSIGN_OR_RETURN(const std::string url, launcher::ServeTables(launcher, volume));
  ASSIGN_OR_RETURN(const dynamodb::ApiAccess access, launcher::DynamodbAccessOf(launcher.dir()));
  std::vector<std::string> others = OtherUrls(launcher.record(), access, volume);
  std::erase(others, url);
  const bool has_tls = !access.ca_file.empty();
  if (session.json) {
    session.Print({{"volume", volume},
                   {"url", url},
                   {"other_urls", others},
                   {"access_key_id", access.key_id},
                   {"secret_access_key", access.secret},
                   {"ca_file", has_tls ? nlohmann::ordered_json(access.ca_file) : nullptr}});
    return absl::OkStatus();
  }
  const std::string ca = control::Quoted(access.ca_file);
  std::cout << "export AWS_ENDPOINT_URL_DYNAMODB=" << url << "\n"
            << "export AWS_ENDPOINT_URL_DYNAMODB_STREAMS=" << url << "\n"
            << "export AWS_ACCESS_KEY_ID=" << access.key_id
            << " AWS_SECRET_ACCESS_KEY=" << access.secret << "\n"
            << "export AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1\n";
  if (has_tls) std::cout << "export AWS_CA_BUNDLE=" << ca << " NODE_EXTRA_CA_CERTS=" << ca << "\n";
  for (const std::string& other : others)
    std::cout << (has_tls ? "# Also at:  " : "# Replica:  ") << other << "\n";
  std::cout << "# Try:  aws dynamodb list-tables --endpoint-url " << url << "\n";
  return absl::OkStatus();
}

}  // namespace

void AddDynamodb(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("dynamodb", "Serve DynamoDB's API from a volume");
  const auto volume = std::make_shared<std::string>("dynamodb");
  verb->add_option("VOLUME", *volume,
                   "Volume name, created if it does not exist (default: dynamodb)");
  verb->callback([&session, volume] {
    session.run = [&session, volume] { return RunDynamodb(session, *volume); };
  });
}

}  // namespace hexad::cli
