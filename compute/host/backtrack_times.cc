#include "compute/host/backtrack_times.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "compute/repair/catalog.h"
#include "process/status_macros.h"

namespace hexad::compute {
namespace {

constexpr Duration kBacktrackTimesTimeout = Duration::Seconds(5);

absl::StatusOr<v1::NameValue> ParseNameOf(const backtrack::KnownPast& past,
                                          const std::string& value) {
  ASSIGN_OR_RETURN(v1::NameValue wire, ParseName(past.volume, value));
  if (IsFreeName(value, wire) || TimelineId(wire.timeline()) != past.history.path.timeline())
    return absl::NotFoundError(absl::StrCat("volume ", past.volume, " was dropped meanwhile"));
  return wire;
}

}  // namespace

backtrack::BacktrackTimes BacktrackTimesIn(const v1::NameValue& wire) {
  backtrack::BacktrackTimes times;
  for (const v1::NameValue::Backtrack& one : wire.backtracks()) {
    // A recovery from lost nodes moves the value to a new timeline, whose epochs start again.
    if (one.timeline() == wire.timeline()) times[one.epoch_number()] = CommitTime(one.time_us());
  }
  return times;
}

absl::StatusOr<backtrack::BacktrackTimes> ReadBacktrackTimes(RegisterClient& registers,
                                                             const backtrack::KnownPast& past) {
  // A time is true even if its change was never decided.
  ASSIGN_OR_RETURN(const std::string value,
                   registers.Peek(NameKey(past.volume), kBacktrackTimesTimeout));
  ASSIGN_OR_RETURN(const v1::NameValue wire, ParseNameOf(past, value));
  return BacktrackTimesIn(wire);
}

absl::Status RecordBacktrackTime(RegisterClient& registers, const backtrack::KnownPast& past,
                                 CommitTime time) {
  const auto add = [&](const std::string& now) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(v1::NameValue wire, ParseNameOf(past, now));
    backtrack::BacktrackTimes times = BacktrackTimesIn(wire);
    backtrack::AddBacktrackTime(past, time, times);
    wire.mutable_policy()->set_rewinds(wire.policy().rewinds() + 1);
    wire.clear_backtracks();
    for (const auto& [epoch_number, began] : times) {
      v1::NameValue::Backtrack& one = *wire.add_backtracks();
      one.set_timeline(wire.timeline());
      one.set_epoch_number(epoch_number);
      one.set_time_us(began.value());
    }
    return wire.SerializeAsString();
  };
  return registers.Change(NameKey(past.volume), kBacktrackTimesTimeout, add).status();
}

}  // namespace hexad::compute
