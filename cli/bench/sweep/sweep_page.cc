// The report as one file: page/report.html, with its style, its scripts and the result inside it.
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/bench/sweep/page_files.h"
#include "cli/bench/sweep/sweep_report.h"

namespace hexad::sweep {
namespace {

// Without "<", so that no text can end the element that holds it. The scripts put every text into
// the page as a text node.
std::string EmbeddedJson(const SweepResult& result) {
  const std::string json = SweepJson(result).dump(-1, ' ', /*ensure_ascii=*/true,
                                                  nlohmann::ordered_json::error_handler_t::replace);
  return absl::StrReplaceAll(json, {{"<", "\\u003c"}});
}

}  // namespace

std::string SweepPage(const SweepResult& result) {
  std::string html;
  std::vector<std::pair<std::string, std::string>> parts = {{"SWEEP_JSON", EmbeddedJson(result)}};
  for (const PageFile& file : PageFiles()) {
    const std::string name(file.path.substr(1));
    const std::string text(file.text);
    if (name.ends_with(".js")) {
      parts.emplace_back(absl::StrCat("<script src=\"", name, "\"></script>"),
                         absl::StrCat("<script>\n", text, "\n</script>"));
    } else if (name.ends_with(".css")) {
      parts.emplace_back(absl::StrCat("<link rel=\"stylesheet\" href=\"", name, "\">"),
                         absl::StrCat("<style>\n", text, "\n</style>"));
    } else {
      html = text;
    }
  }
  return absl::StrReplaceAll(html, parts) + "\n";  // in one pass: no part is searched for another
}

}  // namespace hexad::sweep
