// Folds a stretch of another volume's log into one change per page.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "compute/core/page_snapshot.h"
#include "quorum/log/record.h"

namespace hexad::mirror {

class PageFold {
 public:
  // `before` is null if the page does not depend on what it held.
  using Visitor =
      absl::FunctionRef<void(PageNo page, const std::string* before, const std::string& after)>;

  explicit PageFold(uint32_t page_size) : page_size_(page_size) {}

  // In LSN order. The record's bytes must outlive the fold.
  void Add(const quorum::RecordView& record);

  size_t page_count() const { return pages_.size(); }
  // The pages from here on become zeros, before any page changes.
  std::optional<PageNo> truncated_from() const { return truncated_from_; }
  std::optional<PageNo> highest_page() const;
  // The pages whose earlier contents count, in order.
  std::vector<PageNo> PagesToRead() const;
  // Visits each changed page in order. `before`: one for each of PagesToRead(). DATA_LOSS if a record
  // does not fit the page size.
  absl::Status Build(std::span<const compute::PageSnapshot> before, Visitor visit) const;

 private:
  struct Page {
    bool from_zeros = false;
    std::vector<quorum::RecordView> records;
  };

  uint32_t page_size_;
  std::map<PageNo, Page> pages_;
  std::optional<PageNo> truncated_from_;
};

}  // namespace hexad::mirror
