#include "bench/workload/ack_check.h"

#include <algorithm>
#include <fstream>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "quorum/base/typed_text.h"

namespace hexad::workload {
namespace {

// Without what editors leave at the end of a line.
std::string Typed(std::string_view line) {
  return std::string(absl::StripTrailingAsciiWhitespace({line.data(), line.size()}));
}

}  // namespace

absl::Status AckCheck::LoadAckLog(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  if (!in) return absl::NotFoundError(absl::StrCat("cannot read the ack log ", file));
  std::string line;
  for (uint64_t number = 1; std::getline(in, line); ++number) {
    const std::string text = Typed(number == 1 ? WithoutMark(line) : line);
    const auto parsed = ParseAckLine(text);
    // Without a line end it may be torn; an editor may also have left the end out.
    if (in.eof() && (!parsed.ok() || FormatAckLine(*parsed) != text)) break;
    if (text.empty()) continue;
    if (!parsed.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(file, " line ", number, ": ", parsed.status().message()));
    }
    Add(*parsed);
  }
  if (in.bad()) return absl::NotFoundError(absl::StrCat("the ack log ", file, " cannot be read"));
  return absl::OkStatus();
}

void AckCheck::Add(const AckLine& line) { lines_.push_back(line); }

void AckCheck::SetAside(const std::function<bool(const AckLine&)>& undone) {
  undone_ += std::erase_if(lines_, undone);
}

Lsn AckCheck::HighestAcked() const {
  Lsn highest;
  for (const AckLine& line : lines_) highest = std::max(highest, line.lsn);
  return highest;
}

std::vector<PageNo> AckCheck::PagesNeeded() const {
  std::set<PageNo> pages;
  for (const AckLine& line : lines_) pages.insert(line.record.page);
  return {pages.begin(), pages.end()};
}

void AckCheck::Show(PageNo page, std::string_view bytes) { shown_[page] = ScanPage(page, bytes); }

AckVerdict AckCheck::Finish() const {
  AckVerdict verdict = ProveAcks(lines_, shown_);
  verdict.acked += undone_;
  verdict.undone = undone_;
  return verdict;
}

}  // namespace hexad::workload
