#include "cli/servers/server_output.h"

#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/replicas/endpoint_flags.h"

namespace hexad::cli {
namespace {

std::string HostOfServer(const servers::RunningServer& server) {
  return server.address.substr(0, server.address.rfind(':'));
}

std::string DirectAddress(const servers::RunningServer& server) {
  return absl::StrCat(HostOfServer(server), ":", server.spec.direct_port());
}

void PrintLocalServer(const servers::RunningServer& server) {
  const std::string& volume = server.volume;
  const control::EndpointSpec& endpoint = server.spec.endpoint;
  if (endpoint.replicas > 0) {
    std::cout << "writer   " << server.address << "\nreaders  127.0.0.1:" << endpoint.reader_port
              << "   "
              << (endpoint.elastic_replicas > 0 ? absl::StrCat(endpoint.min_replicas(), " to ")
                                                : "")
              << Count(endpoint.replicas, "replica") << "\n";
  }
  if (endpoint.pause_after_ms > 0)
    std::cout << volume << " at " << server.address << " pauses when idle; a connection wakes it\n";
  const char* access =
      server.is_imported
          ? "The imported database keeps its accounts and passwords."
          : "It needs no password, and admits only you and the users of up --allow-users.";
  std::cout << "Connect:  " << server.connect << "\n"
            << (server.spec.options.empty()
                    ? access
                    : "It runs with your options, which are saved for later starts.")
            << "  Backtrack:  " << process::Command({"backtrack", volume, "--to", "-30s"})
            << "    Clone:  "
            << process::Command({"clone", volume, volume == "dev" ? "copy" : "dev"}) << std::endl;
}

}  // namespace

nlohmann::ordered_json RunningServerJson(const servers::RunningServer& server) {
  nlohmann::ordered_json json{
      {"volume", server.volume},   {"engine", server.spec.engine},
      {"address", server.address}, {"direct_address", DirectAddress(server)},
      {"connect", server.connect}, {"url", server.url}};
  json.update(EndpointSettingsJson(server.spec.endpoint, HostOfServer(server)));
  if (!server.password_file.empty()) json["password_file"] = server.password_file;
  if (!server.connect_readers.empty()) json["connect_readers"] = server.connect_readers;
  return json;
}

void PrintRunningServer(const Session& session, const servers::RunningServer& server) {
  if (session.json) {
    nlohmann::ordered_json json = session.Take();
    json.update(RunningServerJson(server));
    return session.Print(json);
  }
  if (server.summary.empty()) {
    PrintLocalServer(server);
  } else {
    session.Say(server.summary);
    session.Say("Connect:  " + server.connect);
    if (!server.connect_readers.empty()) session.Say("Readers:  " + server.connect_readers);
  }
  if (server.spec.endpoint.pool) {
    session.Say("Direct:   " + DirectAddress(server) +
                "   bypasses the pool, for migrations, restores and session state");
  }
  if (server.spec.use_reserve) {
    session.Say("It may use the disk reserve. After deleting data, run: " +
                process::Command({server.spec.engine, server.volume}));
  }
}

}  // namespace hexad::cli
