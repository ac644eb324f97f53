#include "launcher/dynamodb/pairings.h"

#include "absl/strings/str_cat.h"
#include "compute/dynamodb/values/json_reader.h"
#include "process/status_macros.h"

namespace hexad::launcher {

absl::StatusOr<Pairings> ListPairings(dynamodb::ApiClient& api) {
  ASSIGN_OR_RETURN(const std::string body, api.Call("HexadListPairings", "{}"));
  Pairings pairings;
  const auto read = [&pairings](dynamodb::Json tables) {
    for (const auto& [table, json] : tables.members()) {
      Pairing& pairing =
          pairings[std::string(table)] = {json["Region"].string(), json["Seed"].string(), {}};
      for (const auto& [peer, cursor] : json["Peers"].members())
        pairing.cursors.emplace(peer, cursor.text());
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(dynamodb::Json::Parse(body, read));
  return pairings;
}

absl::StatusOr<bool> ChangePump::Step(dynamodb::ApiClient& from, dynamodb::ApiClient& to) {
  ASSIGN_OR_RETURN(std::string batch, from.Call("HexadReadChanges", cursor_));
  if (batch == applied_) return true;
  const auto next = to.Call("HexadApplyChanges", batch);
  if (!next.ok())
    return absl::UnavailableError(
        absl::StrCat("its changes cannot be stored: ", next.status().message()));
  cursor_ = *next;
  const auto read = [&](dynamodb::Json json) {
    applied_ = json["Current"].boolean() ? std::move(batch) : "";
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(dynamodb::Json::Parse(cursor_, read));
  return !applied_.empty();
}

}  // namespace hexad::launcher
