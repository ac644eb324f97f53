#include "compute/dynamodb/tree/large_value.h"

#include <cstdint>

#include "process/status_macros.h"
#include "quorum/base/bytes.h"

namespace hexad::dynamodb {

std::vector<PageId> PagesOf(const Cell& cell) {
  std::vector<PageId> pages;
  if (!cell.is_large) return pages;
  for (size_t at = sizeof(uint32_t); at + sizeof(PageId) <= cell.value.size();
       at += sizeof(PageId)) {
    pages.push_back(LoadLe<PageId>(cell.value.data() + at));
  }
  return pages;
}

absl::StatusOr<std::string> ReadCellValue(Pager& pager, const Cell& cell) {
  if (!cell.is_large) return std::string(cell.value);
  const std::vector<PageId> pages = PagesOf(cell);
  RETURN_IF_ERROR(pager.Load(pages));
  const size_t length = ByteReader(cell.value).Int<uint32_t>();
  std::string value;
  for (const PageId page : pages) {
    ASSIGN_OR_RETURN(const std::string* bytes, pager.Read(page));
    value.append(*bytes, 0, length - value.size());
  }
  if (value.size() != length) return absl::DataLossError("a large value lacks some of its pages");
  return value;
}

absl::StatusOr<std::string> WriteLargeValue(Pager& pager, std::string_view value,
                                            std::span<const PageId> old_pages) {
  RETURN_IF_ERROR(pager.Load(old_pages));
  std::string reference;
  AppendLe(reference, static_cast<uint32_t>(value.size()));
  size_t reused = 0;
  for (size_t at = 0; at < value.size(); at += kTablePageBytes) {
    ASSIGN_OR_RETURN(const PageId page,
                     reused < old_pages.size() ? old_pages[reused++] : pager.Allocate());
    std::string& bytes = pager.Edit(page);
    bytes.assign(value.substr(at, kTablePageBytes));
    bytes.resize(kTablePageBytes);  // with zeros, over the end of a longer old value
    AppendLe(reference, page);
  }
  RETURN_IF_ERROR(FreePages(pager, old_pages.subspan(reused)));
  return reference;
}

absl::Status FreePages(Pager& pager, std::span<const PageId> pages) {
  RETURN_IF_ERROR(pager.Load(pages));
  for (const PageId page : pages) RETURN_IF_ERROR(pager.Free(page));
  return absl::OkStatus();
}

}  // namespace hexad::dynamodb
