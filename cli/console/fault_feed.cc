#include "cli/console/fault_feed.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/console/command_words.h"

namespace hexad::console {
namespace {

using Json = nlohmann::ordered_json;
using launcher::FaultEntry;

constexpr int64_t kShownMillis = 3'600'000;

std::string WhatIsWrong(const FaultEntry& fault) {
  if (fault.what == "kill") return "killed";
  if (fault.what == "pause") return "paused";
  if (fault.what == "restart") return "restarted";
  if (fault.what == "wipe") return "wiped";
  if (fault.what == "cut") return "cut off";
  const uint64_t delay_ms = std::max(fault.disk_us, fault.net_us) / 1'000;
  if (fault.what == "slow" && delay_ms > 0) return absl::StrCat("+", delay_ms, " ms");
  return fault.what;
}

Json FaultJson(const FaultEntry& fault) {
  return {{"id", fault.id},
          {"t", fault.begun_ms},
          {"until", fault.until_ms.has_value() ? Json(*fault.until_ms) : Json(nullptr)},
          {"what", WhatIsWrong(fault)},
          {"target", fault.target}};
}

Json RanJson(const std::vector<std::string>& argv, const std::string& says, Json undo) {
  return {{"rc", 0}, {"argv", argv}, {"says", says}, {"cost", nullptr}, {"undo", std::move(undo)}};
}

}  // namespace

FaultFeed::News FaultFeed::Read(int64_t now_ms) {
  launcher::FaultsRead read = launcher::ReadFaults(journal_, position_);
  position_ = read.next;
  News news;
  std::map<std::vector<std::string>, std::vector<std::string>> ended;  // by which command
  for (const FaultEntry& fault : read.entries) {
    const bool is_new = !faults_.contains(fault.id);
    faults_[fault.id] = fault;
    news.faults.push_back(FaultJson(fault));
    const std::string says = absl::StrCat(fault.target, " ", WhatIsWrong(fault));
    if (is_new && !own_.Contain(fault.argv, fault.begun_ms)) {
      news.ran.push_back(RanJson(fault.argv, says, UndoOf({fault.what, fault.target}, {})));
    }
    if (fault.until_ms.has_value() && !fault.ended_by.empty() &&
        !own_.Contain(fault.ended_by, *fault.until_ms)) {
      ended[fault.ended_by].push_back(says);
    }
  }
  for (const auto& [argv, faults] : ended) {
    news.ran.push_back(
        RanJson(argv, absl::StrCat("ended: ", absl::StrJoin(faults, ", ")), nullptr));
  }
  if (!std::exchange(begun_, true)) news.ran.clear();
  std::erase_if(faults_, [now_ms](const auto& known) {
    return known.second.until_ms.value_or(now_ms) < now_ms - kShownMillis;
  });
  return news;
}

Json FaultFeed::Recent() const {
  Json recent = Json::array();
  for (const auto& [id, fault] : faults_) recent.push_back(FaultJson(fault));
  return recent;
}

}  // namespace hexad::console
