#include "launcher/servers/endpoint/loopback_relays.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/read_file.h"

namespace hexad::launcher {

absl::Status LoopbackRelays::Apply(endpoint::Forwarder& forwarder, const control::ServerSpec& spec,
                                   const std::string& recipe_dir) {
  const auto hosts = process::ReadFile(recipe_dir + "/loopback");
  if (!hosts.ok() && !absl::IsNotFound(hosts.status())) return hosts.status();
  std::set<std::string> addresses;
  for (const auto host : absl::StrSplit(hosts.value_or(""), '\n', absl::SkipEmpty()))
    addresses.insert(absl::StrCat(host, ":", spec.port));
  std::erase_if(relays_, [&](const auto& relay) { return !addresses.contains(relay.first); });
  const endpoint::EndpointOptions options{.is_postgres = spec.engine == "postgres"};
  absl::Status status;
  for (const std::string& address : addresses) {
    endpoint::Endpoint& relay = relays_.try_emplace(address, forwarder, options).first->second;
    status.Update(relay.Offer({.address = absl::StrCat("127.0.0.1:", spec.port)}));
    status.Update(relay.Listen(endpoint::Route::kWriter, address).status());
  }
  return status;
}

}  // namespace hexad::launcher
