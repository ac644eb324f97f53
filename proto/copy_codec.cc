#include "proto/copy_codec.h"

#include "absl/strings/str_cat.h"
#include "quorum/sets/membership.h"

namespace hexad::proto {
namespace {

quorum::CopyReport CopyFromWire(const v1::CopyReport& wire) {
  quorum::CopyReport copy;
  copy.timeline = TimelineId(wire.timeline());
  copy.parent = TimelineId(wire.parent());
  copy.name = wire.name();
  copy.pg_count = wire.pg_count();
  for (const uint64_t pg : wire.own_pgs()) copy.own_pgs.emplace_back(pg);
  copy.begun = {wire.begun_number(), wire.begun_claimant()};
  copy.log_end = Lsn(wire.log_end());
  copy.committed = Lsn(wire.committed());
  copy.damage = static_cast<quorum::CopyDamage>(wire.damage());
  copy.dropped = wire.dropped();
  copy.incomplete = wire.incomplete();
  copy.hears_writer = wire.hears_writer();
  copy.keeps_up = wire.keeps_up();
  copy.active = wire.active();
  copy.unreleased = wire.unreleased();
  if (wire.has_retention()) {
    const auto& retention = wire.retention();
    copy.retention = quorum::RetentionReport{
        Lsn(retention.vdl()),         Lsn(retention.retained_from()), retention.window_ms(),
        retention.writer_connected(), retention.epoch_opened(),       retention.needs_commit()};
  }
  return copy;
}

}  // namespace

void ToWire(const std::vector<quorum::CopyReport>& copies, WireCopies* out) {
  for (const quorum::CopyReport& copy : copies) {
    v1::CopyReport& wire = *out->Add();
    wire.set_timeline(copy.timeline.value());
    wire.set_parent(copy.parent.value());
    wire.set_name(copy.name);
    wire.set_pg_count(copy.pg_count);
    for (const PgId pg : copy.own_pgs) wire.add_own_pgs(pg.value());
    wire.set_begun_number(copy.begun.number);
    wire.set_begun_claimant(copy.begun.claimant);
    wire.set_log_end(copy.log_end.value());
    wire.set_committed(copy.committed.value());
    wire.set_damage(static_cast<uint32_t>(copy.damage));
    wire.set_dropped(copy.dropped);
    wire.set_incomplete(copy.incomplete);
    wire.set_hears_writer(copy.hears_writer);
    wire.set_keeps_up(copy.keeps_up);
    wire.set_active(copy.active);
    wire.set_unreleased(copy.unreleased);
    if (copy.retention.has_value()) {
      auto& retention = *wire.mutable_retention();
      retention.set_vdl(copy.retention->vdl.value());
      retention.set_retained_from(copy.retention->retained_from.value());
      retention.set_window_ms(copy.retention->window_ms);
      retention.set_writer_connected(copy.retention->writer_connected);
      retention.set_epoch_opened(copy.retention->epoch_opened);
      retention.set_needs_commit(copy.retention->needs_commit);
    }
  }
}

absl::StatusOr<std::vector<quorum::CopyReport>> FromWire(const WireCopies& wire) {
  std::vector<quorum::CopyReport> copies;
  for (const v1::CopyReport& copy : wire) {
    const bool in_order = copies.empty() || copies.back().timeline.value() < copy.timeline();
    if (!in_order || !quorum::Retention{copy.retention().window_ms()}.Check().ok() ||
        copy.damage() > static_cast<uint32_t>(quorum::CopyDamage::kPermanent) ||
        static_cast<uint32_t>(copy.own_pgs_size()) > copy.pg_count()) {
      return absl::InvalidArgumentError(
          absl::StrCat("the report of timeline ", absl::Hex(copy.timeline()), " is malformed"));
    }
    copies.push_back(CopyFromWire(copy));
  }
  return copies;
}

}  // namespace hexad::proto
