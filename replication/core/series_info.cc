#include "replication/core/series_info.h"

#include <algorithm>
#include <cstdint>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "quorum/sets/membership.h"

namespace hexad::backup {
namespace {

constexpr uint8_t kHintFormat = 1;

absl::Status CheckHintFormat(ByteReader& in) {
  const auto format = in.Int<uint8_t>();
  if (format > kHintFormat) return absl::UnimplementedError("a newer release wrote it");
  return format == kHintFormat ? absl::OkStatus() : absl::DataLossError("it has no header");
}

}  // namespace

std::string EncodeInfo(const SeriesInfo& info) {
  std::string out;
  AppendLe(out, kHintFormat);
  AppendLe(out, info.cluster.value());
  AppendLe(out, info.timeline.value());
  AppendLe(out, info.keep.nanos());
  AppendLe(out, info.caught_up.read_to.value());
  AppendLe(out, info.caught_up.at.value());
  AppendLe(out, info.restored_from.timeline.value());
  return out + info.restored_from.series;
}

absl::StatusOr<SeriesInfo> DecodeInfo(std::string_view bytes) {
  ByteReader in(bytes);
  if (absl::Status status = CheckHintFormat(in); !status.ok()) return status;
  SeriesInfo info;
  info.cluster = ClusterId(in.Int<uint64_t>());
  info.timeline = TimelineId(in.Int<uint64_t>());
  info.keep = Duration::Nanos(in.Int<int64_t>());
  info.caught_up.read_to = Lsn(in.Int<uint64_t>());
  info.caught_up.at = CommitTime(in.Int<int64_t>());
  info.restored_from.timeline = TimelineId(in.Int<uint64_t>());
  const std::string& series = info.restored_from.series = in.Bytes(in.remaining());
  if (!in.ok() || info.keep < Duration() ||
      !(series.empty() || quorum::CheckVolumeName(series).ok())) {
    return absl::DataLossError("it is malformed");
  }
  return info;
}

std::string EncodeCatalog(const SavedCatalog& catalog) {
  std::string out;
  AppendLe(out, kHintFormat);
  AppendLe(out, catalog.refreshed_at.value());
  AppendLe(out, catalog.ahead_until.value());
  AppendLe(out, catalog.keep.nanos());
  INVARIANT(catalog.damaged.size() <= SavedCatalog::kMaxDamaged);
  AppendLe(out, static_cast<uint8_t>(catalog.damaged.size()));
  for (const std::string& path : catalog.damaged) {
    AppendLe(out, static_cast<uint16_t>(path.size()));
    out += path;
  }
  for (const LogName& name : catalog.log) {
    for (const Lsn lsn : {name.last, name.prev, name.after}) AppendLe(out, lsn.value());
    for (const CommitTime time : {name.from, name.to}) AppendLe(out, time.value());
    AppendLe(out, static_cast<uint8_t>(name.kind));
  }
  return out;
}

absl::StatusOr<SavedCatalog> DecodeCatalog(std::string_view bytes) {
  ByteReader in(bytes);
  if (absl::Status status = CheckHintFormat(in); !status.ok()) return status;
  SavedCatalog catalog;
  catalog.refreshed_at = CommitTime(in.Int<int64_t>());
  catalog.ahead_until = CommitTime(in.Int<int64_t>());
  catalog.keep = Duration::Nanos(in.Int<int64_t>());
  catalog.damaged.resize(in.Int<uint8_t>());
  for (std::string& path : catalog.damaged) path = in.Bytes(in.Int<uint16_t>());
  while (in.ok() && in.remaining() > 0) {
    LogName& name = catalog.log.emplace_back();
    for (Lsn* lsn : {&name.last, &name.prev, &name.after}) *lsn = Lsn(in.Int<uint64_t>());
    for (CommitTime* time : {&name.from, &name.to}) *time = CommitTime(in.Int<int64_t>());
    name.kind = static_cast<LogKind>(in.Int<uint8_t>());
    if (!name.is_possible()) return absl::DataLossError("it has an impossible name");
  }
  if (!in.ok() || !std::ranges::is_sorted(catalog.log) ||
      catalog.damaged.size() > SavedCatalog::kMaxDamaged) {
    return absl::DataLossError("it is malformed");
  }
  return catalog;
}

}  // namespace hexad::backup
