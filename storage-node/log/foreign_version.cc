#include "storage-node/log/foreign_version.h"

#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/bytes.h"
#include "quorum/base/checksum.h"
#include "quorum/log/boxcar.h"
#include "storage-node/log/page_hole.h"

namespace hexad::storage_node {
namespace {

absl::Status CheckRun(const quorum::StoredVersion& run, PageNo page, uint32_t page_size) {
  std::string_view rest = run.bytes.view();
  Lsn last = run.lsn.Prev();
  while (!rest.empty()) {
    const auto decoded = quorum::DecodeRecord(rest);
    if (!decoded.ok()) return decoded.status();
    const quorum::RecordView& record = decoded->record;
    const bool is_first = last < run.lsn;
    if (record.page != page || record.lsn <= last || (is_first && record.lsn != run.lsn)) {
      return absl::InvalidArgumentError("a run with records that are not its own");
    }
    if (auto status = quorum::CheckPayload(record, page_size); !status.ok()) return status;
    if (run.is_image && !(is_first && record.replaces_page())) {
      return absl::InvalidArgumentError("an image that is not one record that replaces the page");
    }
    last = record.lsn;
    rest.remove_prefix(decoded->size);
  }
  return absl::OkStatus();
}

uint64_t ChecksumOf(const quorum::StoredVersion& version, PageNo page) {
  std::string place;
  AppendLe(place, page.value());
  AppendLe(place, version.lsn.value());
  AppendLe(place, static_cast<uint8_t>(KindOf(version)));
  return ChecksumAt(place, version.bytes.view()) | 1;
}

}  // namespace

absl::Status CheckTransfer(const quorum::StoredVersion& version, PageNo page) {
  if (version.checksum == 0 || version.checksum == ChecksumOf(version, page))
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("version ", version.lsn.value(), " of page ",
                                                 page.value(), " was corrupted in transit"));
}

absl::Status CheckVersion(const quorum::StoredVersion& version, PageNo page, uint32_t page_size) {
  if (auto status = CheckTransfer(version, page); !status.ok()) return status;
  if (KindOf(version) == VersionKind::kImage) {
    if (version.bytes.empty() || version.bytes.size() == page_size) return absl::OkStatus();
    if (HoleIn(VersionKind::kImage, version.bytes.view())) return absl::OkStatus();
    return absl::InvalidArgumentError("an image of another size");
  }
  if (version.bytes.empty()) return absl::InvalidArgumentError("a run without records");
  return CheckRun(version, page, page_size);
}

quorum::StoredVersion ForPeer(PageVersion version, PageNo page) {
  quorum::StoredVersion sent{version.lsn, IsImage(version.kind), std::move(version.bytes),
                             version.kind == VersionKind::kRecordImage};
  sent.checksum = ChecksumOf(sent, page);
  return sent;
}

VersionKind KindOf(const quorum::StoredVersion& version) {
  if (!version.is_image) return VersionKind::kRun;
  return version.is_record ? VersionKind::kRecordImage : VersionKind::kImage;
}

}  // namespace hexad::storage_node
