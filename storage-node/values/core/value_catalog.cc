#include "storage-node/values/core/value_catalog.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::storage_node {

std::vector<ValueFileId> ValueCatalog::Load(const Sizes& indexed, Sizes on_disk) {
  INVARIANT(last_number_ == 0 && pins_.empty());
  for (const auto& [id, bytes] : indexed) on_disk.try_emplace(id, 0);
  std::vector<ValueFileId> orphans;
  std::vector<ValueFileId> incomplete;
  for (const auto& [id, bytes] : on_disk) {
    states_[id] = {.bytes = bytes, .sealed = true};
    bytes_ += bytes;
    last_number_ = std::max(last_number_, id.number);
    if (!indexed.contains(id)) {
      orphans.push_back(id);
    } else if (bytes < indexed.at(id)) {
      incomplete.push_back(id);
    }
  }
  Retire(orphans);
  return incomplete;
}

ValueFileId ValueCatalog::Add(const ValueOwner& owner) {
  const ValueFileId id{owner, ++last_number_};
  INVARIANT(!states_.contains(id) && !retired_.contains(id));
  states_[id] = {};
  return id;
}

void ValueCatalog::SetSize(const ValueFileId& id, uint64_t bytes) {
  const auto file = states_.find(id);
  INVARIANT(file != states_.end() && !file->second.sealed && bytes >= file->second.bytes);
  bytes_ += bytes - std::exchange(file->second.bytes, bytes);
}

void ValueCatalog::MarkDamaged(const ValueFileId& id) {
  INVARIANT(IsUsable(id));
  states_.at(id).damaged = true;
}

bool ValueCatalog::IsUsable(const ValueFileId& id) const {
  const auto file = states_.find(id);
  return file != states_.end() && !file->second.damaged;
}

ValueCatalog::States ValueCatalog::List(const ValueOwner& first, const ValueOwner& last) const {
  INVARIANT(first <= last);
  return {states_.lower_bound({first, 0}), states_.upper_bound({last, UINT64_MAX})};
}

ValueCatalog::States ValueCatalog::BeginCleaning(const ValueOwner& owner) {
  cleaning_ = owner;
  return List(owner, owner);
}

void ValueCatalog::NoteVersionWrite(const ValueOwner& first, const ValueOwner& last) {
  if (cleaning_ && first <= *cleaning_ && *cleaning_ <= last) cleaning_.reset();
}

bool ValueCatalog::Seal(const ValueFileId& id, uint64_t counted_bytes) {
  const auto file = states_.find(id);
  if (file == states_.end()) return false;
  INVARIANT(file->second.bytes >= counted_bytes);
  if (file->second.bytes > counted_bytes) return false;
  file->second.sealed = true;
  return true;
}

uint64_t ValueCatalog::Pin() { return *pins_.insert(generation_); }

bool ValueCatalog::Unpin(uint64_t pin) {
  const auto held = pins_.find(pin);
  INVARIANT(held != pins_.end());
  pins_.erase(held);
  return pin < generation_;
}

void ValueCatalog::Retire(const std::vector<ValueFileId>& ids) {
  for (const ValueFileId& id : ids) {
    const auto file = states_.extract(id);
    if (file.empty()) continue;  // one write dropped both its timeline and its segment
    INVARIANT(bytes_ >= file.mapped().bytes);
    bytes_ -= file.mapped().bytes;
    retired_.emplace(id, generation_);
  }
  ++generation_;
}

std::vector<ValueFileId> ValueCatalog::Unpinned() const {
  std::vector<ValueFileId> ids;
  for (const auto& [id, generation] : retired_) {
    if (pins_.empty() || generation < *pins_.begin()) ids.push_back(id);
  }
  return ids;
}

void ValueCatalog::Forget(const ValueFileId& id) {
  INVARIANT(!states_.contains(id));
  retired_.erase(id);
}

}  // namespace hexad::storage_node
