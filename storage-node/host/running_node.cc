#include "storage-node/host/running_node.h"

#include <unistd.h>

#include <algorithm>
#include <map>
#include <random>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/release.h"
#include "quorum/base/check.h"
#include "spdlog/spdlog.h"
#include "storage-node/host/disk_identity.h"
#include "topology/address.h"

namespace hexad::storage_node {
namespace {

constexpr int kExitDeaf = 71;
constexpr int kWorkThreads = 2;
constexpr size_t kMaxQueuedWork = 4096;  // a page counts as one: the runs of several readers fit
// With 10 it falls behind a writer at full speed, which then waits for it in jerks (decision 0016).
constexpr int kCoalescerNice = 5;
// Events handled before a write: bounds what the first of them waits for.
constexpr int kMaxDrainEvents = 256;
// The loop looks up at least this often, so that a stream held back is read now and then.
constexpr Duration kMaxWait = Duration::Millis(500);
// For so long after a page read the loop thread leaves synced writes to the writer thread.
constexpr std::chrono::milliseconds kReadsLinger{20};
// A peer or a disk that hangs delays a clean stop by at most this.
constexpr Duration kLastStampTimeout = Duration::Millis(250);

absl::Status Stopping() { return absl::UnavailableError("this node is stopping"); }

uint64_t DrawNonZero() {
  std::random_device device;
  uint64_t drawn = 0;
  while (drawn == 0) drawn = uint64_t{device()} << 32 | device();
  return drawn;
}

NodeOptions CoreOptions(const NodeHostOptions& options, const DiskIdentity& disk) {
  NodeOptions core;
  core.node = options.node;
  core.az = options.az;
  core.incarnation = disk.incarnation;
  core.seed = DrawNonZero();
  core.hold_grace = quorum::kHoldTtl;
  if (options.coalesce_at_bytes != 0) core.coalesce_at_bytes = options.coalesce_at_bytes;
  if (options.hot_log_limit_bytes != 0) core.hot_log_limit_bytes = options.hot_log_limit_bytes;
  core.scrub_pages = options.scrub_pages.value_or(core.scrub_pages);
  core.scrub_period = Duration::Seconds(options.scrub_period_seconds);
  core.scrub_rest = 99 / options.scrub_share;  // 100 / share, rounded up, less the turn itself
  core.scrub_rest_under_load = 399 / options.scrub_share;
  if (options.fill_bytes_per_second != 0)
    core.fill.bytes_per_second = options.fill_bytes_per_second;
  core.stamps.run = DrawNonZero();
  for (const topology::TopologyNode& node : options.cluster) {
    if (!node.address.empty()) core.stamps.peers.push_back(node.id);
  }
  return core;
}

absl::StatusOr<DiskIdentity> OpenDisk(SegmentStore& store, const NodeHostOptions& options) {
  DiskIdentity fresh{options.node, options.az, Incarnation(DrawNonZero())};
  auto found = ClaimDisk(store, fresh.node, fresh.az, fresh.incarnation, options.earlier_level);
  if (!found.ok() || !options.erase.has_value() || options.erase->disk != found->incarnation) {
    return found;
  }
  fresh.level = found->level;
  if (absl::Status erased = ResetDisk(store, fresh); !erased.ok()) return erased;
  return fresh;
}

// Polls, because it runs only at the start and at the stop.
void AwaitStamps(const NodeDriver& driver, Duration timeout, bool (*done)(const StampGuard&)) {
  Instant deadline = Instant::Never();
  for (bool over = false; !over;) {
    driver.Look([&](const NodeCore& core, Instant now) {
      deadline = std::min(deadline, now + timeout);
      over = done(core.stamps()) || now >= deadline;
    });
    if (!over) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

PeerClient::Addresses PeersOf(const NodeId& self,
                              const std::vector<topology::TopologyNode>& nodes) {
  PeerClient::Addresses peers;
  for (const topology::TopologyNode& node : nodes) {
    if (node.id != self && !node.address.empty()) peers[node.id] = node.address;
  }
  return peers;
}

// A file that is being edited, or is gone, leaves the addresses as they are.
PeerClient::Addresses ReadPeers(const NodeHostOptions& options) {
  if (options.cluster_file.empty()) return {};
  const auto topology = topology::LoadTopology(options.cluster_file);
  if (topology.ok()) return PeersOf(options.node, topology->nodes);
  spdlog::debug("{}: {}", options.node.value(), topology.status().ToString());
  return {};
}

void CountBytes(const NodeInput& answer, NodeMetrics& metrics) {
  const auto* gossip = std::get_if<PeerAnswered>(&answer);
  if (gossip != nullptr && gossip->fill.has_value() && !gossip->fill->boxcars.empty()) {
    metrics.gossip_fills.Increment();
    metrics.gossip_boxcars.Increment(static_cast<double>(gossip->fill->boxcars.size()));
  }
  const auto* fill = std::get_if<FillAnswered>(&answer);
  if (fill == nullptr || !fill->answer.has_value()) return;
  if (const auto* part = std::get_if<quorum::FillPart>(&*fill->answer)) {
    metrics.fill_bytes.Increment(static_cast<double>(CopiedBytes(*part)));
  }
}

}  // namespace

RunningNode::RunningNode(const NodeHostOptions& options, std::unique_ptr<SegmentStore> store,
                         std::unique_ptr<metrics::MetricsServer> metrics)
    : options_(options),
      metrics_server_(std::move(metrics)),
      metrics_(*metrics_server_),
      store_(std::move(store)) {
  const metrics::Labels labels = {{"node", options.node.value()},
                                  {"az", options.az.value()},
                                  {"version", proto::ThisRelease().version}};
  metrics_server_->Gauge("hexad_node_info", "The node's id, zone and release", labels).Set(1);
}

// ---- start and stop -----------------------------------------------------------------------------

absl::Status RunningNode::Load() {
  const auto identity = OpenDisk(*store_, options_);
  if (!identity.ok()) return identity.status();
  disk_ = *identity;
  core_ = std::make_unique<NodeCore>(CoreOptions(options_, disk_));
  absl::Status loaded;
  const auto scanned = store_->ScanMeta("", [&](std::string_view key, std::string_view value) {
    if ((key.starts_with(kHostMetaPrefix) && !IsStampKey(key)) || !loaded.ok()) return;
    loaded = core_->LoadMeta(key, value);
  });
  if (!scanned.ok()) return scanned;
  if (!loaded.ok()) return loaded;
  const auto logs = core_->LogsToLoad();
  if (!logs.ok()) return logs.status();
  if (const auto& rollback = core_->stamps().rollback()) {
    std::vector<NodeEffect> effects;
    effects.emplace_back(DiskQuarantined{*rollback});
    CarryOut(std::move(effects));
  }
  for (const NodeCore::LogToLoad& log : *logs) {
    int damaged = 0;
    const auto status =
        store_->ScanLog(log.pg, log.timeline, log.from, [&](Lsn first, BytesRef bytes) {
          if (!core_->LoadBoxcar(log.pg, log.timeline, first, std::move(bytes)).ok()) ++damaged;
          return true;
        });
    const bool lost = status.code() == absl::StatusCode::kDataLoss;
    if (!status.ok() && !lost) return status;
    if (lost) core_->LoseLog(log.pg, log.timeline);
    if (damaged == 0 && !lost) continue;
    // What is left out lowers this segment's SCL below the gap; gossip fills it from peers, and
    // until then the core gives no inventory to an opening.
    metrics_.damaged.Increment(std::max(1, damaged));
    spdlog::error("{}: PG {:x}, timeline {:x}: {} damaged boxcar(s) left out; peers fill the gap",
                  options_.node.value(), log.pg.value(), log.timeline.value(),
                  std::max(1, damaged));
  }
  return absl::OkStatus();
}

absl::Status RunningNode::Serve() {
  RpcServerOptions server_options;
  server_options.level = disk_.level;
  server_options.listen = options_.listen;
  server_options.credentials = options_.credentials;
  work_ =
      std::make_unique<WorkThreads>(WorkThreadsOptions{"hexad-work", kWorkThreads, kMaxQueuedWork});
  describer_ = std::make_unique<WorkThreads>(WorkThreadsOptions{"hexad-describe"});
  coalescer_ = std::make_unique<WorkThreads>(
      WorkThreadsOptions{"hexad-coalesce", /*threads=*/1, /*max_queue=*/4, kCoalescerNice});
  NodeDriver::Outside& outside = *this;
  driver_ = std::make_unique<NodeDriver>(*core_, *store_, metrics_, outside);
  level_ = std::make_unique<NodeLevel>(
      disk_, NodeLevel::Site{*store_, *work_, [this] { return Identity().cluster; },
                             [this](uint32_t level) { server_->SetLevel(level); },
                             [this](const absl::Status& status) { FailStop(status); }});
  router_ = std::make_unique<CallRouter>(
      *driver_, *level_, metrics_,
      [this](const v1::DescribeRequest& request, CallRouter::Described described) {
        Describe(request, std::move(described));
      });
  const ScrubWork::Site site{options_.node.value(),
                             *store_,
                             *driver_,
                             *router_,
                             metrics_,
                             stopping_,
                             [this](const absl::Status& status) { FailStop(status); }};
  reads_ = std::make_unique<ReadWork>(site, *work_);
  scrub_ = std::make_unique<ScrubWork>(site);
  fills_ = std::make_unique<FillWork>(site);
  RpcServer::Handler& handler = *this;
  auto server = RpcServer::Listen(server_options, handler);
  if (!server.ok()) {
    Stop();
    return server.status();
  }
  server_ = *std::move(server);
  peers_ = std::make_unique<PeerClient>(
      PeersOf(options_.node, options_.cluster), server_->queue(),
      [this](const NodeInput& answer) {
        CountBytes(answer, metrics_);
        if (!stopping_) driver_->Step(answer);
      },
      [this] { return ReadPeers(options_); }, [this] { return Identity().cluster; },
      options_.credentials);
  metrics_server_->OnScrape([this] {
    ShowMetrics();
    return metrics::MetricsServer::Families();
  });
  loop_ = std::thread([this] { RunLoop(); });
  WatchListener();
  AwaitStamps(*driver_, kStampCheckTimeout * 2, [](const StampGuard& stamps) {
    return stamps.state() != StampGuard::State::kChecking;
  });
  return absl::OkStatus();
}

void RunningNode::WatchListener() {
  ListenerWatchOptions watch;
  watch.host =
      topology::ParseListenAddress(options_.listen).value_or(topology::HostPort()).BareHost();
  watch.port = server_->port();
  listener_watch_ = std::make_unique<ListenerWatch>(
      watch, [this] { return loop_turned_.exchange(false); },
      [this] {
        spdlog::critical(
            "{}: the server accepts no connections any more, so this process ends; "
            "was the limit of open files reached? Start it again.",
            options_.node.value());
        spdlog::default_logger()->flush();
        _exit(kExitDeaf);
      });
}

// The loop thread drains to the end, so that every operation of gRPC completes before anything that
// it points to goes.
void RunningNode::Stop() {
  if (!stopping_ && loop_.joinable()) {
    driver_->Step(StopAnnounced{});
    AwaitStamps(*driver_, kLastStampTimeout,
                [](const StampGuard& stamps) { return stamps.IsSettled(); });
  }
  if (stopping_.exchange(true)) return;
  metrics_server_->StopRefreshing();
  if (listener_watch_ != nullptr) listener_watch_->Stop();
  if (router_ != nullptr) router_->FailAll(Stopping());
  if (coalescer_ != nullptr) coalescer_->Stop();
  if (reads_ != nullptr) reads_->Stop();
  if (scrub_ != nullptr) scrub_->Stop();
  if (fills_ != nullptr) fills_->Stop();
  if (describer_ != nullptr) describer_->Stop();
  if (work_ != nullptr) work_->Stop();
  if (driver_ != nullptr) driver_->Stop();
  if (!loop_.joinable()) return;
  router_->FailAll(Stopping());
  peers_->CancelAll();
  server_->Shutdown();
  server_->Quit();
  loop_.join();
  peers_.reset();
}

// ---- the loop thread ----------------------------------------------------------------------------

// A stream's next frame is read after the write of its last one, which saves a packet
// (RpcServer::ReadNext). A node whose disk is slower than the write quorum would so sync once for
// each frame and fall ever further behind. The turn after a write begins at once, with the end of
// sending its ack. If it finds a frame, that one has waited, and the turn takes all that wait.
bool RunningNode::Receive(Duration wait) {
  if (!server_->Drain(wait, kMaxDrainEvents)) return false;
  const bool follows_frames = std::exchange(turn_has_frames_, server_->may_read_next());
  if (!follows_frames) return true;
  for (int frames = 0; frames < kMaxDrainEvents && server_->ReadNext(); ++frames) {
    if (!server_->Drain(Duration(), kMaxDrainEvents)) return false;
  }
  return true;
}

void RunningNode::RunLoop() {
  DescribeThread("hexad-loop", 0);
  space_.Poll(*driver_, *store_);
  for (;;) {
    const Duration until_tick = stopping_ ? kMaxWait : driver_->UntilTick();
    const Duration wait = std::clamp(until_tick, Duration(), kMaxWait);
    if (!Receive(wait)) return;
    loop_turned_ = true;
    if (stopping_) {
      router_->FailAll(Stopping());  // a call may have come to the router after Stop() was there
      continue;
    }
    if (driver_->UntilTick() <= Duration()) {
      driver_->Step(Tick{});
      server_->ResumeReading();  // one frame of those held back: they also tell VDL and PGMRPL
    }
    space_.Poll(*driver_, *store_);
    const bool reads_about = std::chrono::steady_clock::now() - last_read_ < kReadsLinger;
    driver_->PersistDrained(reads_about);
  }
}

bool RunningNode::OnFrame(ConnId conn, std::vector<quorum::SegmentRequest> requests, size_t bytes) {
  if (stopping_) return false;
  metrics_.received_bytes.Increment(static_cast<double>(bytes));
  space_.Received(bytes);
  bool appends = false;
  std::vector<NodeInput> inputs;
  inputs.reserve(requests.size());
  for (quorum::SegmentRequest& request : requests) {
    if (const auto* append = std::get_if<quorum::Append>(&request)) {
      appends = true;
      if (!append->boxcar.empty()) {
        metrics_.boxcar_bytes.Observe(static_cast<double>(append->boxcar.size()));
      }
    }
    inputs.push_back(RequestReceived{conn, std::move(request)});
  }
  // Only streams that append are held back: a new writer's opening must get through.
  const bool may_read_on = driver_->StepDrained(inputs);
  if (may_read_on || !appends) return true;
  metrics_.parked_streams.Increment();
  return false;
}

void RunningNode::OnStreamClosed(ConnId conn) {
  if (stopping_) return;
  const NodeInput inputs[] = {StreamClosed{conn}};
  driver_->StepDrained(inputs);
}

proto::Receiver RunningNode::Identity() const {
  proto::Receiver self;
  driver_->Look([&](const NodeCore& core, Instant) {
    self = {options_.node, core.cluster(), core.incarnation()};
  });
  return self;
}

void RunningNode::OnCall(UnaryCall& call) {
  if (stopping_) return call.Fail(Stopping());
  if (CallRouter::IsRead(call.method())) last_read_ = std::chrono::steady_clock::now();
  router_->Route(call);
}

}  // namespace hexad::storage_node
