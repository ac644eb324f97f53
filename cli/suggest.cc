#include "cli/suggest.h"

#include <algorithm>
#include <array>

#include "absl/strings/match.h"
#include "process/messages/paste.h"

namespace hexad::cli {

int EditDistance(const std::string& a, const std::string& b) {
  std::vector<std::vector<int>> cost(a.size() + 1, std::vector<int>(b.size() + 1));
  for (size_t i = 0; i <= a.size(); ++i) cost[i][0] = static_cast<int>(i);
  for (size_t j = 0; j <= b.size(); ++j) cost[0][j] = static_cast<int>(j);
  for (size_t i = 1; i <= a.size(); ++i) {
    for (size_t j = 1; j <= b.size(); ++j) {
      const int replaced = cost[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, replaced});
      const bool swapped = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (swapped) cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
    }
  }
  return cost[a.size()][b.size()];
}

std::string Nearest(const std::string& word, const std::vector<std::string>& known) {
  std::string nearest;
  // Up to a third of the word may be wrong.
  int smallest = static_cast<int>(word.size()) / 3 + 1;
  for (const std::string& candidate : known) {
    const int distance = EditDistance(word, candidate);
    if (distance <= smallest) {
      if (distance == smallest && !nearest.empty()) continue;
      smallest = distance;
      nearest = candidate;
    }
  }
  return nearest;
}

std::string SubcommandFor(const std::string& parent, const std::string& word) {
  struct Synonyms {
    const char* parent;
    const char* words;
    const char* meant;  // null: the status of the cluster
  };
  constexpr auto kSynonyms = std::to_array<Synonyms>({
      {"", " start create ", "up"},
      {"", " stop shutdown destroy ", "down"},
      {"", " ps info show health ", "status"},
      {"", " ls list volumes ", "volume list"},
      {"", " rm drop delete ", "volume drop"},
      {"", " psql query ", "sql"},
      {"", " pg postgresql ", "postgres"},
      {"", " valkey ", "redis"},
      {"", " rewind rollback undo ", "backtrack"},
      {"", " branch fork copy ", "clone"},
      {"", " partition isolate ", "cut"},
      {"", " corrupt ", "disk corrupt"},
      {"", " benchmark ", "bench"},
      {"", " ui dashboard ", "console"},
      {"volume", " ls ", "list"},
      {"volume", " rm remove delete destroy ", "drop"},
      {"volume", " status info ", "show"},
      {"node", " list ls status show ", nullptr},
      {"backup", " status show ", nullptr},
      {"mirror", " status list show ", nullptr},
  });
  for (const Synonyms& one : kSynonyms) {
    if (parent == one.parent && absl::StrContains(one.words, " " + word + " "))
      return one.meant == nullptr ? process::Command({"status"}) : one.meant;
  }
  return "";
}

std::string NearestFlag(const std::string& word, std::vector<std::string> flags) {
  for (const char* risky :
       {"--force", "--unsafe", "--wipe", "--yes", "--insecure", "--ignore-protection",
        "--ignore-readers", "--ignore-backup", "--ignore-mirror"}) {
    std::erase(flags, risky);
  }
  return Nearest(word, flags);
}

}  // namespace hexad::cli
