// What a segment keeps of one timeline: a volume and its clones share PGs and have meta values of
// their own there, which are not each other's business.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>
#include <variant>

#include "storage-node/log/meta_keys.h"
#include "storage-node/log/segment_state.h"
#include "storage-node/store/segment_store.h"
#include "tests/sim/event.h"

namespace hexad::sim {

// Nothing: no such key, or another timeline's.
inline std::optional<storage_node::MetaName> NameIn(TimelineId timeline, std::string_view key) {
  const auto name = storage_node::ParseMetaKey(key);
  if (!name.ok()) return std::nullopt;
  const bool of_pg = name->kind == storage_node::MetaKind::kConfig;
  if (!of_pg && name->timeline != timeline) return std::nullopt;
  return *name;
}

// Nothing: the key is not that of a segment's config.
inline std::optional<storage_node::SegmentConfig> ConfigIn(std::string_view key,
                                                           std::string_view value) {
  if (!key.starts_with("pg/") || !key.ends_with("/config")) return std::nullopt;
  auto config = storage_node::DecodeConfig(value);
  if (!config.ok()) return std::nullopt;
  return *std::move(config);
}

// Calls visit(node, key, value) for each meta value that the event shows to be durable.
template <class Visit>
void ForEachMeta(const Event& event, const Visit& visit) {
  if (const auto* persisted = std::get_if<BatchPersisted>(&event)) {
    for (const storage_node::StoreOp& op : persisted->batch->ops) {
      const auto* meta = std::get_if<storage_node::PutMeta>(&op);
      if (meta != nullptr) visit(persisted->node, meta->key, meta->value);
    }
  } else if (const auto* started = std::get_if<NodeStarted>(&event)) {
    if (started->disk == nullptr) return;
    (void)started->disk->ScanMeta("", [&](std::string_view key, std::string_view value) {
      visit(started->node, key, value);
    });
  }
}

// Likewise for a timeline's manifests. A write can survive a crash without having been reported.
template <class Visit>
void ForEachManifest(const Event& event, TimelineId timeline, const Visit& visit) {
  ForEachMeta(event, [&](NodeIndex disk, std::string_view key, std::string_view value) {
    const auto name = NameIn(timeline, key);
    if (!name.has_value() || name->kind != storage_node::MetaKind::kManifest) return;
    const auto manifest = storage_node::DecodeManifest(value);
    if (manifest.ok()) visit(disk, *manifest);
  });
}

// The highest R of any manifest that a disk has kept.
class HighestRetained {
 public:
  explicit HighestRetained(TimelineId timeline) : timeline_(timeline) {}

  void See(const Event& event) {
    ForEachManifest(event, timeline_, [this](NodeIndex, const quorum::Manifest& manifest) {
      from_ = std::max(from_, manifest.retained_from);
    });
  }
  Lsn from() const { return from_; }

 private:
  const TimelineId timeline_;
  Lsn from_;
};

}  // namespace hexad::sim
