#include "control/recovery/disks.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "launcher/ask_all.h"
#include "launcher/machine/explain.h"
#include "proto/channel.h"
#include "proto/fill_codec.h"
#include "proto/node_codec.h"
#include "proto/repair_codec.h"
#include "proto/status.h"
#include "storage-node/log/segment_state.h"

namespace hexad::launcher::recovery {
namespace {

// A node that misses this deadline is given up for good: it is generous.
constexpr Millis kCallTimeout{10'000};
constexpr uint32_t kRegistersPerPage = 1000;

template <class Stub, class Request, class Answer>
absl::StatusOr<Answer> CallNode(const NodeId& node, Stub& stub,
                                grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                                             Answer*),
                                const Request& request) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kCallTimeout);
  Answer answer;
  const absl::Status status = proto::FromGrpc((stub.*method)(&context, request, &answer));
  if (status.ok()) return answer;
  return absl::Status(status.code(), absl::StrCat(node.value(), ": ", status.message()));
}

// With the segment's own membership, so that the question changes nothing there.
quorum::FillAsk AskOf(const quorum::Membership& membership, TimelineId timeline,
                      decltype(quorum::FillAsk::what) what) {
  return {
      {timeline, membership.pg, EpochId::Root(), membership.epoch}, membership, std::move(what)};
}

quorum::FillAsk AskOf(const Copy& copy, decltype(quorum::FillAsk::what) what) {
  return AskOf(*copy.membership, copy.held->timeline, std::move(what));
}

}  // namespace

Disks::Disks(const ClusterDir& dir) : dir_(dir) {
  for (const NodeRecord& node : dir.record().nodes) {
    const auto channel = proto::Connect(node.address);
    stubs_[NodeId(node.id)] = {v1::NodeService::NewStub(channel),
                               v1::SegmentService::NewStub(channel)};
  }
}

absl::StatusOr<std::map<NodeId, quorum::DiskReport>> Disks::Reports() {
  const std::vector<NodeRecord>& nodes = dir_.record().nodes;
  std::vector<bool> running;
  running.reserve(nodes.size());
  for (const NodeRecord& node : nodes)
    running.push_back(dir_.StateOf(node.id) == ProcessState::kUp);
  v1::DescribeRequest request;
  request.set_with_pgs(true);
  const auto described = AskAll<v1::DescribeRequest, v1::NodeDescription>(
      nodes.size(), running, request, kCallTimeout,
      [&](size_t i, auto* context, const auto* ask, auto* answer, auto done) {
        context->set_wait_for_ready(true);
        stubs_.at(NodeId(nodes[i].id)).node->async()->Describe(context, ask, answer, done);
      });
  std::map<NodeId, quorum::DiskReport> reports;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!described[i].ok()) continue;
    auto report = proto::FromWire(*described[i]);
    if (!report.ok()) return report.status();
    if (!report->can_repair) {
      return Failed(absl::StatusCode::kFailedPrecondition,
                    {nodes[i].id + " runs an older program", "it knows no changes of membership",
                     Command({"restart", nodes[i].id})});
    }
    reports[NodeId(nodes[i].id)] = *std::move(report);
  }
  return reports;
}

absl::StatusOr<Survey> Disks::TakeSurvey(const std::vector<ClusterId>& clusters) {
  auto reports = Reports();
  if (!reports.ok()) return reports.status();
  Survey survey;
  survey.read_records = [this](const Copy& copy, const quorum::PgPath& history, Lsn from) {
    return ReadRecords(copy, history, from);
  };
  for (const NodeRecord& record : dir_.record().nodes) {
    SurveyedNode& node = survey.nodes.emplace_back(
        SurveyedNode{NodeId(record.id), AzId(record.az), record.added == 0});
    const auto report = reports->find(node.node);
    if (report == reports->end()) continue;
    const ClusterId cluster = report->second.cluster;
    if (cluster != ClusterId() && std::ranges::count(clusters, cluster) == 0) continue;
    node.report = std::move(report->second);
    if (absl::Status read = ReadRegisters(node); !read.ok()) return read;
    for (const quorum::SegmentReport& segment : node.report->segments) {
      const quorum::Membership& membership = segment.membership;
      const auto member = membership.IndexOf(node.node, node.report->incarnation);
      if (segment.fill.has_value() || !member.has_value() || !membership.Counts(*member)) continue;
      auto part = Ask(node.node, AskOf(membership, TimelineId(), quorum::AskSurvey{}));
      if (!part.ok()) return part.status();
      node.timelines[membership.pg] = std::move(part->timelines);
    }
  }
  return survey;
}

absl::Status Disks::ReadRegisters(SurveyedNode& node) {
  if (node.report->cluster == ClusterId() || !node.report->votes) return absl::OkStatus();
  v1::ReadRegistersRequest request;
  request.set_cluster(node.report->cluster.value());
  request.set_most(kRegistersPerPage);
  for (;;) {
    const auto page = CallNode(node.node, *stubs_.at(node.node).node,
                               &v1::NodeService::Stub::ReadRegisters, request);
    if (!page.ok()) return page.status();
    for (const auto& entry : page->entries()) {
      auto state = proto::FromWire(entry.state());
      if (!state.ok()) return state.status();
      node.registers[entry.key()] = *std::move(state);
      request.set_after(entry.key());
    }
    if (!page->more() || page->entries().empty()) return absl::OkStatus();
  }
}

