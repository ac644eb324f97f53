// hexad logs TARGET [-f]: what a process, or every node of an AZ, wrote.
#include <chrono>
#include <deque>
#include <fstream>
#include <functional>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/interrupt.h"
#include "cli/verbs/verbs.h"
#include "launcher/faults.h"
#include "launcher/replicas/replica_files.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

constexpr std::chrono::milliseconds kReadEvery{200};

using Show = std::function<void(const std::string& process, const std::string& line)>;

// A log that is being written, read line by line as it grows.
struct Tail {
  std::string process;
  std::string file;
  std::streamoff position = 0;

  void SkipToLast(size_t lines) {
    std::ifstream in(file, std::ios::binary);
    std::deque<std::streamoff> starts = {0};
    for (std::string line; std::getline(in, line);) {
      starts.push_back(starts.back() + std::ssize(line) + (in.eof() ? 0 : 1));
      if (starts.size() - 1 > lines) starts.pop_front();
    }
    position = starts.front();
  }

  // Shows every whole line after the position; the last one also when it is not whole yet and
  // nobody waits for the rest.
  void ShowNew(bool also_partial, const Show& show) {
    std::ifstream in(file, std::ios::binary | std::ios::ate);
    if (static_cast<std::streamoff>(in.tellg()) < position) position = 0;  // it was rotated
    in.seekg(position);
    for (std::string line; std::getline(in, line);) {
      if (in.eof() && !also_partial) break;
      show(process, line);
      position += static_cast<std::streamoff>(line.size()) + 1;
    }
    std::cout.flush();
  }
};

// "n3 | " stands before a line if several logs are shown at once.
Show ForPeople(bool several) {
  return [several](const std::string& process, const std::string& line) {
    std::cout << (several ? process + " | " : "") << line << "\n";
  };
}

absl::Status Follow(const Session& session, std::vector<Tail>& tails) {
  const Show as_json = [&session](const std::string& process, const std::string& line) {
    session.Print({{"process", process}, {"line", line}});
    session.Flush();
  };
  const Show show = session.json ? as_json : ForPeople(tails.size() > 1);
  while (!Interrupted()) {
    for (Tail& tail : tails) tail.ShowNew(false, show);
    std::this_thread::sleep_for(kReadEvery);
  }
  return absl::CancelledError("interrupted");
}

void ShowAll(const Session& session, std::vector<Tail>& tails) {
  auto lines = nlohmann::ordered_json::array();
  const Show as_json = [&lines](const std::string& process, const std::string& line) {
    lines.push_back({{"process", process}, {"line", line}});
  };
  const Show show = session.json ? as_json : ForPeople(tails.size() > 1);
  for (Tail& tail : tails) tail.ShowNew(true, show);
  if (session.json) session.Print({{"lines", lines}});
}

absl::Status RunLogs(const Session& session, const std::string& target, bool follow,
                     std::optional<uint32_t> last) {
  const auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  const auto names = (launcher->record().faults && target == launcher::kRelay) ||
                             launcher::FindReplica(launcher->dir(), target)
                         ? launcher::ProcessNames{target}
                         : launcher::ResolveTarget(launcher->dir(), target);
  if (!names.ok()) return names.status();
  std::vector<Tail> tails;
  for (const std::string& name : *names) {
    const std::string file = launcher->dir().log_file(name);
    if (!std::ifstream(file)) continue;
    tails.push_back({name, file});
    if (last) tails.back().SkipToLast(*last);
  }
  if (tails.empty()) {
    return process::Failed(
        absl::StatusCode::kNotFound,
        {absl::StrCat(target, " has written no log yet"), "", process::Command({"up"})});
  }
  if (follow) return Follow(session, tails);
  ShowAll(session, tails);
  return absl::OkStatus();
}

}  // namespace

void AddLogs(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("logs", "Print the log of a process or zone");
  auto target = std::make_shared<std::string>();
  auto follow = std::make_shared<bool>(false);
  verb->add_option("TARGET", *target, "A process or a zone: n3, az:b, compute, bench")->required();
  verb->add_flag("-f,--follow", *follow, "Keep printing new lines until Ctrl-C");
  auto last = std::make_shared<std::optional<uint32_t>>();
  verb->add_option("-n,--lines", *last, "Start with the last N lines of each log");
  verb->callback([&session, target, follow, last] {
    session.run = [=, &session] { return RunLogs(session, *target, *follow, *last); };
  });
}

}  // namespace hexad::cli
