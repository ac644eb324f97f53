#include "cli/servers/dynamodb.h"

#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "launcher/dynamodb/serve_tables.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

// The standard output is a shell script, so progress goes to the standard error.
absl::Status RunDynamodb(const Session& session, const std::string& volume) {
  ASSIGN_OR_RETURN(const launcher::Launcher opened, session.OpenCluster());
  launcher::LauncherOptions options = opened.options();
  options.say = [](const std::string& line) { std::cerr << line << "\n"; };
  launcher::Launcher launcher(opened.dir(), options);
  ASSIGN_OR_RETURN(const std::string url, launcher::ServeTables(launcher, volume));
  if (session.json) {
    session.Print({{"volume", volume}, {"url", url}});
    return absl::OkStatus();
  }
  std::cout << "export AWS_ENDPOINT_URL_DYNAMODB=" << url << "\n"
            << "export AWS_ENDPOINT_URL_DYNAMODB_STREAMS=" << url << "\n"
            << "export AWS_ACCESS_KEY_ID=hexad AWS_SECRET_ACCESS_KEY=hexad\n"
            << "export AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1\n"
            << "# Try:  aws dynamodb list-tables --endpoint-url " << url << "\n";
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
