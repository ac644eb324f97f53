// What the core wants done, and the work threads that do it.
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <thread>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "process/freed_memory.h"
#include "proto/release.h"
#include "proto/repair_codec.h"
#include "proto/tls/credentials.h"
#include "quorum/base/check.h"
#include "spdlog/spdlog.h"
#include "storage-node/host/refusals.h"
#include "storage-node/host/running_node.h"
#include "storage-node/work/plan_runner.h"

namespace hexad::storage_node {
namespace {

constexpr int kExitFailStop = 70;
// A coalescing that failed is planned again at once; so long it waits first.
constexpr std::chrono::seconds kCoalesceBackOff{1};

void Describe(const TimelineUsage& usage, v1::TimelineUsage* out) {
  out->set_live_bytes(usage.live_bytes);
  out->set_history_bytes(usage.history_bytes);
  out->set_clone_bytes(usage.clone_bytes);
  out->set_held_bytes(usage.held_bytes);
  out->set_log_bytes(usage.log_bytes);
  out->set_garbage_bytes(usage.garbage_bytes);
}

void Describe(const SegmentDescription& segment, v1::SegmentDescription* out) {
  out->set_pg(segment.pg.value());
  out->set_timeline(segment.timeline.value());
  out->set_epoch_number(segment.begun.number);
  out->set_epoch_claimant(segment.begun.claimant);
  out->set_promised_number(segment.promised.number);
  out->set_promised_claimant(segment.promised.claimant);
  out->set_membership_epoch(segment.membership_epoch.value());
  out->set_scl(segment.scl.value());
  out->set_vdl_heard(segment.vdl_heard.value());
  out->set_highest_lsn(segment.highest.value());
  out->set_hot_log_bytes(segment.hot_log_bytes);
  out->set_writer_silent_ms(segment.writer_silent_ms);
  out->set_coalesced_lsn(segment.coalesced.value());
  out->set_gc_floor(segment.gc_floor.value());
  out->set_first_page(segment.first_page.value());
  out->set_page_count(segment.page_count);
  out->set_page_size(segment.page_size);
  out->set_pages_seen(segment.pages_seen);
  out->set_name(segment.name);
  for (const TimelineId ancestor : segment.ancestors) out->add_ancestors(ancestor.value());
  out->set_forked_at(segment.forked_at.value());
  out->set_dropped(segment.dropped);
  for (const std::string& reader : segment.readers) out->add_readers(reader);
  for (const TimelineId held : segment.held_ancestors) out->add_held_ancestors(held.value());
  if (segment.usage.has_value()) Describe(*segment.usage, out->mutable_usage());
}

void DescribeWithBytes(const std::vector<SegmentDescription>& segments, const SegmentStore& store,
                       v1::NodeDescription& out) {
  std::map<std::pair<PgId, TimelineId>, uint64_t> bytes;
  for (const SegmentDescription& segment : segments)
    bytes[{segment.pg, segment.timeline}] = store.ApproximateBytes(segment.pg, segment.timeline);
  for (const SegmentDescription& segment : segments) {
    v1::SegmentDescription* described = out.add_segments();
    Describe(segment, described);
    described->set_own_bytes(bytes[{segment.pg, segment.timeline}]);
    uint64_t shared = 0;
    for (const TimelineId ancestor : segment.ancestors) shared += bytes[{segment.pg, ancestor}];
    described->set_shared_bytes(shared);
  }
}

void Describe(const ScrubProgress& scrub, v1::ScrubProgress* out) {
  out->set_rounds(scrub.rounds);
  out->set_pages_this_round(scrub.pages_this_round);
  out->set_pages(scrub.pages);
  out->set_damaged(scrub.damaged);
  out->set_different(scrub.different);
  out->set_repaired(scrub.repaired);
  out->set_unrepaired(scrub.unrepaired);
}

void Describe(const RecentWrites::Summary& writes, v1::RecentWrites* out) {
  out->set_count(static_cast<uint32_t>(writes.count));
  out->set_p50_us(static_cast<uint64_t>(writes.median.micros()));
  out->set_max_us(static_cast<uint64_t>(writes.longest.micros()));
  out->set_waiting_us(static_cast<uint64_t>(writes.waiting.micros()));
}

const char* LapseText(HoldLapsed::Cause cause) {
  if (cause == HoldLapsed::Cause::kNotRenewed) return "the reader exited or is unreachable";
  if (cause == HoldLapsed::Cause::kTooMuchLog) return "too much log was written since it began";
  return cause == HoldLapsed::Cause::kDiskLow ? "disk space is low"
                                              : "a repair raised the GC floor";
}

// The space that is left for log. Nothing if the file system does not say.
std::optional<uint64_t> FreeBytesAboveReserve(const SegmentStore& store,
                                              const std::string& folder) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(folder, error);
  if (error) return std::nullopt;
  return space.available - std::min<uint64_t>(space.available, store.ReservedBytes());
}

// Runs before each report. One lost file takes thousands of pages, which the scrub would need a
// full round to find.
void ReportDamage(SegmentStore& store, NodeDriver& driver, NodeMetrics& metrics) {
  for (const auto& [pg, timeline, pages, last_boxcar] : store.FindDamage()) {
    metrics.damaged.Increment(static_cast<double>(pages.size()));
    for (const PageNo page : pages) {
      const quorum::Envelope copy{timeline, pg, EpochId::Root(), MembershipEpoch()};
      driver.Step(PageUnreadable{copy, page, /*may_be_inherited=*/false});
    }
    if (!last_boxcar.IsNone()) driver.Step(LogFileDamaged{pg, timeline, last_boxcar});
  }
}

void Log(const NodeHostOptions& options, const DiskQuarantined& found) {
  spdlog::error(
      "{} is quarantined: {} is an old copy ({} has seen a later state){}; run hexad doctor",
      options.node.value(), options.data_dir, found.rollback.witness.value(),
      found.rollback.served ? ", and it has served requests, so data may be lost" : "");
}

void Log(const NodeHostOptions& options, const HoldLapsed& lapse) {
  spdlog::warn(
      "{}: timeline {:x}: the read hold of {} at LSN {} lapsed: {}. Reads at that LSN may fail; "
      "use hexad clone to keep a state",
      options.node.value(), lapse.timeline.value(), lapse.reader, lapse.read_point.value(),
      LapseText(lapse.cause));
}

void Log(const NodeHostOptions& options, const LogUnavailable& copy) {
  spdlog::info(
      "{}: PG {:x}, timeline {:x}: a peer no longer has the log after LSN {}; rebuilding this copy",
      options.node.value(), copy.pg.value(), copy.timeline.value(), copy.scl.value());
}

}  // namespace

