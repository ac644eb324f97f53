#include "cli/bench/report_page.h"

#include <filesystem>
#include <fstream>
#include <iostream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/messages/explain.h"

namespace hexad::cli {

void FigureTable::Print(bool colour) const {
  Table table(columns);
  for (const auto& row : rows) table.AddRow(std::vector<Cell>(row.begin(), row.end()));
  table.Print(std::cout, colour);
}

RunPage::TextTable FigureTable::ForPage() const {
  RunPage::TextTable table{.rows = rows};
  for (const Column& column : columns) table.titles.push_back(column.title);
  return table;
}

absl::Status WriteReportPage(const Session& session, RunPage page, const std::string& file) {
  if (file.empty()) return absl::OkStatus();
  page.command = absl::StrCat("hexad ", absl::StrJoin(session.argv, " "));
  if (absl::Status written = WritePage(page, file); !written.ok()) {
    return process::Failed(written.code(),
                           {absl::StrCat("the report could not be written to ", file),
                            std::string(written.message()), "choose another file: --html FILE"});
  }
  session.Say(absl::StrCat("report: ", file));
  return absl::OkStatus();
}

std::string WhyNotReplaceable(const std::string& file) {
  constexpr size_t kHeadBytes = 1024;
  std::error_code absent;
  if (!std::filesystem::is_regular_file(file, absent)) return "";
  std::string head(kHeadBytes, '\0');
  std::ifstream in(file);
  in.read(head.data(), kHeadBytes);
  const bool is_ours = (head.starts_with("<!doctype") && absl::StrContains(head, "<title>Hexad")) ||
                       (head.starts_with("<svg") && absl::StrContains(head, "\"16\">Volume "));
  if (is_ours || std::filesystem::is_empty(file, absent)) return "";
  return file + " exists and is not a report of Hexad's; choose another file, or delete it";
}

}  // namespace hexad::cli
