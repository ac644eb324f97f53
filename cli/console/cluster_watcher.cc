#include "cli/console/cluster_watcher.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "cli/console/clock.h"
#include "cli/console/history_event.h"
#include "cli/console/json_values.h"
#include "cli/console/state_event.h"
#include "cli/console/volumes/service_rows.h"
#include "cli/past.h"
#include "launcher/faults.h"
#include "launcher/look.h"
#include "launcher/record_json.h"
#include "launcher/server_files.h"
#include "process/read_file.h"
#include "proto/release.h"
#include "servers/engines/superuser.h"

namespace hexad::console {
namespace {

using Json = nlohmann::ordered_json;
using std::chrono::milliseconds;

constexpr milliseconds kLookEvery{330};  // a kill is on the page within half a second
constexpr milliseconds kSecond{1'000};
constexpr milliseconds kSearchEvery{30'000};  // it reads every process of the machine
constexpr milliseconds kHistoryRetryDelay{10'000};
constexpr milliseconds kLookPatience{1'000};

Json GreetedNodes(const control::ClusterStatus& cluster) {
  Json nodes = Json::array();
  for (const control::NodePicture& node : cluster.nodes) {
    nodes.push_back({{"id", node.id},
                     {"az", node.az},
                     {"pid", node.pid == 0 ? Json(nullptr) : Json(node.pid)},
                     {"address", node.address}});
  }
  return nodes;
}

}  // namespace

ClusterWatcher::ClusterWatcher(launcher::Launcher launcher, Watched watched, const OwnRuns& own,
                               const SqlWorkloads& workloads, Prober& prober, CommitFeed& commits,
                               RowCounter& rows, EventHub& hub)
    : launcher_(std::move(launcher)),
      watched_(std::move(watched)),
      own_(own),
      workloads_(workloads),
      prober_(prober),
      commits_(commits),
      rows_(rows),
      hub_(hub),
      faults_(launcher_.dir().fault_journal(), own) {}

void ClusterWatcher::Run() {
  while (hub_.WaitForPages()) {
    const auto next = Clock::now() + kLookEvery;
    LookOnce();
    hub_.WaitForNews(next);
  }
}

bool ClusterWatcher::IsDue(Clock::time_point& next, milliseconds every) {
  const auto now = Clock::now();
  if (now < next) return false;
  next = std::max(next + every, now + every / 2);
  return true;
}

void ClusterWatcher::FollowRecord() {
  // To reload the folder searches all processes, so only a changed file is worth it.
  const auto text = process::ReadFile(launcher_.dir().folder() + "/cluster.json");
  if (!text.ok() || std::exchange(record_text_, *text) == *text) return;
  launcher::ClusterDir dir = launcher_.dir();
  if (!dir.Reload().ok()) return;  // the cluster was wiped: the console is about to end
  if (launcher::EncodeRecord(dir.record()) == launcher::EncodeRecord(launcher_.record())) return;
  launcher_ = launcher::Launcher(std::move(dir), launcher_.options());
  answers_ = {};
}

Writer ClusterWatcher::WriterNow() const {
  return WriterOf(cluster_, launcher_.dir(), watched_.volume);
}

void ClusterWatcher::FollowVolume() {
  const auto volume =
      std::ranges::find(cluster_.volumes, watched_.volume, &control::VolumePicture::name);
  if (volume == cluster_.volumes.end()) return;
  const bool mounted = !volume->mounted_at.empty();
  if (mounted || !volume->server.empty()) files_timeline_ = volume->timeline;
  prober_.set_applies(files_timeline_ != volume->timeline);
  // The console has no password for a server on a host.
  const bool can_log_in = mounted && volume->server == "postgres" && !launcher_.record().on_hosts();
  // Past the endpoint, so that the console neither wakes the server nor keeps it awake.
  const auto server = launcher::LoadServer(launcher_.dir(), volume->name);
  if (!can_log_in || !server.ok()) return sessions_.SetServer({});
  sessions_.SetServer(
      {"127.0.0.1:" + std::to_string(server->spec.server_port()),
       servers::ReadSuperuser(launcher_.dir().server_folder(volume->name) + "/recipe")});
}

void ClusterWatcher::TellVolumes(int64_t now) {
  Json volumes = Json::array();
  for (const control::VolumePicture& volume : cluster_.volumes) {
    std::string writer = volume.writer;
    if (!volume.mounted_at.empty()) writer = volume.server.empty() ? "mount" : volume.server;
    if (volume.server_status.state == control::ServerState::kPaused)
      writer = volume.server + ", paused";
    const bool has_server = !volume.server.empty() && !volume.server_status.stopped;
    volumes.push_back({{"name", volume.name},
                       {"writer", writer},
                       {"address", NullIfEmpty(has_server ? volume.server_address : volume.sql)},
                       {"clone_engine", NullIfEmpty(CloneEngine(launcher_.dir(), volume))},
                       {"droppable", own_.HasCloned(volume.timeline)}});
  }
  if (volumes == volumes_) return;
  volumes_ = std::move(volumes);
  hub_.Publish(EventText("volumes", now, volumes_));
}

void ClusterWatcher::LookOnce() {
  const auto newcomers = hub_.Newcomers();
  const bool each_second = IsDue(next_second_, kSecond) || !newcomers.empty();
  if (each_second) FollowRecord();
  cluster_ =
      launcher::CollectStatus(launcher_, {.patience = kLookPatience,
                                          .search_processes = IsDue(next_search_, kSearchEvery),
                                          .kept = &answers_});
  prober_.MoveTo(launcher_.record().FindCompute(cluster_.writer)->sql);
  FollowVolume();
  const int64_t now = NowMillis();
  TellFaults(now);
  TellVolumes(now);
  if (each_second) {
    FollowWindow();
    TellCommits(now);
    TellHistory(now);
  }
  for (const EventHub::PagePtr& page : newcomers) Greet(page, now);
  TellState(now);
}

void ClusterWatcher::FollowWindow() {
  const auto volume =
      std::ranges::find(cluster_.volumes, watched_.volume, &control::VolumePicture::name);
  if (volume == cluster_.volumes.end()) return;
  commits_.FollowTimeline(volume->timeline);
  if (volume->retained_from == 0 || volume->retained_from == retained_from_) return;
  auto view = control::VolumeView::Of(launcher_.cluster(), volume->name, Duration::Seconds(1));
  if (!view.ok()) return;  // the next second tries again
  retained_ms_ = cli::OldestCommit(*view).time_us() / 1'000;
  retained_from_ = volume->retained_from;
}

void ClusterWatcher::TellFaults(int64_t now) {
  const FaultFeed::News news = faults_.Read(now);
  for (const Json& fault : news.faults) hub_.Publish(EventText("fault", now, fault));
  for (const Json& ran : news.ran) hub_.Publish(EventText("ran", now, ran));
}

void ClusterWatcher::TellCommits(int64_t now) {
  const CommitFeed::News news = commits_.Ask(launcher_.cluster(), WriterNow(), now, rows_.rows());
  for (const Json& second : news.seconds) hub_.Publish(EventText("second", now, second));
  for (const Json& commit : news.commits) hub_.Publish(EventText("commit", now, commit));
}

void ClusterWatcher::TellHistory(int64_t now) {
  std::string mark = HistoryMark(cluster_, watched_.volume);
  // A mount's epoch is dated by its first commit, so look again once there is one.
  const bool mounted = WriterNow().mount.has_value();
  if (const Json second = commits_.SecondAt(now); mounted && second.is_object()) {
    mark += second["epoch"].dump();
  }
  if (!cluster_.compute_answers && !mounted) return;
  const auto volume =
      std::ranges::find(cluster_.volumes, watched_.volume, &control::VolumePicture::name);
  const bool expired = volume != cluster_.volumes.end() && volume->retained_from > oldest_branch_;
  if (mark == history_mark_ && !expired && Clock::now() < history_retry_) return;
  const auto history = HistoryOf(launcher_, cluster_, watched_.volume);
  if (!history.ok()) return;  // the volume is being opened: the next second tells
  history_mark_ = mark;
  oldest_branch_ = UINT64_MAX;
  for (const Json& branch : history->at("branches")) {
    oldest_branch_ = std::min(oldest_branch_, branch.at("last_lsn").get<uint64_t>());
  }
  const bool complete = history->at("complete").get<bool>();
  history_retry_ = complete ? Clock::time_point::max() : Clock::now() + kHistoryRetryDelay;
  history_ = EventText("history", now, *history);
  hub_.Publish(history_);
}

void ClusterWatcher::TellState(int64_t now) {
  const auto volume =
      std::ranges::find(cluster_.volumes, watched_.volume, &control::VolumePicture::name);
  if (volume != cluster_.volumes.end()) rows_.SetNewest(volume->vdl);
  const bool relayed =
      cluster_.test_cluster && volume != cluster_.volumes.end() && volume->writer_pid != 0;
  const std::string endpoint = relayed ? launcher::EndpointOf(launcher_.dir(), volume->writer) : "";
  Json state = {{"t", now}};
  state.update(StateOf(cluster_, launcher_.record(), watched_.volume,
                       {.writer = WriterNow(),
                        .fourth = commits_.fourth(),
                        .rows = rows_.rows(),
                        .holds_files = !prober_.applies(),
                        .endpoint = endpoint}));
  state["volume"]["retained_t"] = NullIfZero(retained_ms_);
  state["reads"] = read_rates_.Update(
      volume == cluster_.volumes.end() ? std::nullopt : volume->reads, Clock::now());
  state["workload"] = workloads_.Describe(cluster_, watched_.volume);
  hub_.Publish(EventText("state", now, state));
}

void ClusterWatcher::Greet(const EventHub::PagePtr& page, int64_t now) {
  Json volumes = Json::array();
  for (const control::VolumePicture& volume : cluster_.volumes) volumes.push_back(volume.name);
  std::string greeting = EventText("hello", now,
                                   {{"v", 1},
                                    {"hexad", proto::ThisRelease().version},
                                    {"dir", launcher_.dir().shown()},
                                    {"volume", watched_.volume},
                                    {"volumes", volumes},
                                    {"test_cluster", cluster_.test_cluster},
                                    {"look", watched_.look},
                                    {"probe", Prober::TextOf(watched_.probe)},
                                    {"nodes", GreetedNodes(cluster_)},
                                    {"seconds", commits_.SecondsAfter(page->since())},
                                    {"faults", faults_.Recent()}});
  for (const Json& commit : commits_.CommitsAfter(page->since())) {
    greeting += EventText("commit", now, commit);
  }
  greeting += history_;
  greeting += sessions_.EventsAfter(page->since());
  greeting += EventText("volumes", now, volumes_);
  hub_.Greet(page, std::move(greeting));
}

}  // namespace hexad::console
