#include "cli/console/command_words.h"

#include <cstdint>
#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "process/messages/explain.h"

namespace hexad::console {
namespace {

using Json = nlohmann::ordered_json;

uint64_t NumberIn(const Json& json, const char* field) {
  const auto found = json.find(field);
  return found != json.end() && found->is_number_integer() ? found->get<uint64_t>() : 0;
}

std::string CloneSays(const std::vector<std::string>& words, const Json& made) {
  std::string says = absl::StrCat(words[2], " cloned from ", words[1], " at LSN ",
                                  cli::Thousands(NumberIn(made, "forked_at")), " in ",
                                  cli::Micros(NumberIn(made, "clone_us")));
  if (made.contains("copied_bytes")) {
    absl::StrAppend(&says, "; ", cli::Bytes(NumberIn(made, "copied_bytes")), " copied");
  }
  if (made.contains("flushed") && made["flushed"] == false) says += "; durable writes only";
  return says;
}

std::string BacktrackSays(const std::vector<std::string>& words, const Json& done) {
  const auto forked_at = done.find("forked_at");
  std::string says = absl::StrCat(
      words[1], " backtracked to LSN ",
      cli::Thousands(forked_at == done.end() ? 0 : NumberIn(*forked_at, "lsn")), " in ",
      cli::Micros(NumberIn(done, "backtrack_us")), "; what was visible is kept as a branch");
  for (const Json& warning : done.value("warnings", Json::array()))
    absl::StrAppend(&says, "; ", warning.get<std::string>());
  return says;
}

}  // namespace

std::string SaysOf(const std::vector<std::string>& words, const VerbEnd& end) {
  if (!end.status.ok()) {
    const process::Problem story = process::ProblemOf(end.status);
    return absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why);
  }
  if (words[0] == "clone") return CloneSays(words, end.printed);
  if (words[0] == "backtrack" && end.printed.contains("forked_at"))
    return BacktrackSays(words, end.printed);
  if (IsEngine(words[0]) && end.printed.contains("connect")) {
    return absl::StrCat("the server of ", words[1],
                        " is up. Connect: ", end.printed.value("connect", ""));
  }
  const std::vector<std::string>& lines = end.lines;
  if (words[0] == "heal" && lines.size() > 2 && end.printed.contains("summary")) {
    return (end.printed.value("dry_run", false) ? "would heal " : "healed ") +
           end.printed.value("summary", "");
  }
  if (lines.empty() && end.printed.contains("cost")) return end.printed["cost"].value("text", "");
  return absl::StrJoin(lines, "; ");
}

Json UndoOf(const std::vector<std::string>& words, const VerbEnd& end) {
  if (!end.status.ok()) return nullptr;
  const std::string& verb = words[0];
  if (verb == "kill") return Json::array({"up"});  // harms nobody if somebody else did it already
  if (verb == "pause") return Json::array({"resume", words[1]});
  if (verb == "cut" || verb == "slow" || verb == "disk fail" || verb == "disk full")
    return Json::array({"heal"});
  if (verb == "clone") return Json::array({"volume", "drop", words[2]});
  if (verb == "workload" && words[1] == "start") return Json::array({verb, "stop", words[2]});
  if (IsEngine(verb) && words.size() == 2) return Json::array({verb, words[1], "--stop"});
  if (verb == "backtrack" && end.printed.contains("undo"))
    return Json::array({"backtrack", words[1], "--to", end.printed["undo"]});
  if (verb == "backtrack") {
    const uint64_t newest = NumberIn(end.printed, "newest_invisible");
    if (newest > 0) return Json::array({"backtrack", words[1], "--to", absl::StrCat(newest)});
  }
  return nullptr;
}

Json CostOf(const std::vector<std::string>& words, const VerbEnd& end) {
  if (!end.status.ok()) return nullptr;
  if (end.printed.contains("cost")) return end.printed["cost"];
  if (words[0] == "clone")
    return {{"text", "nothing is copied, and nobody waits"}, {"bad", false}, {"breaks", false}};
  return nullptr;
}

}  // namespace hexad::console