absl::StatusOr<quorum::FillPart> Disks::Ask(const NodeId& node, const quorum::FillAsk& ask) {
  v1::FillAsk wire;
  proto::ToWire(ask, &wire);
  quorum::FillPart part;
  absl::Status asked = WaitUntil(
      {node.value() + " to be less busy", kCallTimeout, Command({"logs", node.value()})},
      [&]() -> absl::StatusOr<bool> {
        auto got = CallNode(node, *stubs_.at(node).segments, &v1::SegmentService::Stub::Fill, wire);
        if (!got.ok()) return got.status();
        auto answer = proto::FromWire(*std::move(got));
        if (!answer.ok()) return answer.status();
        if (const auto* refused = std::get_if<quorum::Refused>(&*answer)) {
          if (refused->reason == quorum::RefusalReason::kOverloaded) return false;
          return absl::AbortedError(absl::StrCat(node.value(), ": ", refused->message));
        }
        part = std::get<quorum::FillPart>(*std::move(answer));
        return true;
      });
  if (!asked.ok()) return asked;
  return part;
}

absl::StatusOr<std::string> Disks::MarkOf(const Copy& copy) {
  const auto part = Ask(copy.node, AskOf(copy, quorum::AskSurvey{}));
  if (!part.ok()) return part.status();
  const auto held =
      std::ranges::find(part->timelines, copy.held->timeline, &quorum::TimelineSurvey::timeline);
  if (held != part->timelines.end()) return held->mark;
  return absl::AbortedError(copy.node.value() + ": a volume was dropped meanwhile");
}

// A coalescing moves records from the log to the index. Both are read again if one came between.
absl::StatusOr<Disks::Records> Disks::ReadRecords(const Copy& copy, const quorum::PgPath& history,
                                                  Lsn from) {
  const Lsn scl = history.SclFrom(copy.held->begun, copy.held->scl);
  for (std::string stored = copy.held->mark;;) {
    const auto mark = storage_node::DecodeCoalesced(stored);
    if (!mark.ok()) return mark.status();
    Records records;
    absl::Status read = ReadIndex(
        copy, {mark->up_to, mark->gc_floor, false, storage_node::kChainPage, 1, mark->up_to}, from,
        records);
    std::erase_if(records, [&](const storage_node::ChainRecord& record) {
      return !history.path.Visible(copy.held->timeline, record.lsn);
    });
    if (read.ok() && scl > mark->up_to) {
      read = ReadLog(copy, {history, mark->up_to, scl, mark->up_to}, records);
    }
    auto now = MarkOf(copy);
    if (!now.ok()) return now.status();
    if (std::exchange(stored, *now) != *now) continue;
    if (!read.ok()) return read;
    std::erase_if(records, [&](const auto& record) { return record.lsn > scl; });
    return records;
  }
}

absl::Status Disks::ReadIndex(const Copy& copy, quorum::AskVersions ask, Lsn from,
                              Records& records) {
  const quorum::Path& path = copy.held->begun.path;
  for (bool more = !ask.coalesced.IsNone(); more;) {
    const auto part = Ask(copy.node, AskOf(copy, ask));
    if (!part.ok()) return part.status();
    more = part->more && !part->versions.empty();
    for (const auto& [page, version] : part->versions) {
      const auto entry = storage_node::DecodeChainEntry(version.lsn, version.bytes.view());
      if (!entry.ok()) return entry.status();
      for (const storage_node::ChainRecord& record : *entry) {
        records.push_back(record);
        if (record.is_cpl && record.lsn <= from && path.CanForkAt(record.lsn)) more = false;
      }
      ask.up_to = Lsn(version.lsn.value() - 1);
    }
  }
  return absl::OkStatus();
}

absl::Status Disks::ReadLog(const Copy& copy, quorum::AskLog ask, Records& records) {
  for (bool more = true; more;) {
    const auto part = Ask(copy.node, AskOf(copy, ask));
    if (!part.ok()) return part.status();
    more = part->more && !part->boxcars.empty();
    for (const BytesRef& bytes : part->boxcars) {
      const auto boxcar = quorum::DecodeBoxcar(bytes);
      if (!boxcar.ok()) return boxcar.status();
      quorum::RecordCursor cursor(*boxcar);
      for (quorum::RecordView record; cursor.Next(record);) {
        if (!ask.history.path.Visible(copy.held->timeline, record.lsn)) continue;
        records.push_back({record.lsn, record.is_cpl(), record.commit_time});
      }
      ask.after = boxcar->header.last_lsn;
    }
  }
  return absl::OkStatus();
}

absl::Status Disks::Form(const NodeId& node, const v1::FormRequest& request) {
  return CallNode(node, *stubs_.at(node).node, &v1::NodeService::Stub::Form, request).status();
}

absl::Status Disks::Accept(const NodeId& node, const v1::AcceptRegisterRequest& request) {
  return CallNode(node, *stubs_.at(node).node, &v1::NodeService::Stub::AcceptRegister, request)
      .status();
}

absl::Status Disks::Drop(const NodeId& node, const v1::DropSegmentsRequest& request) {
  return CallNode(node, *stubs_.at(node).node, &v1::NodeService::Stub::DropSegments, request)
      .status();
}

absl::Status Disks::Order(const NodeId& node, const quorum::Reform& order) {
  v1::ReformRequest request;
  proto::ToWire(order, &request);
  return CallNode(node, *stubs_.at(node).node, &v1::NodeService::Stub::Reform, request).status();
}

absl::Status Disks::Order(const NodeId& node, const quorum::RaiseFloor& order) {
  v1::RaiseFloorRequest request;
  proto::ToWire(order, &request);
  return CallNode(node, *stubs_.at(node).node, &v1::NodeService::Stub::RaiseFloor, request)
      .status();
}

absl::Status Disks::Order(const NodeId& node, const quorum::InstallMembership& order) {
  v1::InstallMembershipRequest request;
  proto::ToWire(order, &request);
  return CallNode(node, *stubs_.at(node).node, &v1::NodeService::Stub::InstallMembership, request)
      .status();
}

}  // namespace hexad::launcher::recovery
