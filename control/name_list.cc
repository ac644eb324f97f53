#include "control/name_list.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/strip.h"
#include "control/ask_all.h"
#include "quorum/sets/register.h"

namespace hexad::control {
namespace {

// The prefix of the registers that hold volume names (proto/node.proto, NameValue).
constexpr char kNamePrefix[] = "name/";
constexpr uint32_t kNamesPerPage = 5000;  // below a megabyte

void KeepNewest(const v1::ReadRegistersAnswer::Entry& entry,
                std::map<std::string, v1::RegisterState>& newest) {
  const auto rank = [](const v1::RegisterState& state) {
    return std::pair(state.accepted().number(), state.accepted().claimant());
  };
  v1::RegisterState& seen = newest[entry.key()];
  if (rank(entry.state()) >= rank(seen)) seen = entry.state();
}

}  // namespace

NameList ReadNames(const std::vector<v1::NodeService::Stub*>& nodes, uint64_t cluster,
                   process::Millis timeout) {
  v1::ReadRegistersRequest request;
  request.set_cluster(cluster);
  request.set_prefix(kNamePrefix);
  request.set_most(kNamesPerPage);
  std::map<std::string, v1::RegisterState> newest;
  quorum::RegisterFloors floors;
  const auto is_forgotten = [&floors](const auto& entry) {
    return entry.second.accepted().number() < quorum::BallotFloor(floors.forgotten).number;
  };
  NameList names;
  names.answered.resize(nodes.size());
  std::vector<bool> unread;
  unread.reserve(nodes.size());
  for (const auto* node : nodes) unread.push_back(node != nullptr);
  while (std::ranges::count(unread, true) > 0) {
    const auto pages = AskAll<v1::ReadRegistersRequest, v1::ReadRegistersAnswer>(
        nodes.size(), unread, request, timeout,
        [&](size_t i, auto* context, auto* ask, auto* answer, auto done) {
          nodes[i]->async()->ReadRegisters(context, ask, answer, std::move(done));
        });
    // All go on behind the lowest end of a page: what some show twice changes nothing.
    std::string after;
    const uint32_t forgotten_before = floors.forgotten;
    for (size_t i = 0; i < pages.size(); ++i) {
      if (!unread[i]) continue;
      names.answered[i] = pages[i].ok();
      unread[i] = pages[i].ok() && pages[i]->more() && pages[i]->entries_size() > 0;
      if (!pages[i].ok()) continue;
      floors.Raise({.forgotten = pages[i]->floors().forgotten()});
      for (const auto& entry : pages[i]->entries()) KeepNewest(entry, newest);
      if (!unread[i]) continue;
      const std::string& last = pages[i]->entries().rbegin()->key();
      if (after.empty() || last < after) after = last;
    }
    request.set_after(after);
    // A value that was read before the compaction may have been decided anew since.
    if (floors.forgotten > forgotten_before && std::ranges::any_of(newest, is_forgotten)) {
      request.clear_after();
      unread = names.answered;
    }
  }
  std::erase_if(newest, is_forgotten);
  for (const auto& [key, state] : newest) {
    if (!key.starts_with(kNamePrefix)) continue;
    v1::NameValue value;
    if (state.value().empty() || !value.ParseFromString(state.value())) continue;
    if (value.freed() != 0) continue;
    names.values.emplace_back(std::string(absl::StripPrefix(key, kNamePrefix)), value);
  }
  return names;
}

}  // namespace hexad::control
