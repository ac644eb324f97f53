#include "quorum/whole_page.h"

#include <algorithm>
#include <string>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "quorum/log/apply_record.h"
#include "quorum/log/compressed_payload.h"
#include "quorum/log/record.h"

namespace hexad::quorum {
namespace {

absl::Status ApplyAnswer(const PageRead& answer, PageNo page, std::span<char> image) {
  const auto decoded = DecodeRecord(answer.page.view());
  if (!decoded.ok()) return decoded.status();
  RecordView record = decoded->record;
  if (decoded->size != answer.page.size() || !record.replaces_page() || record.page != page ||
      record.lsn != answer.page_lsn) {
    return absl::InvalidArgumentError("a record that does not make the page");
  }
  // Expanded once, for its check and its effect. If that fails, CheckPayload says so.
  PayloadBuffer buffer;
  if (record.is_compressed) record = Expand(record, buffer).value_or(record);
  absl::Status status = CheckPayload(record, static_cast<uint32_t>(image.size()));
  if (status.ok()) ApplyRecord(record, image);
  return status;
}

}  // namespace

absl::Status WritePage(const PageRead& answer, PageNo page, std::span<char> image) {
  if (answer.form == PageForm::kDigest) return absl::InvalidArgumentError("a digest for a page");
  if (answer.form == PageForm::kRecord) return ApplyAnswer(answer, page, image);
  const bool is_whole = answer.form == PageForm::kWhole;
  if (answer.page.size() != (is_whole ? image.size() : 0)) {
    return absl::InvalidArgumentError("a page of the wrong size");
  }
  if (is_whole) {
    answer.page.view().copy(image.data(), image.size());
  } else {
    std::ranges::fill(image, '\0');
  }
  return absl::OkStatus();
}

absl::StatusOr<PageRead> WholePage(PageRead answer, PageNo page, uint32_t page_size) {
  if (answer.form == PageForm::kWhole && answer.page.size() == page_size) return answer;
  std::string image(page_size, '\0');
  if (absl::Status status = WritePage(answer, page, image); !status.ok()) return status;
  answer.page = BytesRef::Own(std::move(image));
  answer.form = PageForm::kWhole;
  return answer;
}

uint64_t PageChecksum(std::string_view page) {
  const bool is_zeros =
      page.empty() || (page.front() == '\0' && page.substr(1) == page.substr(0, page.size() - 1));
  return is_zeros ? 0 : std::max<uint64_t>(Checksum(page), 1);
}

PageRead DigestOf(PageRead answer) {
  INVARIANT(answer.form == PageForm::kWhole);
  std::string digest;
  AppendLe(digest, PageChecksum(answer.page.view()));
  answer.page = BytesRef::Own(std::move(digest));
  answer.form = PageForm::kDigest;
  return answer;
}

absl::StatusOr<PageRead> CheckDigest(PageRead answer) {
  if (answer.form == PageForm::kDigest && answer.page.size() == sizeof(uint64_t)) return answer;
  return absl::InvalidArgumentError("no digest; is the node older?");
}

}  // namespace hexad::quorum
