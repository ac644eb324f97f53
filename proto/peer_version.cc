#include "proto/peer_version.h"

#include <tuple>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "proto/release.h"

namespace hexad::proto {
namespace {

constexpr char kName[] = "hexad/";
constexpr char kLevelsName[] = "levels/";

using LevelRange = std::pair<uint32_t, uint32_t>;

// "1-2". Anything else is a range that nobody speaks.
LevelRange ParseLevels(absl::string_view text) {
  const std::pair<absl::string_view, absl::string_view> ends =
      absl::StrSplit(text, absl::MaxSplits('-', 1));
  LevelRange range;
  const bool valid = absl::SimpleAtoi(ends.first, &range.first) &&
                     absl::SimpleAtoi(ends.second, &range.second) && range.first > 0 &&
                     range.first <= range.second;
  return valid ? range : LevelRange();
}

}  // namespace

std::string UserAgent() {
  const Release own = ThisRelease();
  return absl::StrCat(kName, own.version, " ", kLevelsName, own.min_level, "-", own.max_level);
}

// Words that are not ours (gRPC adds its own) say nothing.
PeerRelease ParseUserAgent(const std::string& user_agent) {
  PeerRelease peer;
  for (absl::string_view word : absl::StrSplit(user_agent, ' ')) {
    if (absl::ConsumePrefix(&word, kName)) {
      peer = {.version = std::string(word), .min_level = 0, .max_level = 0};
    } else if (absl::ConsumePrefix(&word, kLevelsName)) {
      std::tie(peer.min_level, peer.max_level) = ParseLevels(word);
    }
  }
  return peer;
}

absl::Status CheckPeer(const PeerRelease& peer, uint32_t level) {
  if (peer.min_level <= level && level <= peer.max_level) return absl::OkStatus();
  const std::string speaks =
      peer.max_level == 0 ? "no level" : LevelsText(peer.min_level, peer.max_level);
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
