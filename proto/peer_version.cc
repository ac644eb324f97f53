#include "proto/peer_version.h"

#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "proto/release.h"

namespace hexad::proto {
namespace {

constexpr char kName[] = "hexad/";
constexpr char kProtocolName[] = "protocol/";
constexpr char kLevelsName[] = "levels/";

using LevelRange = std::pair<uint32_t, uint32_t>;

// "1-2". Anything else is a range that nobody speaks.
LevelRange ParseLevels(absl::string_view text) {
  const std::pair<absl::string_view, absl::string_view> ends =
      absl::StrSplit(text, absl::MaxSplits('-', 1));
  LevelRange range;
  const bool valid = absl::SimpleAtoi(ends.first, &range.first) &&
                     absl::SimpleAtoi(ends.second, &range.second) && kFirstLevel <= range.first &&
                     range.first <= range.second;
  return valid ? range : LevelRange();
}

}  // namespace

std::string UserAgent() {
  const Release own = ThisRelease();
  return absl::StrCat(kName, own.version, " ", kProtocolName, kProtocol, " ", kLevelsName,
                      own.min_level, "-", own.max_level);
}

// Words that are not ours (gRPC adds its own) say nothing. A number that is none counts as the
// protocol 0, which nobody speaks.
PeerRelease ParseUserAgent(const std::string& user_agent, Unnamed unnamed) {
  PeerRelease peer{.protocol = 1};
  std::optional<LevelRange> levels;
  LevelRange implied =
      unnamed == Unnamed::kTool ? LevelRange(kFirstLevel, UINT32_MAX) : LevelRange();
  for (absl::string_view word : absl::StrSplit(user_agent, ' ')) {
    if (absl::ConsumePrefix(&word, kName)) {
      peer.version = std::string(word);
    } else if (absl::ConsumePrefix(&word, kLevelsName)) {
      levels = ParseLevels(word);
    } else if (absl::ConsumePrefix(&word, kProtocolName)) {
      if (!absl::SimpleAtoi(word, &peer.protocol)) peer.protocol = 0;
      implied = peer.protocol == kProtocol ? LevelRange(kFirstLevel, kFirstLevel) : LevelRange();
    }
  }
  peer.min_level = levels.value_or(implied).first;
  peer.max_level = levels.value_or(implied).second;
  return peer;
}

absl::Status CheckPeer(const PeerRelease& peer, uint32_t level) {
  if (peer.min_level <= level && level <= peer.max_level) return absl::OkStatus();
  const std::string speaks = peer.max_level == 0 ? absl::StrCat("protocol ", peer.protocol)
                                                 : LevelsText(peer.min_level, peer.max_level);
  return absl::FailedPreconditionError(absl::StrCat(
      "this node is Hexad ", ThisRelease().version, " at level ", level, ", the caller is Hexad ",
      peer.version, " (", speaks, "): they do not understand each other; ",
      peer.min_level > level ? "upgrade the cluster first, one release at a time"
                             : "run the node's release on the caller"));
}

std::string LevelsText(uint32_t min_level, uint32_t max_level) {
  if (min_level == max_level) return absl::StrCat("level ", min_level);
  return absl::StrCat("levels ", min_level, max_level - min_level == 1 ? " and " : " to ",
                      max_level);
}

}  // namespace hexad::proto
