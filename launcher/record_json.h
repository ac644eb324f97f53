// cluster.json and pids/NAME.json: the launcher's memory as text. Bytes of unknown quality: a file
// that does not parse, misses a field or is of a newer format is an error that names it.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/cluster_record.h"
#include "launcher/machine/process.h"

namespace hexad::launcher {

// Of 3 the nodes' logs may hold new pages (docs/reference/log-format.md), which an older hexad takes for damage,
// and so may their notes of pages that were cleared.
inline constexpr int kRecordFormat = 3;
inline constexpr int kOldestRecordFormat = 2;
// Of a cluster on hosts. An older hexad refuses it, instead of starting the nodes on this machine.
inline constexpr int kHostsRecordFormat = 4;

inline int FormatOf(const ClusterRecord& record) {
  return record.on_hosts() ? kHostsRecordFormat : kRecordFormat;
}

std::string EncodeRecord(const ClusterRecord& record);
absl::StatusOr<ClusterRecord> DecodeRecord(const std::string& text);

std::string EncodeIdentity(const ProcessIdentity& identity);
absl::StatusOr<ProcessIdentity> DecodeIdentity(const std::string& text);

}  // namespace hexad::launcher
