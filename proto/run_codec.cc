#include "proto/run_codec.h"

#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/parts_codec.h"
#include "quorum/base/check.h"

namespace hexad::proto {

bool FitInOneRun(const quorum::ReadPage& a, const quorum::ReadPage& b) {
  const auto shared = [](const quorum::ReadPage& read) {
    const auto& [to, page, read_point, complete_to, sealed, any_form, digest, written_in] = read;
    return std::tie(to, read_point, complete_to, sealed, any_form, digest, written_in);
  };
  return shared(a) == shared(b);
}

void ToWire(std::span<const ReadAnswer> answers, v1::ReadRunAnswer* out) {
  size_t bytes = 0;
  for (const ReadAnswer& answer : answers) {
    if (const auto* read = std::get_if<quorum::PageRead>(&answer)) bytes += read->page.size();
  }
  out->mutable_pages()->reserve(bytes);
  for (uint32_t i = 0; i < answers.size(); ++i) {
    const auto* read = std::get_if<quorum::PageRead>(&answers[i]);
    if (read == nullptr) {
      ToWire(std::get<quorum::Refused>(answers[i]), &(*out->mutable_refused())[i]);
      continue;
    }
    INVARIANT(out->sizes().empty() ||
              (out->scl() == read->scl.value() && out->pages_seen() == read->pages_seen));
    out->set_scl(read->scl.value());
    out->set_pages_seen(read->pages_seen);
    out->add_page_lsns(read->page_lsn.value());
    out->add_forms(static_cast<v1::PageRead::Form>(read->form));
    out->add_sizes(static_cast<uint32_t>(read->page.size()));
    out->mutable_pages()->append(read->page.view());
  }
}

absl::StatusOr<std::vector<quorum::ReadPage>> FromWire(const v1::ReadRunRequest& wire) {
  if (wire.pages_size() > kMaxRunPages) {
    return absl::InvalidArgumentError(
        absl::StrCat(wire.pages_size(), " pages in one run; at most ", kMaxRunPages));
  }
  std::vector<quorum::ReadPage> reads(wire.pages_size(), FromWire(wire.read()));
  for (int i = 0; i < wire.pages_size(); ++i) reads[i].page = PageNo(wire.pages(i));
  return reads;
}

absl::StatusOr<std::vector<ReadAnswer>> FromWire(v1::ReadRunAnswer&& wire) {
  const auto malformed = [] { return absl::InvalidArgumentError("a malformed answer to a run"); };
  const int served = wire.page_lsns_size();
  const size_t count = served + wire.refused().size();
  if (count > kMaxRunPages || wire.forms_size() != served || wire.sizes_size() != served) {
    return malformed();
  }
  const BytesRef pages = BytesRef::Own(std::move(*wire.mutable_pages()));
  std::vector<ReadAnswer> answers;
  answers.reserve(count);
  size_t offset = 0;
  for (int next = 0; answers.size() < count;) {
    const auto refusal = wire.refused().find(static_cast<uint32_t>(answers.size()));
    if (refusal != wire.refused().end()) {
      auto refused = FromWire(refusal->second);
      if (!refused.ok()) return refused.status();
      answers.emplace_back(*std::move(refused));
      continue;
    }
    if (next == served || wire.sizes(next) > pages.size() - offset) return malformed();
    const auto form = FormFromWire(wire.forms(next), wire.sizes(next));
    if (!form.ok()) return form.status();
    answers.emplace_back(quorum::PageRead{Lsn(wire.page_lsns(next)), Lsn(wire.scl()),
                                          pages.Part(offset, wire.sizes(next)), wire.pages_seen(),
                                          *form});
    offset += wire.sizes(next++);
  }
  if (offset != pages.size()) return malformed();
  return answers;
}

}  // namespace hexad::proto