void RunningNode::QueueReply(Reply reply) {
  if (auto* ack = std::get_if<quorum::Ack>(&reply.answer)) ack->space = space_.space();
  server_->Queue(reply.conn, std::move(reply.answer));
}

void RunningNode::SendReplies() { server_->Flush(); }

void RunningNode::ReadNext() { server_->ReadNext(); }

void RunningNode::ReadOn() { server_->ResumeReading(); }

// A failed fsync is never retried: what the disk holds now is unknown, so this process must not say
// another word. Threads, queues and destructors are left as they are.
void RunningNode::FailStop(const absl::Status& status) {
  spdlog::critical("{}: a write failed, so this node stops: {}. hexad doctor says how it goes on.",
                   options_.node.value(), status.ToString());
  spdlog::default_logger()->flush();
  _exit(kExitFailStop);
}

void RunningNode::DiskRefuses(const absl::Status& cause) {
  if (cause.ok()) {
    spdlog::info("{}: the disk takes writes again", options_.node.value());
  } else {
    spdlog::error("{}: the disk rejects writes; the node resumes when that is fixed: {}",
                  options_.node.value(), std::string(cause.message()));
  }
}

void RunningNode::CarryOut(std::vector<NodeEffect> effects) {
  std::vector<ServeRead> reads;
  const auto carry_out = [&]<class Effect>(Effect& wanted) {
    if constexpr (std::is_same_v<Effect, Persist> || std::is_same_v<Effect, Reply>) {
      InvariantFailed("the driver handles writes and replies", __FILE__, __LINE__);
    } else if constexpr (requires { reads.push_back(std::move(wanted)); }) {
      reads.push_back(std::move(wanted));
    } else if constexpr (requires { scrub_->On(std::move(wanted)); }) {
      scrub_->On(std::move(wanted));
    } else if constexpr (requires { fills_->On(std::move(wanted)); }) {
      fills_->On(std::move(wanted));
    } else if constexpr (requires { Log(options_, wanted); }) {
      Log(options_, wanted);
    } else if constexpr (requires { this->On(std::move(wanted)); }) {
      On(std::move(wanted));
    } else {
      router_->Done(wanted);
    }
  };
  for (NodeEffect& effect : effects) std::visit(carry_out, effect);
  if (!reads.empty()) reads_->On(std::move(reads));
}

void RunningNode::On(const FormDone& done) {
  if (done.status.ok()) spdlog::info("{}: belongs to its cluster now", options_.node.value());
  router_->Done(done);
}

// ---- log for peers and openings -----------------------------------------------------------------

