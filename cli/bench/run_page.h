// One HTML file that shows how a load went, with nothing from elsewhere: what it suffered as bars on
// a lane for each node, commits a second, their latency, and a table of what came of it. For
// `hexad bench ... --html`, and for the runs of chaos. A page without a duration has no chart.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace hexad::cli {

// Times are seconds since the run began.
struct RunPage {
  // A stretch in which the load was watched. Between stretches nothing is known.
  struct Sample {
    double from_s = 0;
    double to_s = 0;
    double per_second = 0;  // commits
    uint64_t p50_us = 0;    // 0: none was acknowledged
    uint64_t p99_us = 0;
  };
  struct Lane {
    std::string name;
    std::string zone;
  };
  struct Fault {
    std::string lane;
    std::string kind;  // written on its bar
    std::string text;
    double from_s = 0;
    double to_s = 0;
    bool silences = false;  // the node acknowledges nothing meanwhile
  };
  enum class Mood : uint8_t { kPlain, kGood, kBad };
  struct Row {
    double from_s = 0;
    double to_s = 0;
    std::string what;
    std::string effect;
    Mood mood = Mood::kPlain;
  };
  struct Band {  // something else took the time
    double from_s = 0;
    double to_s = 0;
    std::string text;
    bool good = true;
  };
  struct End {
    double at_s = 0;
    std::string lane;
    std::string why;
  };
  struct TextTable {
    std::vector<std::string> titles = {};
    std::vector<std::vector<std::string>> rows = {};
  };

  std::string title;
  std::string command = {};  // that does it again
  std::string verdict;
  bool good = true;
  double seconds = 0;
  std::string unit = "commits";
  std::vector<std::pair<std::string, std::string>> figures = {};  // "12.3 s", "until it was proved"
  std::vector<Lane> lanes = {};
  std::vector<Fault> faults = {};
  std::vector<Band> bands = {};
  std::vector<End> ends = {};  // of writers, by themselves
  std::vector<Sample> samples = {};
  std::vector<Row> rows = {};
  std::vector<TextTable> tables = {};
};

// The medians of those samples in which something was acknowledged, as figures.
std::vector<std::pair<std::string, std::string>> MediansOf(const RunPage& page);

std::string FormatPage(const RunPage& page);
absl::Status WritePage(const RunPage& page, const std::string& file);
// Replaces a file in one step. A link or a device is written to, and stays what it is.
absl::Status WriteReportFile(const std::string& file, const std::string& html);

// The page with a place for the data (run_page_html.cc).
extern const char kRunPageHtml[];
inline constexpr char kRunPageData[] = "/*DATA*/null";

}  // namespace hexad::cli
