#include "cli/dynamodb/commands.h"

#include <array>
#include <functional>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "cli/dynamodb/export.h"
#include "cli/dynamodb/import.h"
#include "cli/dynamodb/join_regions.h"
#include "cli/dynamodb/remove_region.h"
#include "cli/dynamodb/tables_client.h"
#include "cli/dynamodb/top.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/servers/leftovers.h"
#include "process/messages/paste.h"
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
absl::Status RunDynamodb(const Session& session, const std::string& volume,
                         std::optional<bool> throttles, const launcher::AccessChange& change) {
  ASSIGN_OR_RETURN(const launcher::Launcher opened, session.OpenCluster());
  launcher::LauncherOptions options = opened.options();
  options.say = [](const std::string& line) { std::cerr << line << "\n"; };
  launcher::Launcher launcher(opened.dir(), options);
  RETURN_IF_ERROR(launcher::PrepareName(launcher, volume));
  ASSIGN_OR_RETURN(const std::string url, launcher::ServeTables(launcher, volume, change));
  RETURN_IF_ERROR(launcher::CheckTablesListener(launcher, volume));
  ASSIGN_OR_RETURN(const dynamodb::ApiAccess access, launcher::DynamodbAccessOf(launcher.dir()));
  if (throttles.has_value()) {
    dynamodb::ApiClient api(access, volume);
    RETURN_IF_ERROR(CallTables(api, "HexadUpdateThrottling", {{"Enabled", *throttles}}).status());
  }
  std::vector<std::string> others = OtherUrls(launcher.record(), access, volume);
  std::erase(others, url);
  const bool has_tls = !access.ca_file.empty();
  const launcher::TablesListener& listener = launcher.record().dynamodb_listener;
  if (session.json) {
    session.Print(
        {{"volume", volume},
         {"url", url},
         {"other_urls", others},
         {"listen", listener.address.empty() ? nullptr : nlohmann::ordered_json(listener.address)},
         {"access_key_id", access.key_id},
         {"secret_access_key", access.secret},
         {"ca_file", has_tls ? nlohmann::ordered_json(access.ca_file) : nullptr}});
    return absl::OkStatus();
  }
  const std::string ca = process::Quoted(access.ca_file);
  std::cout << "export AWS_ENDPOINT_URL_DYNAMODB=" << url << "\n"
            << "export AWS_ENDPOINT_URL_DYNAMODB_STREAMS=" << url << "\n"
            << "export AWS_ACCESS_KEY_ID=" << access.key_id
            << " AWS_SECRET_ACCESS_KEY=" << access.secret << "\n"
            << "export AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1\n";
  if (has_tls) std::cout << "export AWS_CA_BUNDLE=" << ca << " NODE_EXTRA_CA_CERTS=" << ca << "\n";
  for (const std::string& other : others)
    std::cout << (has_tls ? "# Also at:  " : "# Replica:  ") << other << "\n";
  if (!listener.address.empty()) {
    const bool is_open = !listener.is_loopback && !listener.has_keys;
    std::cout << "# Listens at " << listener.address
              << (is_open ? ", open to all who reach it" : "") << "; the URL's path is /" << volume
              << "\n";
  }
  std::cout << "# Try:  aws dynamodb list-tables --endpoint-url " << url << "\n";
  return absl::OkStatus();
}

using VolumeName = std::shared_ptr<std::string>;

CLI::App* WithVolume(CLI::App* command, const VolumeName& volume) {
  command->fallthrough()
      ->add_option("--volume", *volume, "Volume name (default: dynamodb)")
      ->type_name("NAME");
  return command;
}

void AddImport(CLI::App& verb, Session& session, const VolumeName& volume) {
  CLI::App* command = WithVolume(
      verb.add_subcommand("import",
                          "Create a table from an export in DynamoDB JSON, or from another server"),
      volume);
  const auto options = std::make_shared<ImportOptions>();
  command->add_option("TABLE", options->table, "Name of the new table")->required();
  command->add_option("DIR", options->path, "The export's directory, or one of its data files");
  command
      ->add_option("--key", options->key,
                   "Partition key and optional sort key, with type S, N or B")
      ->type_name("NAME:TYPE")
      ->delimiter(',')
      ->allow_extra_args(false);
  command
      ->add_option("--definition", options->definition_file,
                   "Output of aws dynamodb describe-table, for keys, indexes and stream")
      ->type_name("FILE")
      ->excludes("--key");
  command
      ->add_option("--from", options->from,
                   "Instead of DIR: copy the table and its definition from this endpoint, with the "
                   "keys and region of the AWS_ variables")
      ->type_name("URL")
      ->excludes("DIR", "--key", "--definition");
  command->add_option("--from-table", options->from_table, "Its name there (default: TABLE)")
      ->type_name("NAME")
      ->needs("--from");
  command->callback([&session, volume, options] {
    if (options->path.empty() && options->from.empty()) throw CLI::RequiredError("DIR or --from");
    session.run = [&session, volume, options] { return RunImport(session, *volume, *options); };
  });
}