absl::StatusOr<quorum::LogPart> RunningNode::ReadLog(const LogPlan& plan) {
  auto run = RunLog(*store_, plan);
  if (!run.ok()) return run.status();
  if (run->damaged > 0) {
    metrics_.damaged.Increment(run->damaged);
    spdlog::error("{}: PG {:x}, timeline {:x}: {} damaged boxcar(s) not given away",
                  options_.node.value(), plan.envelope.pg.value(), plan.envelope.timeline.value(),
                  run->damaged);
  }
  for (const BytesRef& boxcar : run->boxcars) {
    metrics_.sent_log_bytes.Increment(static_cast<double>(boxcar.size()));
  }
  return PartOf(plan, *std::move(run));
}

void RunningNode::On(ServeGossip serve) {
  const CallId call = serve.call;
  const quorum::Envelope envelope = serve.plan.envelope;
  auto shared = std::make_shared<ServeGossip>(std::move(serve));
  if (!work_->Post([this, shared] { CarryOutGossip(*shared); })) {
    router_->Answer(call, proto::GossipAnswer(Busy(envelope)));
  }
}

void RunningNode::CarryOutGossip(const ServeGossip& serve) {
  const LogPlan& plan = serve.plan;
  auto part = ReadLog(plan);
  if (!part.ok()) {
    router_->Answer(serve.call, proto::GossipAnswer(CannotServe(plan.envelope, part.status())));
    return;
  }
  router_->Answer(serve.call,
                  proto::GossipAnswer(quorum::GossipFill{
                      plan.envelope, plan.head.value_or(plan.path), plan.scl, plan.vdl_heard,
                      std::move(part->boxcars), part->more, plan.in_use, plan.branch}));
}

template <class Asked, class Run>
void RunningNode::AnswerOnStream(Asked serve, Run run) {
  const ConnId conn = serve.conn;
  const quorum::Envelope envelope = serve.plan.envelope;
  auto shared = std::make_shared<Asked>(std::move(serve));
  const bool posted = work_->Post([this, shared, run] {
    auto answer = run(shared->plan);
    if (answer.ok()) {
      server_->Queue(shared->conn, *std::move(answer));
    } else {
      server_->Queue(shared->conn, CannotServe(shared->plan.envelope, answer.status()));
    }
    server_->Flush();
  });
  if (posted) return;
  server_->Queue(conn, Busy(envelope));
  server_->Flush();
}

void RunningNode::On(ServeFetch serve) {
  AnswerOnStream(std::move(serve), [this](const LogPlan& plan) { return ReadLog(plan); });
}

void RunningNode::On(ServeFind serve) {
  AnswerOnStream(std::move(serve), [this](const FindPlan& plan) { return RunFind(*store_, plan); });
}

void RunningNode::On(AskPeer ask) {
  if (!stopping_ && peers_->Ask(ask)) return;
  if (stopping_) return;
  driver_->Step(PeerAnswered{ask.peer, ask.ask.to.pg, ask.ask.to.timeline, std::nullopt});
}

void RunningNode::On(const AskSummary& ask) {
  if (stopping_ || peers_->Ask(ask)) return;
  driver_->Step(SummaryAnswered{ask.peer, std::nullopt});
}

void RunningNode::On(ScrubPeer ask) {
  if (stopping_ || peers_->Ask(ask)) return;
  driver_->Step(Scrubbed{ask.question, ask.peer, std::nullopt});
}

void RunningNode::On(const AskFill& ask) {
  if (stopping_ || peers_->Ask(ask)) return;
  driver_->Step(FillAnswered{ask.question, std::nullopt});
}

// ---- stamps -------------------------------------------------------------------------------------

void RunningNode::On(const SendStamps& send) {
  if (stopping_ || peers_->Ask(send, *level_)) return;
  driver_->Step(StampsAnswered{send.peer, std::nullopt});
}

void RunningNode::On(const EraseDisk& erase) const {
  spdlog::warn("{}: the other nodes have a write quorum, so the quarantined data is discarded",
               options_.node.value());
  if (options_.on_discard != nullptr) options_.on_discard(erase);
}

// ---- background ---------------------------------------------------------------------------------

void RunningNode::On(Coalesce coalesce) {
  auto shared = std::make_shared<Coalesce>(std::move(coalesce));
  // The core plans one at a time, so there is room unless this node is stopping.
  const bool posted = coalescer_->Post([this, shared] { CarryOutCoalesce(*shared); });
  INVARIANT(posted || stopping_);
}

