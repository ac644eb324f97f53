// The contents of a log object (docs/reference/log-format.md), and cuts of its commits.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/follow/core/events.h"
#include "replication/core/names.h"

namespace hexad::backup {

using follow::Commits;
using follow::LogPosition;

LogName NameOf(const Commits& commits);
// The object that records a jump from `from` (nothing: the start). `now` is the wall clock: the log
// does not say when a backtrack was made.
LogName NameOf(const follow::Jump& jump, const std::optional<LogPosition>& from, CommitTime now);

std::string EncodeLog(const Commits& commits);
std::string EncodeLog(const follow::Jump& jump);
// A jump becomes Commits without records, whose `after` and `last` are its position. It checks the
// framing, the chain and the name. DATA_LOSS; UNIMPLEMENTED for a newer format.
absl::StatusOr<Commits> DecodeLog(const LogName& name, std::string bytes);

// The last state at or before the target: one of the commits, or else `after`.
LogPosition LastStateAt(const Commits& commits, std::variant<Lsn, CommitTime> target);
// Those after `from`, up to the commit `up_to`. DATA_LOSS unless `from` is one of their states.
// REQUIRES: they come from DecodeLog.
absl::StatusOr<Commits> Between(const Commits& commits, const LogPosition& from, Lsn up_to);
// Cuts them where the writers' clock goes back. A name shows only an object's earliest and last time,
// so that must not happen inside one.
std::vector<Commits> SplitWhereTimeFalls(Commits commits);

}  // namespace hexad::backup
