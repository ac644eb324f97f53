#include "proto/fill_codec.h"

#include <string>
#include <utility>
#include <variant>

#include "proto/parts_codec.h"
#include "proto/scrub_codec.h"

namespace hexad::proto {
namespace {

struct QuestionEncoder {
  v1::FillAsk* out;

  void operator()(const quorum::AskSurvey& in) const {
    v1::FillAsk::Survey* wire = out->mutable_survey();
    wire->set_paged(true);
    wire->set_after(in.after.value());
  }
  void operator()(const quorum::AskVersions& in) const {
    v1::FillAsk::Versions* wire = out->mutable_versions();
    wire->set_coalesced(in.coalesced.value());
    wire->set_floor(in.floor.value());
    wire->set_dropped(in.dropped);
    ToWire(in.forks, wire->mutable_forks());
    wire->set_generation(in.generation);
    wire->set_first_page(in.first_page.value());
    wire->set_page_count(in.page_count);
    wire->set_up_to(in.up_to.value());
    wire->set_with_holes(in.with_holes);
  }
  void operator()(const quorum::AskDigests& in) const {
    v1::FillAsk::Digests* wire = out->mutable_digests();
    wire->set_at(in.at.value());
    ToWire(in.forks, wire->mutable_forks());
    wire->set_only_forks(in.only_forks);
    wire->set_floor(in.floor.value());
    wire->set_first_page(in.first_page.value());
    wire->set_page_count(in.page_count);
  }
  void operator()(const quorum::AskLog& in) const {
    v1::FillAsk::Log* wire = out->mutable_log();
    ToWire(in.history, wire->mutable_history());
    wire->set_after(in.after.value());
    wire->set_up_to(in.up_to.value());
    wire->set_coalesced(in.coalesced.value());
  }
  void operator()(const quorum::AskUnread& /*in*/) const { out->mutable_unread(); }
};

void UnreadToWire(TimelineId timeline, const quorum::PageSet& pages, v1::UnreadPages* out) {
  out->set_timeline(timeline.value());
  uint32_t end = 0;
  for (const quorum::PageSet::Range range : pages.ranges()) {
    out->add_runs(range.first - std::exchange(end, range.end));
    out->add_runs(range.end - range.first);
  }
}

absl::StatusOr<quorum::PageSet> UnreadFromWire(const v1::UnreadPages& wire) {
  if (wire.runs_size() % 2 != 0) return absl::InvalidArgumentError("a page range without its end");
  quorum::PageSet pages;
  uint64_t end = 0;
  for (int i = 0; i < wire.runs_size(); i += 2) {
    const uint64_t first = end + wire.runs(i);
    end = first + wire.runs(i + 1);
    if (end > quorum::PageSet::kEnd) return absl::InvalidArgumentError("a page number too high");
    pages.Append({static_cast<uint32_t>(first), static_cast<uint32_t>(end)});
  }
  return pages;
}

void SurveyToWire(const quorum::TimelineSurvey& told, v1::TimelineSurvey* out) {
  out->set_timeline(told.timeline.value());
  ToWire(told.promised, out->mutable_promised());
  ToWire(told.begun, out->mutable_begun());
  if (told.manifest.has_value()) ToWire(*told.manifest, out->mutable_manifest());
  out->set_mark(told.mark);
  out->set_scl(told.scl.value());
  out->set_whole_to(told.whole_to.value());
  out->set_vdl_heard(told.vdl_heard.value());
  out->set_newest(told.newest.value());
  out->set_dropped(told.dropped);
  out->set_damaged(told.damaged);
}

absl::StatusOr<quorum::TimelineSurvey> SurveyFromWire(const v1::TimelineSurvey& wire) {
  auto begun = FromWire(wire.begun());
  if (!begun.ok()) return begun.status();
  quorum::TimelineSurvey told{.timeline = TimelineId(wire.timeline()),
                              .promised = FromWire(wire.promised()),
                              .begun = *std::move(begun),
                              .manifest = std::nullopt,
                              .mark = wire.mark(),
                              .scl = Lsn(wire.scl()),
                              .whole_to = Lsn(wire.whole_to()),
                              .vdl_heard = Lsn(wire.vdl_heard()),
                              .newest = Lsn(wire.newest()),
                              .dropped = wire.dropped(),
                              .damaged = wire.damaged()};
  if (!wire.has_manifest()) return told;
  auto manifest = FromWire(wire.manifest());
  if (!manifest.ok()) return manifest.status();
  told.manifest = *std::move(manifest);
  return told;
}

absl::Status TakeLists(v1::FillPart& wire, quorum::FillPart& part) {
  for (const v1::TimelineSurvey& timeline : wire.timelines()) {
    auto told = SurveyFromWire(timeline);
    if (!told.ok()) return told.status();
    part.timelines.push_back(*std::move(told));
  }
  if (wire.pages_size() != wire.versions_size()) {
    return absl::InvalidArgumentError("versions without their pages");
  }
  for (int i = 0; i < wire.versions_size(); ++i) {
    part.versions.push_back({PageNo(wire.pages(i)), TakeVersion(*wire.mutable_versions(i))});
  }
  for (const v1::PageDigest& digest : wire.digests()) {
    const auto decoded = FromWire(digest);
    if (!decoded.ok()) return decoded.status();
    part.digests.push_back(*decoded);
  }
  for (const v1::UnreadPages& unread : wire.unread()) {
    auto pages = UnreadFromWire(unread);
    if (!pages.ok()) return pages.status();
    part.unread[TimelineId(unread.timeline())] = *std::move(pages);
  }
  for (std::string& boxcar : *wire.mutable_boxcars()) {
    if (auto status = CheckBoxcarSize(boxcar.size()); !status.ok()) return status;
    part.boxcars.push_back(BytesRef::Own(std::move(boxcar)));
  }
  return absl::OkStatus();
}

}  // namespace

void ToWire(const quorum::FillAsk& ask, v1::FillAsk* out) {
  ToWire(ask.to, out->mutable_to());
  ToWire(ask.membership, out->mutable_membership());
  out->set_salvage(ask.salvage);
  std::visit(QuestionEncoder{out}, ask.what);
}

void ToWire(const quorum::FillAnswer& answer, v1::FillPart* out) {
  ToWire(std::visit([](const auto& in) { return in.from; }, answer), out->mutable_from());
  if (const auto* refused = std::get_if<quorum::Refused>(&answer)) {
    ToWire(*refused, out->mutable_refused());
    return;
  }
  const auto& part = std::get<quorum::FillPart>(answer);
  out->set_disk(part.disk.value());
  for (const quorum::TimelineSurvey& told : part.timelines)
    SurveyToWire(told, out->add_timelines());
  for (const quorum::FilledVersion& filled : part.versions) {
    out->add_pages(filled.page.value());
    ToWire(filled.version, out->add_versions());
  }
  out->set_floor(part.floor.value());
  for (const quorum::PageDigest& digest : part.digests) ToWire(digest, out->add_digests());
  for (const BytesRef& boxcar : part.boxcars) out->add_boxcars(std::string(boxcar.view()));
  out->set_more(part.more);
  out->set_generation(part.generation);
  for (const auto& [id, pages] : part.unread) UnreadToWire(id, pages, out->add_unread());
}

absl::StatusOr<quorum::FillAsk> FromWire(const v1::FillAsk& wire) {
  auto membership = FromWire(wire.membership());
  if (!membership.ok()) return membership.status();
  quorum::FillAsk ask{FromWire(wire.to()), *std::move(membership), quorum::AskSurvey{}};
  ask.salvage = wire.salvage();
  if (wire.has_versions()) {
    const v1::FillAsk::Versions& in = wire.versions();
    ask.what = quorum::AskVersions{Lsn(in.coalesced()),     Lsn(in.floor()), in.dropped(),
                                   PageNo(in.first_page()), in.page_count(), Lsn(in.up_to()),
                                   FromWire(in.forks()),    in.generation(), in.with_holes()};
  } else if (wire.has_digests()) {
    const v1::FillAsk::Digests& in = wire.digests();
    ask.what = quorum::AskDigests{Lsn(in.at()),    Lsn(in.floor()),      PageNo(in.first_page()),
                                  in.page_count(), FromWire(in.forks()), in.only_forks()};
  } else if (wire.has_log()) {
    const v1::FillAsk::Log& in = wire.log();
    auto history = PathOrNoneFromWire(in.history());
    if (!history.ok()) return history.status();
    ask.what =
        quorum::AskLog{*std::move(history), Lsn(in.after()), Lsn(in.up_to()), Lsn(in.coalesced())};
  } else if (wire.has_unread()) {
    ask.what = quorum::AskUnread{};
  } else if (wire.has_survey()) {
    ask.what = quorum::AskSurvey{TimelineId(wire.survey().after())};
  } else {
    return absl::InvalidArgumentError("a question of a kind that this version does not know");
  }
  return ask;
}

absl::StatusOr<quorum::FillAnswer> FromWire(v1::FillPart&& wire) {
  if (wire.has_refused()) {
    auto refused = FromWire(wire.refused());
    if (!refused.ok()) return refused.status();
    refused->from = FromWire(wire.from());
    return *std::move(refused);
  }
  quorum::FillPart part;
  part.from = FromWire(wire.from());
  part.disk = Incarnation(wire.disk());
  part.floor = Lsn(wire.floor());
  part.more = wire.more();
  part.generation = wire.generation();
  if (auto status = TakeLists(wire, part); !status.ok()) return status;
  return part;
}

}  // namespace hexad::proto