void RunningNode::CarryOutCoalesce(const Coalesce& coalesce) {
  if (stopping_) return;
  auto run = RunCoalesce(*store_, coalesce.plan);
  if (run.ok()) {
    metrics_.coalesced_bytes.Increment(static_cast<double>(run->bytes));
    if (run->damaged_pages > 0) {
      metrics_.damaged.Increment(run->damaged_pages);
      spdlog::error("{}: PG {:x}: {} damaged page(s) left as they are: {}", options_.node.value(),
                    coalesce.plan.pg.value(), run->damaged_pages, run->damage.ToString());
    }
  } else if (IsPassing(run.status()) || absl::IsDataLoss(run.status())) {
    spdlog::warn("{}: PG {:x}: coalescing or sweeping failed and will be tried again: {}",
                 options_.node.value(), coalesce.plan.pg.value(), run.status().ToString());
    std::this_thread::sleep_for(kCoalesceBackOff);
  } else {
    FailStop(run.status());
  }
  if (!stopping_)
    driver_->Step(Coalesced{coalesce.ticket, run.status(), run.ok() ? run->swept : std::nullopt});
}

// ---- descriptions -------------------------------------------------------------------------------

void RunningNode::Describe(const v1::DescribeRequest& request, CallRouter::Described described) {
  const auto describe = [this, request, described] {
    ReportDamage(*store_, *driver_, metrics_);
    v1::NodeDescription out;
    out.set_version(proto::ThisRelease().version);
    out.set_max_level(proto::ThisRelease().max_level);
    quorum::DiskReport report;
    std::vector<SegmentDescription> segments;
    absl::Status serving;
    driver_->Look([&](const NodeCore& core, Instant now) {
      serving = core.stamps().CheckServing();
      report = core.Report(now, request.with_pgs());
      storage_node::Describe(core.scrub(), out.mutable_scrub());
      for (quorum::SegmentReport& segment : report.segments)
        segment.bytes = core.uncoalesced_bytes(segment.membership.pg);
      if (request.with_segments()) segments = core.Describe(now);
    });
    // Until stamps are exchanged, the report could present an old copy as healthy.
    if (absl::IsUnavailable(serving)) return described(serving);
    if (!report.quarantined && options_.erase.has_value()) {
      report.rollback = options_.erase->rollback;
    }
    report.level = level_->level();
    report.free_bytes = FreeBytesAboveReserve(*store_, options_.data_dir);
    report.disk_full = !driver_->takes_log() || report.free_bytes == 0U;
    // The store's figure includes the hot log, but may miss what was written last.
    for (quorum::SegmentReport& segment : report.segments) {
      segment.bytes =
          std::max(segment.bytes, store_->ApproximateBytes(segment.membership.pg, std::nullopt));
    }
    proto::ToWire(report, &out);
    DescribeWithBytes(segments, *store_, out);
    storage_node::Describe(driver_->recent_writes(), out.mutable_recent_writes());
    // This stats every file, and the repairer, which asks every 2 s, does not use it.
    if (!request.copies_suffice()) out.set_disk_bytes(store_->ApproximateBytes());
    const quorum::DiskSpace space = space_.space();
    out.set_free_share_bytes(space.free_bytes);
    out.set_reserve_share_bytes(space.reserve_bytes);
    out.set_resident_bytes(process::ResidentBytes());
    out.set_scanned_pages(static_cast<uint64_t>(metrics_.scanned_pages.Value()));
    out.set_clock_us(absl::ToUnixMicros(absl::Now()));
    if (options_.credentials != nullptr) {
      out.set_certificate_expires_s(options_.credentials->identity().expires_s);
    }
    if (request.with_callers()) {
      const auto listed = topology::LoadTopology(options_.cluster_file);
      if (listed.ok()) out.set_cluster_file_hash(topology::HashOfNodes(*listed));
      for (const auto& caller : server_->Callers()) proto::CallerToWire(caller, out.add_callers());
    }
    described(std::move(out));
  };
  if (!describer_->Post(describe)) described(absl::UnavailableError("too busy to describe itself"));
}

void RunningNode::ShowMetrics() {
  NodeMetrics::State state;
  driver_->Look([&](const NodeCore& core, Instant now) {
    state.segments = core.Describe(now);
    state.scrub = core.scrub();
    for (const quorum::SegmentReport& segment : core.Report(now, /*with_segments=*/true).segments) {
      if (segment.fill.has_value()) state.fill_pages_left += segment.fill->pages_left;
    }
  });
  state.disk_full =
      !driver_->takes_log() || FreeBytesAboveReserve(*store_, options_.data_dir) == 0U;
  state.disk_bytes = store_->ApproximateBytes();
  state.space = space_.space();
  state.persist_queue_bytes = driver_->queued_bytes();
  state.level = level_->level();
  state.work_queue = work_->queued();
  metrics_.Show(state);
}

}  // namespace hexad::storage_node
