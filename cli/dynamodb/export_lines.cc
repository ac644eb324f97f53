#include "cli/dynamodb/export_lines.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "process/status_macros.h"

namespace hexad::cli {

absl::StatusOr<std::optional<PlacedLine>> ExportLines::Next() {
  for (; file_ < source_.files.size(); ++file_) {
    const ExportFile& file = source_.files[file_];
    if (!reader_) reader_.emplace(file.path);
    ASSIGN_OR_RETURN(std::string text, reader_->Next());
    if (!text.empty()) {
      ++count_;
      return PlacedLine{std::move(text), file_, reader_->line()};
    }
    const uint64_t items = count_ - std::exchange(finished_count_, count_);
    if (file.items.has_value() && *file.items != items) {
      return absl::InvalidArgumentError(absl::StrCat("the file ends after ", Count(items, "item"),
                                                     ", but the manifest says ", *file.items));
    }
    finished_bytes_ += file.bytes;
    reader_.reset();
  }
  return std::nullopt;
}

std::string ExportLines::PlaceOf(const PlacedLine& line) const {
  return absl::StrCat(source_.files[line.file].path, ":", line.line);
}

}  // namespace hexad::cli
