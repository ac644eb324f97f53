#include "control/recovery/disks.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "storage-node/log/foreign_version.h"
#include "storage-node/log/segment_state.h"

namespace hexad::control {
namespace {

using Records = std::vector<storage_node::ChainRecord>;

constexpr uint32_t kSurveyedRegistersPerPage = 1000;
constexpr Duration kRetryPause = Duration::Millis(20);

// With the segment's own membership, so that the question changes nothing there.
quorum::FillAsk AskOf(const quorum::Membership& membership, TimelineId timeline,
                      decltype(quorum::FillAsk::what) what) {
  return {{timeline, membership.pg, EpochId::Root(), membership.epoch},
          membership,
          std::move(what),
          /*salvage=*/true};
}

quorum::FillAsk AskOf(const Copy& copy, decltype(quorum::FillAsk::what) what) {
  return AskOf(*copy.membership, copy.held->timeline, std::move(what));
}

absl::StatusOr<quorum::FillPart> AskSegment(compute::NodeCalls& calls, const NodeId& node,
                                            const quorum::FillAsk& ask) {
  const Instant deadline = calls.port().Now() + kNodeTimeout;
  for (;;) {
    auto answer = AwaitCall<quorum::FillAnswer>(
        calls, node, [&](auto done) { calls.Fill(node, ask, kNodeTimeout, std::move(done)); });
    if (!answer.ok()) return answer.status();
    const auto* refused = std::get_if<quorum::Refused>(&*answer);
    if (refused == nullptr) return std::get<quorum::FillPart>(*std::move(answer));
    if (refused->reason == quorum::RefusalReason::kOverloaded && PauseBeforeRetry(calls, deadline))
      continue;
    const std::string why = absl::StrCat(node.value(), ": ", refused->message);
    return refused->reason == quorum::RefusalReason::kDamaged ? absl::DataLossError(why)
                                                              : absl::AbortedError(why);
  }
}

absl::Status SurveyRegisters(compute::NodeCalls& calls, SurveyedNode& node) {
  compute::RegistersAsk ask{"", "", kSurveyedRegistersPerPage, /*salvage=*/true};
  for (;;) {
    auto page = AwaitCall<compute::RegisterPage>(calls, node.node, [&](auto done) {
      calls.ReadRegisters(node.node, ask, kNodeTimeout, std::move(done));
    });
    // An order of a killed run or of a repairer has changed its cluster id or vote since its report.
    if (absl::IsFailedPrecondition(page.status()))
      return absl::AbortedError(page.status().message());
    if (page.ok() && page->floors.forgotten != node.report->floors.forgotten)
      return absl::AbortedError(node.node.value() + " has just compacted its registers");
    if (!page.ok() || page->entries.empty()) return page.status();
    ask.after = page->entries.rbegin()->first;
    node.registers.merge(page->entries);
    if (!page->more) return absl::OkStatus();
  }
}

absl::Status SurveyTimelines(compute::NodeCalls& calls, const quorum::Membership& membership,
                             SurveyedNode& node) {
  std::vector<quorum::TimelineSurvey>& all = node.timelines[membership.pg];
  for (;;) {
    const quorum::AskSurvey ask{all.empty() ? TimelineId() : all.back().timeline};
    auto part = AskSegment(calls, node.node, AskOf(membership, TimelineId(), ask));
    if (!part.ok() || part->timelines.empty()) return part.status();
    std::ranges::move(part->timelines, std::back_inserter(all));
    if (!part->more) return absl::OkStatus();
  }
}

// The copy's CoalescedMark as it is now.
absl::StatusOr<std::string> MarkOf(compute::NodeCalls& calls, const Copy& copy) {
  const auto part =
      AskSegment(calls, copy.node,
                 AskOf(copy, quorum::AskSurvey{TimelineId(copy.held->timeline.value() - 1)}));
  if (!part.ok()) return part.status();
  const auto held =
      std::ranges::find(part->timelines, copy.held->timeline, &quorum::TimelineSurvey::timeline);
  if (held != part->timelines.end()) return held->mark;
  return absl::AbortedError(copy.node.value() + ": a volume was dropped meanwhile");
}

// A node sends only what it has checked. DATA_LOSS would make the plan give up an intact copy.
absl::Status CorruptedInTransit(const Copy& copy, const absl::Status& check) {
  return absl::UnavailableError(absl::StrCat(copy.node.value(), ": ", check.message()));
}

absl::Status ReadIndex(compute::NodeCalls& calls, const Copy& copy, quorum::AskVersions ask,
                       Lsn from, Records& records) {
  const quorum::Path& path = copy.held->begun.path;
  for (bool more = !ask.coalesced.IsNone(); more;) {
    const auto part = AskSegment(calls, copy.node, AskOf(copy, ask));
    if (!part.ok()) return part.status();
    more = part->more && !part->versions.empty();
    for (const auto& [page, version] : part->versions) {
      if (auto status = storage_node::CheckTransfer(version, page); !status.ok()) {
        return CorruptedInTransit(copy, status);
      }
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

absl::Status ReadLog(compute::NodeCalls& calls, const Copy& copy, quorum::AskLog ask,
                     Records& records) {
  for (bool more = true; more;) {
    const auto part = AskSegment(calls, copy.node, AskOf(copy, ask));
    if (!part.ok()) return part.status();
    more = part->more && !part->boxcars.empty();
    for (const BytesRef& bytes : part->boxcars) {
      const auto boxcar = quorum::DecodeBoxcar(bytes);
      if (!boxcar.ok()) return CorruptedInTransit(copy, boxcar.status());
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

}  // namespace

bool PauseBeforeRetry(compute::NodeCalls& calls, Instant deadline) {
  calls.port().NewEvent()->WaitUntil(calls.port().Now() + kRetryPause);
  return !calls.stopped() && calls.port().Now() < deadline;
}

DiskReports ReadReports(compute::NodeCalls& calls, std::vector<NodeId> nodes) {
  const Instant deadline = calls.port().Now() + kNodeTimeout;
  DiskReports reports;
  while (!nodes.empty()) {
    const auto gather = std::make_shared<compute::Gather<quorum::DiskReport>>(
        nodes.size(), calls.port().NewEvent(), [](const auto&) { return false; });
    for (size_t i = 0; i < nodes.size(); ++i) {
      calls.Report(nodes[i], kNodeTimeout,
                   [gather, i](auto report) { gather->Add(i, std::move(report)); });
    }
    auto answers = gather->WaitUntil(deadline);
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (answers[i].has_value() && answers[i]->ok()) reports[nodes[i]] = **std::move(answers[i]);
    }
    std::erase_if(nodes, [&](const NodeId& node) { return reports.contains(node); });
    if (!nodes.empty() && !PauseBeforeRetry(calls, deadline)) break;
  }
  std::erase_if(reports, [](const auto& report) { return report.first != report.second.node; });
  return reports;
}

absl::Status SurveyDisk(compute::NodeCalls& calls, SurveyedNode& node) {
  if (node.report->cluster != ClusterId() && node.report->votes) {
    if (absl::Status read = SurveyRegisters(calls, node); !read.ok()) return read;
  }
  for (const quorum::SegmentReport& segment : node.report->segments) {
    const quorum::Membership& membership = segment.membership;
    const auto member = membership.IndexOf(node.node, node.report->incarnation);
    if (segment.fill.has_value() || !member.has_value() || !membership.Counts(*member)) continue;
    if (absl::Status read = SurveyTimelines(calls, membership, node); !read.ok()) return read;
  }
  return absl::OkStatus();
}

// A coalescing moves records from the log to the index. Both are read again if one came between.
absl::StatusOr<Records> FetchRecords(compute::NodeCalls& calls, const Copy& copy,
                                     const quorum::PgPath& history, Lsn from) {
  const Lsn scl = history.SclFrom(copy.held->begun, copy.held->scl);
  for (std::string stored = copy.held->mark;;) {
    const auto mark = storage_node::DecodeCoalesced(stored);
    if (!mark.ok()) return mark.status();
    Records records;
    absl::Status read = ReadIndex(
        calls, copy, {mark->up_to, mark->gc_floor, false, storage_node::kChainPage, 1, mark->up_to},
        from, records);
    std::erase_if(records, [&](const storage_node::ChainRecord& record) {
      return !history.path.Visible(copy.held->timeline, record.lsn);
    });
    if (read.ok() && scl > mark->up_to) {
      read = ReadLog(calls, copy, {history, mark->up_to, scl, mark->up_to}, records);
    }
    auto now = MarkOf(calls, copy);
    if (!now.ok()) return now.status();
    if (std::exchange(stored, *now) != *now) continue;
    if (!read.ok()) return read;
    std::erase_if(records, [&](const auto& record) { return record.lsn > scl; });
    return records;
  }
}

}  // namespace hexad::control
