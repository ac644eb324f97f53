#include "quorum/whole_page.h"

#include <string>
#include <utility>

#include "quorum/log/compressed_payload.h"
#include "quorum/log/record.h"

namespace hexad::quorum {
namespace {

absl::Status ApplyAnswer(const PageRead& answer, PageNo page, std::string& image) {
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

absl::StatusOr<PageRead> WholePage(PageRead answer, PageNo page, uint32_t page_size) {
  const bool is_whole = answer.form == PageForm::kWhole;
  if (answer.form != PageForm::kRecord && answer.page.size() != (is_whole ? page_size : 0)) {
    return absl::InvalidArgumentError("a page of the wrong size");
  }
  if (is_whole) return answer;
  std::string image(page_size, '\0');
  if (answer.form == PageForm::kRecord) {
    if (absl::Status status = ApplyAnswer(answer, page, image); !status.ok()) return status;
  }
  answer.page = BytesRef::Own(std::move(image));
  answer.form = PageForm::kWhole;
  return answer;
}

}  // namespace hexad::quorum
