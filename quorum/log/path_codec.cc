#include "quorum/log/path_codec.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "quorum/base/bytes.h"

namespace hexad::quorum {
namespace {

enum Flag : uint8_t { kBacktracked = 1, kOtherTimeline = 2, kEmpty = 4 };

// A long history has tens of thousands of small fields, so they are appended in blocks.
class FieldWriter {
 public:
  explicit FieldWriter(std::string& out) : out_(out) {}

  template <class T>
  void Int(T value) {
    if (used_ + sizeof value > block_.size()) Flush();
    StoreLe(&block_[used_], value);
    used_ += sizeof value;
  }
  void Varint(uint64_t value) {
    for (; value >= 0x80; value >>= 7) Int(static_cast<uint8_t>(value | 0x80));
    Int(static_cast<uint8_t>(value));
  }
  void Flush() { out_.append(block_.data(), std::exchange(used_, 0)); }

 private:
  std::string& out_;
  std::array<char, 512> block_{};
  size_t used_ = 0;
};

void Put(FieldWriter& out, EpochId epoch) {
  out.Varint(epoch.number);
  out.Int(epoch.claimant);
}

EpochId GetEpoch(ByteReader& in) {
  EpochId epoch;
  epoch.number = static_cast<uint32_t>(in.Varint());
  epoch.claimant = in.Int<uint64_t>();
  return epoch;
}

// Writes the steps after the first `shared`.
void PutSteps(FieldWriter& out, const Path& path, size_t shared) {
  out.Varint(path.size() - shared);
  std::vector<const ClosedStep*> closed;
  const Path::Closed::Item* item = path.closed().last();
  for (; item != nullptr && item->size > shared; item = item->before.get()) {
    closed.push_back(&item->value);
  }
  TimelineId timeline = item == nullptr ? TimelineId() : item->value.step.timeline;
  Lsn end = item == nullptr ? Lsn::None() : item->value.step.last_lsn;
  const auto put = [&](const PathStep& step, uint8_t flags) {
    if (step.backtracked) flags |= kBacktracked;
    if (step.timeline != timeline) flags |= kOtherTimeline;
    out.Int(flags);
    if (step.timeline != timeline) out.Int(step.timeline.value());
    Put(out, step.epoch);
    out.Varint(step.first_lsn.value() - end.value());
    timeline = step.timeline;
  };
  for (auto next = closed.rbegin(); next != closed.rend(); ++next) {
    const PathStep& step = (*next)->step;
    put(step, step.is_empty() ? kEmpty : 0);
    if (!step.is_empty()) out.Varint(step.last_lsn.value() - step.first_lsn.value());
    out.Varint(step.last_lsn.value() - (*next)->tail.value());
    end = step.last_lsn;
  }
  put(path.newest(), 0);
}

struct ToldSteps {
  std::vector<PathStep> steps;
  std::vector<Lsn> tails;
};

// What does not fit, wraps around, and fails the path's own checks.
ToldSteps GetSteps(ByteReader& in, TimelineId timeline, Lsn end) {
  ToldSteps told;
  const uint64_t count = in.Varint();
  for (uint64_t i = 0; i < count && in.ok(); ++i) {
    const auto flags = in.Int<uint8_t>();
    if ((flags & kOtherTimeline) != 0) timeline = TimelineId(in.Int<uint64_t>());
    PathStep step{timeline, GetEpoch(in), Lsn(end.value() + in.Varint()), Lsn::Max(),
                  (flags & kBacktracked) != 0};
    if (i + 1 < count) {
      step.last_lsn = (flags & kEmpty) != 0 ? end : Lsn(step.first_lsn.value() + in.Varint());
      end = step.last_lsn;
      told.tails.push_back(Lsn(end.value() - in.Varint()));
    }
    told.steps.push_back(step);
  }
  return told;
}

// How many of the first steps two paths have in common, as they are.
size_t Common(const Path& path, const std::vector<PathStep>& steps, const std::vector<Lsn>& tails) {
  size_t common = 0;
  for (const size_t most = std::min(path.closed().size(), tails.size()); common < most; ++common) {
    if (!(path.closed()[common] == ClosedStep{steps[common], tails[common]})) break;
  }
  return common;
}

}  // namespace

ToldPaths::Shared ToldPaths::Add(const Path& path) {
  const size_t number = count_++;
  if (number == 0) first_.resize(path.closed().size());
  for (const auto* item = path.closed().last(); item != nullptr; item = item->before.get()) {
    if (number == 0) {
      first_[item->size - 1] = item;
      continue;
    }
    if (item->size <= first_.size() && first_[item->size - 1] == item) return {0, item->size};
    const auto [told, is_new] = by_.try_emplace(item, number);
    if (!is_new) return {told->second, item->size};
  }
  return {};
}

absl::StatusOr<Path> PathReader::Read(size_t parent, size_t shared,
                                      const std::vector<PathStep>& steps,
                                      const std::vector<Lsn>& tails) {
  if (shared > 0 && parent >= read_.size()) {
    return absl::InvalidArgumentError("a path continues one that was not told");
  }
  absl::StatusOr<Path> path = absl::InvalidArgumentError("history without a single epoch");
  if (shared > 0) {
    path = read_[parent].Continue(shared, steps, tails);
  } else if (!read_.empty() && tails.size() + 1 == steps.size()) {
    const size_t of_head = Common(read_.front(), steps, tails);
    const size_t of_last = Common(read_.back(), steps, tails);
    const auto common = static_cast<ptrdiff_t>(std::max(of_head, of_last));
    path = (of_head > of_last ? read_.front() : read_.back())
               .Continue(std::max(of_head, of_last), {steps.begin() + common, steps.end()},
                         {tails.begin() + common, tails.end()});
  } else if (!steps.empty()) {
    path = Path().Continue(0, steps, tails);
  }
  if (path.ok()) read_.push_back(*path);
  return path;
}

void AppendHistory(std::string& bytes, const PgPath& history) {
  FieldWriter out(bytes);
  ToldPaths told;
  told.Add(history.path);
  PutSteps(out, history.path, 0);
  out.Varint(history.branches.size());
  for (const Branch& branch : history.branches) {
    const ToldPaths::Shared shared = told.Add(branch.path);
    out.Varint(shared.parent);
    out.Varint(shared.steps);
    PutSteps(out, branch.path, shared.steps);
    out.Varint(branch.end.at.value());
    out.Varint(branch.end.at.value() - branch.end.tail.value());
    Put(out, branch.left_by);
  }
  out.Flush();
}

absl::StatusOr<PgPath> ReadHistory(std::string_view bytes) {
  ByteReader in(bytes);
  PathReader paths;
  const auto read_path = [&](size_t parent, size_t shared) -> absl::StatusOr<Path> {
    PathStep last;  // of those that it shares
    if (parent < paths.read().size() && shared > 0 && shared < paths.read()[parent].size()) {
      last = paths.read()[parent].At(shared - 1);
    }
    const ToldSteps told = GetSteps(in, last.timeline, last.last_lsn);
    if (!in.ok()) return absl::InvalidArgumentError("history: cut short");
    return paths.Read(parent, shared, told.steps, told.tails);
  };
  const auto head = read_path(0, 0);
  if (!head.ok()) return head.status();
  std::vector<Branch> branches;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const uint64_t parent = in.Varint();
    const uint64_t shared = in.Varint();
    auto path = read_path(parent, shared);
    if (!path.ok()) return path.status();
    const Lsn end(in.Varint());
    const Lsn tail(end.value() - in.Varint());
    branches.push_back({*std::move(path), {end, tail}, GetEpoch(in)});
  }
  if (!in.AtEnd()) return absl::InvalidArgumentError("history: wrong length");
  PgPath history{*head, std::move(branches)};
  if (absl::Status status = history.Check(); !status.ok()) return status;
  return history;
}

}  // namespace hexad::quorum