void AddExport(CLI::App& verb, Session& session, const VolumeName& volume) {
  CLI::App* command = WithVolume(
      verb.add_subcommand("export", "Write one state of a table to files in DynamoDB JSON"),
      volume);
  const auto options = std::make_shared<ExportOptions>();
  command->add_option("TABLE", options->table, "Table name")->required();
  command->add_option("DIR", options->path, "A new or empty directory")->required();
  command
      ->add_option("--at", options->at,
                   "An LSN, a timestamp (2026-01-31T12:00:00Z), a relative time (-5m) or a "
                   "snapshot; default: now")
      ->type_name("WHEN");
  command->callback([&session, volume, options] {
    session.run = [&session, volume, options] { return RunExport(session, *volume, *options); };
  });
}

// --NAME and --no-NAME.
void AddSavedSwitch(CLI::App& verb, const std::string& name, std::optional<bool>& value,
                    const std::array<std::string, 2>& help) {
  CLI::Option* on = verb.add_flag_callback("--" + name, [&value] { value = true; }, help[0]);
  verb.add_flag_callback("--no-" + name, [&value] { value = false; }, help[1])->excludes(on);
}

void AddAccessOptions(CLI::App& verb, launcher::AccessChange& change) {
  verb.add_option("--listen", change.listen,
                  "Also serve at this address, as for other containers; unless it is loopback, add "
                  "--keys or --no-keys")
      ->type_name("HOST:PORT|none");
  AddSavedSwitch(verb, "keys", change.has_keys,
                 {"Require the access keys in the cluster's file dynamodb.keys, at every address",
                  "Accept any access key"});
  verb.add_option("--allow-host", change.allowed_hosts,
                  "Without keys, also accept these host names in the URL; replaces the saved list")
      ->type_name("NAME,...|none")
      ->delimiter(',')
      ->allow_extra_args(false);
  verb.add_option("--allow-origin", change.allowed_origins,
                  "Accept requests from the web pages of these origins; replaces the saved list")
      ->type_name("ORIGIN,...|none")
      ->delimiter(',')
      ->allow_extra_args(false);
  AddSavedSwitch(
      verb, "encrypted-disks", change.has_encrypted_disks,
      {"Declare that the storage nodes' disks are encrypted, so that SSESpecification is accepted",
       "Withdraw that declaration"});
}

void AddTop(CLI::App& verb, Session& session, const VolumeName& volume) {
  CLI::App* command = WithVolume(
      verb.add_subcommand("top", "Show the hottest partition keys of the last minute or two"),
      volume);
  const auto options = std::make_shared<TopOptions>();
  command->add_option("TABLE", options->table, "Only this table (default: all)");
  command->add_option("--limit", options->limit, "Number of keys")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  command->add_flag("--watch", options->watch, "Refresh every second until Ctrl-C");
  command->callback([&session, volume, options] {
    session.run = [&session, volume, options] { return RunTop(session, *volume, *options); };
  });
}

void AddReplicate(CLI::App& verb, Session& session, const VolumeName& volume) {
  struct Options {
    std::string table;
    std::vector<std::string> with;
    std::string remove;
    bool stop = false;
  };
  CLI::App* command = WithVolume(
      verb.add_subcommand("replicate", "Replicate a table between clusters that all accept writes"),
      volume);
  const auto options = std::make_shared<Options>();
  CLI::Option* table = command->add_option("TABLE", options->table,
                                           "Table name (default for --stop and --remove: all)");
  command->add_option("--with", options->with, "Directory of another cluster; may be repeated")
      ->type_name("DIR")
      ->allow_extra_args(false)
      ->needs(table);
  command->add_flag("--stop", options->stop, "Take this cluster out; it keeps its items")
      ->excludes("--with");
  command->add_option("--remove", options->remove, "Take out a region that is lost or has left")
      ->type_name("REGION")
      ->excludes("--with", "--stop");
  command->callback([&session, volume, options] {
    if (options->with.empty() && options->remove.empty() && !options->stop)
      throw CLI::RequiredError("--with, --stop or --remove");
    session.run = [&session, volume, options] {
      return options->with.empty() ? RemoveRegion(session, *volume, options->table, options->remove)
                                   : JoinRegions(session, *volume, options->table, options->with);
    };
  });
}

}  // namespace

void AddDynamodb(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("dynamodb", "Serve DynamoDB's API from a volume");
  const auto volume = std::make_shared<std::string>("dynamodb");
  verb->add_option("VOLUME", *volume,
                   "Volume name, created if it does not exist (default: dynamodb)");
  const auto throttles = std::make_shared<std::optional<bool>>();
  AddSavedSwitch(
      *verb, "throttle", *throttles,
      {"Apply AWS's throughput limits to this volume from now on", "Stop applying them"});
  const auto change = std::make_shared<launcher::AccessChange>();
  AddAccessOptions(*verb, *change);
  AddImport(*verb, session, volume);
  AddExport(*verb, session, volume);
  AddTop(*verb, session, volume);
  AddReplicate(*verb, session, volume);
  verb->callback([&session, verb, volume, throttles, change] {
    if (verb->get_subcommands().empty()) {
      session.run = [&session, volume, throttles, change] {
        return RunDynamodb(session, *volume, *throttles, *change);
      };
      return;
    }
    for (const CLI::Option* option : verb->parse_order()) {
      if (!option->get_positional())
        throw CLI::ValidationError(option->get_name() + " takes no subcommand");
    }
  });
}

}  // namespace hexad::cli
