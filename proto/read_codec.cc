#include "proto/read_codec.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/parts_codec.h"

namespace hexad::proto {

void ToWire(const quorum::ReadPage& read, v1::ReadPageRequest* out) {
  ToWire(read.to, out->mutable_to());
  out->set_page(read.page.value());
  out->set_read_point(read.read_point.value());
  out->set_complete_to(read.complete_to.value());
  out->set_sealed(read.sealed);
  out->set_takes_any_form(read.takes_any_form);
  out->set_digest_only(read.digest_only);
  if (read.written_in.has_value()) ToWire(*read.written_in, out->mutable_written_in());
}

void ToWire(const ReadAnswer& answer, v1::ReadPageAnswer* out) {
  if (const auto* refused = std::get_if<quorum::Refused>(&answer)) {
    ToWire(*refused, out->mutable_refused());
    return;
  }
  const auto& read = std::get<quorum::PageRead>(answer);
  v1::PageRead* wire = out->mutable_page();
  wire->set_page_lsn(read.page_lsn.value());
  wire->set_scl(read.scl.value());
  wire->set_page(read.page.view().data(), read.page.size());
  wire->set_pages_seen(read.pages_seen);
  wire->set_form(static_cast<v1::PageRead::Form>(read.form));
}

void ToWire(const quorum::GossipAsk& ask, v1::GossipAsk* out) {
  ToWire(ask.to, out->mutable_to());
  out->set_asker(ask.asker.value());
  out->set_scl(ask.scl.value());
  if (ask.branch) ToWire(*ask.branch, out->mutable_branch());
  out->set_history(ask.history);
  if (ask.membership) ToWire(*ask.membership, out->mutable_membership());
}

void ToWire(const GossipAnswer& answer, v1::GossipFill* out) {
  ToWire(std::visit([](const auto& in) { return in.from; }, answer), out->mutable_from());
  if (const auto* refused = std::get_if<quorum::Refused>(&answer)) {
    ToWire(*refused, out->mutable_refused());
    return;
  }
  const auto& fill = std::get<quorum::GossipFill>(answer);
  ToWire(fill.begun, out->mutable_begun());
  out->set_scl(fill.scl.value());
  out->set_vdl_heard(fill.vdl_heard.value());
  for (const BytesRef& boxcar : fill.boxcars) out->add_boxcars(std::string(boxcar.view()));
  out->set_more(fill.more);
  out->set_in_use(fill.in_use);
  if (fill.branch) ToWire(*fill.branch, out->mutable_branch());
}

quorum::ReadPage FromWire(const v1::ReadPageRequest& wire) {
  quorum::ReadPage read{FromWire(wire.to()),     PageNo(wire.page()), Lsn(wire.read_point()),
                        Lsn(wire.complete_to()), wire.sealed(),       wire.takes_any_form(),
                        wire.digest_only()};
  if (wire.has_written_in()) read.written_in = FromWire(wire.written_in());
  return read;
}

absl::StatusOr<quorum::GossipAsk> FromWire(const v1::GossipAsk& wire) {
  if (auto status = CheckName("gossip's asker", wire.asker()); !status.ok()) return status;
  quorum::GossipAsk ask{FromWire(wire.to()), NodeId(wire.asker()), Lsn(wire.scl())};
  if (wire.has_branch()) ask.branch = FromWire(wire.branch());
  ask.history = wire.history();
  if (!wire.has_membership()) return ask;
  auto membership = FromWire(wire.membership());
  if (!membership.ok()) return membership.status();
  ask.membership = *std::move(membership);
  return ask;
}

absl::StatusOr<quorum::PageForm> FormFromWire(v1::PageRead::Form form, size_t page_bytes) {
  if (!v1::PageRead::Form_IsValid(form)) {
    return absl::InvalidArgumentError(absl::StrCat("a page in the unknown form ", form));
  }
  if (form == v1::PageRead::WHOLE && !quorum::IsValidPageSize(page_bytes)) {
    return absl::InvalidArgumentError(absl::StrCat("a page of ", page_bytes, " bytes"));
  }
  return static_cast<quorum::PageForm>(form);
}

absl::StatusOr<ReadAnswer> FromWire(v1::ReadPageAnswer&& wire) {
  if (wire.has_refused()) {
    auto refused = FromWire(wire.refused());
    if (!refused.ok()) return refused.status();
    return *std::move(refused);
  }
  if (!wire.has_page()) return absl::InvalidArgumentError("an answer without a page or a refusal");
  v1::PageRead& read = *wire.mutable_page();
  const auto form = FormFromWire(read.form(), read.page().size());
  if (!form.ok()) return form.status();
  return quorum::PageRead{Lsn(read.page_lsn()), Lsn(read.scl()),
                          BytesRef::Own(std::move(*read.mutable_page())), read.pages_seen(), *form};
}

absl::StatusOr<GossipAnswer> FromWire(v1::GossipFill&& wire) {
  const quorum::Envelope from = FromWire(wire.from());
  if (wire.has_refused()) {
    auto refused = FromWire(wire.refused());
    if (!refused.ok()) return refused.status();
    refused->from = from;
    return *std::move(refused);
  }
  auto begun = PathOrNoneFromWire(wire.begun());
  if (!begun.ok()) return begun.status();
  quorum::GossipFill fill{from, *std::move(begun), Lsn(wire.scl()), Lsn(wire.vdl_heard()),
                          {},   wire.more(),       wire.in_use()};
  if (wire.has_branch()) fill.branch = FromWire(wire.branch());
  for (std::string& boxcar : *wire.mutable_boxcars()) {
    if (auto status = CheckBoxcarSize(boxcar.size()); !status.ok()) return status;
    fill.boxcars.push_back(BytesRef::Own(std::move(boxcar)));
  }
  return fill;
}

void ToWire(const quorum::GossipSummary& summary, v1::GossipSummary* out) {
  for (const uint64_t bucket : summary.buckets) out->add_buckets(bucket);
}

absl::StatusOr<NodeId> FromWire(const v1::SummaryRequest& wire) {
  if (auto status = CheckName("a summary's asker", wire.asker()); !status.ok()) return status;
  return NodeId(wire.asker());
}

absl::StatusOr<quorum::GossipSummary> FromWire(const v1::GossipSummary& wire) {
  quorum::GossipSummary summary;
  summary.buckets.assign(wire.buckets().begin(), wire.buckets().end());
  if (summary.buckets.size() == quorum::kSummaryBuckets) return summary;
  return absl::InvalidArgumentError(absl::StrCat("a summary of ", wire.buckets_size(), " buckets"));
}

}  // namespace hexad::proto
