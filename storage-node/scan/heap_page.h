// Reads PostgreSQL's heap pages, as its manual describes them in "Database Page Layout". The layout has
// been the same since version 8.3. A database user can influence every byte, so nothing is trusted.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "quorum/scan/format.h"

namespace hexad::storage_node::scan {

// A view. REQUIRES: its bytes outlive it.
class HeapPage {
 public:
  // Nothing if the header is not a heap page's. A page of zeros has no items.
  static std::optional<HeapPage> Of(std::string_view bytes);

  // PD_ALL_VISIBLE: every snapshot sees exactly the rows on this page.
  bool is_all_visible() const { return is_all_visible_; }
  uint16_t items() const { return items_; }
  // Empty if the item is no row version, and nothing if it is malformed. Items count from 1.
  std::optional<std::string_view> Tuple(uint16_t item) const;

 private:
  std::string_view bytes_;
  uint16_t items_ = 0;  // their pointers are inside `bytes_`
  bool is_all_visible_ = false;
};

// A column's bytes in a tuple, with a varlena's header. Empty for NULL.
using StoredValue = std::string_view;

// Finds one value for each of `columns`. False if the tuple does not have that layout, or lacks a
// column with a default that the program uses.
bool SplitTuple(std::string_view tuple, std::span<const ScanColumn> columns,
                std::span<StoredValue> values);

// Without its header. Nothing if it is compressed or in a TOAST table. REQUIRES: from SplitTuple.
std::optional<std::string_view> VarlenaContent(StoredValue value);

}  // namespace hexad::storage_node::scan
