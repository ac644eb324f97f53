#include "tests/sim/fault.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "process/line_file.h"
#include "quorum/base/prng.h"
#include "tests/sim/options.h"

namespace hexad::sim {
namespace {

struct KindRow {
  FaultKind kind;
  std::string_view name;
  // How long it lasts, in milliseconds; 0, 0: it is over at once.
  int64_t shortest;
  int64_t longest;
  const char* effect;
};

constexpr std::array<KindRow, kFaultKinds> kRows = {{
    {FaultKind::kKillNode, "kill-node", 20, 4000, "kill the process; the OS page cache survives"},
    {FaultKind::kKillAz, "kill-az", 100, 4000, "kill every node in the zone"},
    {FaultKind::kPowerNode, "power-node", 20, 4000, "cut power; unsynced writes may be lost"},
    {FaultKind::kPowerAll, "power-all", 20, 1000, "cut power to all nodes"},
    {FaultKind::kPauseNode, "pause-node", 10, 8000, "suspend the process"},
    {FaultKind::kJumpNode, "jump-node", 1, 3'600'000, "advance its clock by the duration"},
    {FaultKind::kKillWriter, "kill-writer", 0, 0, "kill the compute"},
    {FaultKind::kPauseWriter, "pause-writer", 100, 6000, "suspend it; another may take over"},
    {FaultKind::kJumpWriter, "jump-writer", 1, 60'000, "advance its clock by the duration"},
    {FaultKind::kContender, "contender", 0, 0, "start the compute as a competing writer"},
    {FaultKind::kIsolateNode, "isolate-node", 10, 8000, "block all traffic to and from it"},
    {FaultKind::kIsolateAz, "isolate-az", 10, 6000, "partition the zone from the rest"},
    {FaultKind::kDeafNode, "deaf-node", 10, 8000, "block incoming traffic"},
    {FaultKind::kMuteNode, "mute-node", 10, 8000, "block outgoing traffic"},
    {FaultKind::kNoGossip, "no-gossip", 100, 8000, "block traffic between storage nodes"},
    {FaultKind::kSwizzle, "swizzle", 500, 6000, "isolate random nodes in turn, then reconnect"},
    {FaultKind::kBreakStream, "break-stream", 0, 0, "reset a connection from a compute"},
    {FaultKind::kSlowLink, "slow-link", 100, 8000, "add network latency"},
    {FaultKind::kLossyLinks, "lossy-links", 100, 8000, "drop and duplicate messages"},
    {FaultKind::kSlowDisk, "slow-disk", 100, 8000, "add disk latency"},
    {FaultKind::kFullDisk, "full-disk", 50, 4000, "run out of disk space"},
    {FaultKind::kFailWrite, "fail-write", 0, 0, "fail a disk write"},
    {FaultKind::kWipe, "wipe", 20, 2000, "restart with an empty disk"},
    {FaultKind::kRotBoxcar, "rot-boxcar", 0, 0, "corrupt a boxcar in the log"},
    {FaultKind::kLoseBoxcar, "lose-boxcar", 0, 0, "make a boxcar unreadable"},
    {FaultKind::kRotVersion, "rot-version", 0, 0, "corrupt a stored page version"},
    {FaultKind::kMisplace, "misplace", 0, 0, "store a boxcar in another's position"},
    {FaultKind::kRefusingDisks, "refusing-disks", 50, 4000, "fail I/O on some or all nodes"},
    {FaultKind::kSuspectNode, "suspect-node", 100, 3000, "start replacing it, then cancel"},
    {FaultKind::kReplaceNode, "replace-node", 4000, 20'000, "replace it; cancel if unfinished"},
    {FaultKind::kReturnDisk, "return-disk", 20, 2000, "put a node's previous disk back"},
    {FaultKind::kWipeInTurn, "wipe-in-turn", 15'000, 30'000, "wipe and rebuild nodes in turn"},
    {FaultKind::kTwoDeciders, "two-deciders", 2000, 20'000, "run a second repair coordinator"},
    {FaultKind::kKillDecider, "kill-decider", 1000, 6000, "kill or pause a repair coordinator"},
    {FaultKind::kMissCreate, "miss-create", 500, 3000, "kill the zone; create and write a volume"},
    {FaultKind::kMissClone, "miss-clone", 500, 3000, "kill the zone; clone a volume"},
    {FaultKind::kMissWrites, "miss-writes", 500, 3000, "kill the zone; write and close a volume"},
    {FaultKind::kMissDrop, "miss-drop", 500, 3000, "kill the zone; drop a volume"},
    {FaultKind::kTrimLog, "trim-log", 1000, 4000,
     "kill it; its peers delete the log that it lacks"},
    {FaultKind::kLoseLog, "lose-log", 20, 2000, "restart with one PG's log corrupt"},
    {FaultKind::kRotPages, "rot-pages", 0, 0, "corrupt all stored pages of one PG"},
    {FaultKind::kBadBlock, "bad-block", 0, 0, "corrupt a page, and every rewrite of it"},
    {FaultKind::kLoseNode, "lose-node", 0, 0, "destroy it, if its zone has a spare"},
    {FaultKind::kRestoreNode, "restore-node", 20, 6000, "copy its disk; restore that at the end"},
    {FaultKind::kRestoreAll, "restore-all", 20, 1000, "restart all nodes from one backup"},
}};

const KindRow& RowOf(FaultKind kind) { return kRows[static_cast<size_t>(kind)]; }

constexpr bool RowsAreInOrder() {
  for (size_t i = 0; i < kRows.size(); ++i) {
    if (kRows[i].kind != static_cast<FaultKind>(i)) return false;
  }
  return true;
}
static_assert(RowsAreInOrder());

enum class TargetKind { kNode, kAz, kCompute, kNothing };

TargetKind TargetOf(FaultKind kind) {
  switch (kind) {
    case FaultKind::kKillAz:
    case FaultKind::kIsolateAz:
    case FaultKind::kMissCreate:
    case FaultKind::kMissClone:
    case FaultKind::kMissWrites:
    case FaultKind::kMissDrop:
      return TargetKind::kAz;
    case FaultKind::kKillWriter:
    case FaultKind::kPauseWriter:
    case FaultKind::kJumpWriter:
    case FaultKind::kContender:
      return TargetKind::kCompute;
    case FaultKind::kPowerAll:
    case FaultKind::kRestoreAll:
    case FaultKind::kNoGossip:
    case FaultKind::kSwizzle:
    case FaultKind::kLossyLinks:
    case FaultKind::kRefusingDisks:
    case FaultKind::kWipeInTurn:
    case FaultKind::kTwoDeciders:
    case FaultKind::kKillDecider:
      return TargetKind::kNothing;
    default:
      return TargetKind::kNode;
  }
}

std::string TargetName(FaultKind kind, uint32_t target) {
  switch (TargetOf(kind)) {
    case TargetKind::kNode:
      return absl::StrCat("n", target + 1);
    case TargetKind::kAz:
      return absl::StrCat("az:", std::string(1, static_cast<char>('a' + target)));
    case TargetKind::kCompute:
      return absl::StrCat("compute", target + 1);
    case TargetKind::kNothing:
      break;
  }
  return "all";
}

bool ParseTarget(FaultKind kind, std::string_view text, uint32_t& target) {
  const std::string wanted(text);
  for (target = 0; target < 64; ++target) {
    if (TargetName(kind, target) == wanted) return true;
  }
  return false;
}

// Mostly short, now and then long: both matter, and long ones hide what comes after them.
Duration DrawDuration(const KindRow& row, Prng& prng) {
  const auto span = static_cast<uint64_t>(row.longest - row.shortest + 1);
  const uint64_t reach = prng.OneIn(3) ? span : std::max<uint64_t>(span / 8, 1);
  return Duration::Millis(row.shortest + static_cast<int64_t>(prng.Below(reach)));
}

absl::StatusOr<Duration> ParseFaultTime(const std::string& word) {
  constexpr double kMaxNanos = 1e15;
  const bool millis = word.ends_with("ms");
  double count = 0;
  const bool number = word.ends_with('s') &&
                      absl::SimpleAtod(word.substr(0, word.size() - (millis ? 2 : 1)), &count);
  const double nanos = count * (millis ? 1e6 : 1e9);
  if (number && nanos >= 0 && nanos < kMaxNanos) return Duration::Nanos(std::llround(nanos));
  return absl::InvalidArgumentError("expected a time such as 1.5s or 500ms, found " +
                                    process::QuoteInput(word));
}

std::string Seconds(int64_t nanos) {
  return absl::StrFormat("%d.%09ds", nanos / 1'000'000'000, nanos % 1'000'000'000);
}

}  // namespace

std::string_view NameOf(FaultKind kind) { return RowOf(kind).name; }

bool IsHarm(FaultKind kind) {
  return kind >= FaultKind::kFailWrite && kind <= FaultKind::kMisplace;
}

bool IsOutage(FaultKind kind) {
  return kind <= FaultKind::kPauseNode || TargetOf(kind) == TargetKind::kAz ||
         (kind >= FaultKind::kIsolateNode && kind <= FaultKind::kNoGossip);
}

bool HitsANode(FaultKind kind) { return TargetOf(kind) == TargetKind::kNode; }

std::string Fault::Describe() const {
  return absl::StrCat("at ", Seconds(at.nanos()), " ", std::string(NameOf(kind)), " ",
                      TargetName(kind, target), " for ", Seconds(lasts.nanos()), " draw ", draw);
}

FaultPlan DrawFaults(const SimOptions& options) {
  Prng prng(options.seed ^ 0x6661756c74ULL);
  FaultPlan plan;
  const uint32_t total =
      std::accumulate(options.fault_weights.begin(), options.fault_weights.end(), uint32_t{0});
  if (total == 0) return plan;
  std::vector<uint32_t> fragile;
  while (fragile.size() < options.fragile) {
    const auto node = static_cast<uint32_t>(prng.Below(options.nodes));
    if (std::find(fragile.begin(), fragile.end(), node) == fragile.end()) fragile.push_back(node);
  }
  const auto mean = static_cast<uint64_t>(options.fault_every.nanos());
  Instant at = Instant() + Duration::Millis(500);
  const Instant end = Instant() + options.safety;
  for (;;) {
    at = at + Duration::Nanos(static_cast<int64_t>(prng.Below(2 * mean)));
    if (at >= end) return plan;
    uint64_t pick = prng.Below(total);
    size_t kind = 0;
    while (pick >= options.fault_weights[kind]) pick -= options.fault_weights[kind++];
    Fault fault;
    fault.at = at;
    fault.kind = static_cast<FaultKind>(kind);
    const uint64_t target = prng.Next();
    fault.lasts = DrawDuration(RowOf(fault.kind), prng);
    fault.draw = prng.Below(1'000'000'000);
    switch (TargetOf(fault.kind)) {
      case TargetKind::kNode:
        fault.target = static_cast<uint32_t>(target % options.nodes);
        break;
      case TargetKind::kAz:
        fault.target = static_cast<uint32_t>(target % 3);
        break;
      case TargetKind::kCompute:
        fault.target = static_cast<uint32_t>(target % 2);
        break;
      case TargetKind::kNothing:
        break;
    }
    if (IsHarm(fault.kind) && !options.repair.on) {
      if (fragile.empty()) continue;
      fault.target = fragile[target % fragile.size()];
    }
    plan.push_back(fault);
  }
}

std::string ToText(const FaultPlan& plan) {
  std::string text;
  for (const Fault& fault : plan) absl::StrAppend(&text, fault.Describe(), "\n");
  return text;
}

absl::StatusOr<Fault> ParseFault(const std::vector<std::string>& words) {
  using absl::InvalidArgumentError;
  using process::QuoteInput;
  size_t next = 4;
  const auto clause = [&](std::string_view keyword) -> const std::string* {
    if (next + 1 >= words.size() || words[next] != keyword) return nullptr;
    next += 2;
    return &words[next - 1];
  };
  const std::string* const duration = clause("for");
  const std::string* const draw = clause("draw");
  if (next != words.size() || words[0] != "at") {
    return InvalidArgumentError("expected \"at TIME KIND TARGET [for TIME] [draw N]\", found " +
                                QuoteInput(absl::StrJoin(words, " ")));
  }
  const auto row = std::ranges::find(kRows, std::string_view(words[2]), &KindRow::name);
  if (row == kRows.end()) return InvalidArgumentError("unknown fault kind " + QuoteInput(words[2]));
  if (duration == nullptr && row->longest > 0) {
    return InvalidArgumentError(words[2] + " needs a duration, such as \"for 1s\"");
  }
  const auto at = ParseFaultTime(words[1]);
  if (!at.ok()) return at.status();
  const auto lasts = ParseFaultTime(duration == nullptr ? "0s" : *duration);
  if (!lasts.ok()) return lasts.status();
  Fault fault{.at = Instant() + *at, .kind = row->kind, .lasts = *lasts};
  if (!ParseTarget(fault.kind, words[3], fault.target)) {
    return InvalidArgumentError(absl::StrCat(
        "expected a target such as ", TargetName(fault.kind, 0), ", found ", QuoteInput(words[3])));
  }
  if (draw != nullptr && !absl::SimpleAtoi(*draw, &fault.draw)) {
    return InvalidArgumentError("expected an integer after draw, found " + QuoteInput(*draw));
  }
  return fault;
}

std::string DescribeFaultKinds() {
  std::string text;
  for (const KindRow& row : kRows) {
    const std::string example = absl::StrCat(std::string(row.name), " ", TargetName(row.kind, 0),
                                             row.longest > 0 ? " for TIME" : "");
    absl::StrAppendFormat(&text, "  %-32s%s%s%s\n", example, row.effect,
                          IsHarm(row.kind) ? " (data loss)" : "",
                          IsOfHealing(row.kind)   ? " (needs --heal)"
                          : IsOfRepairs(row.kind) ? " (needs --repair)"
                                                  : "");
  }
  return text;
}

}  // namespace hexad::sim
