// A series made by hand, of a volume whose page 1 holds the LSN of its last commit.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>

#include "quorum/whole_page.h"
#include "replication/backup/restore.h"
#include "replication/backup/upkeep.h"
#include "replication/backup/verify.h"
#include "tests/model/memory_object_store.h"
#include "tests/unit/replication/made_log.h"

namespace hexad::backup {

using follow::At;
using follow::JumpCause;
using follow::TimeOf;

class MapScratch : public ScratchPages {
 public:
  absl::Status Truncate(uint32_t, PageNo first) override {
    pages_.erase(pages_.lower_bound(first), pages_.end());
    return absl::OkStatus();
  }
  absl::Status Write(PageNo page, std::string_view bytes) override {
    pages_[page] = bytes;
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Read(PageNo page) override {
    return pages_.try_emplace(page, follow::kMadePageSize, '\0').first->second;
  }

 private:
  std::map<PageNo, std::string> pages_;
};

class MadeSeries {
 public:
  // These return the object's full name. LSNs have three digits, so each record replaces the last.
  std::string Jump(const LogPosition& to, JumpCause cause, int64_t now = 0) {
    const follow::Jump jump{to, cause};
    const LogName name = NameOf(jump, position, CommitTime(now));
    position = to;
    return Put(PathOf(name), EncodeLog(jump));
  }
  std::string Backtrack(uint64_t fork, uint64_t read_to, int64_t now) {
    return Jump({follow::kMadeTimeline, Lsn(fork), TimeOf(fork), Lsn(read_to)},
                JumpCause::kBacktrack, now);
  }
  std::string Log(uint64_t last) {
    const Commits commits = follow::MadeCommits(*position, last);
    position = commits.last;
    return Put(PathOf(NameOf(commits)), EncodeLog(commits));
  }
  // At the position, or at a commit before it. `holds`: the LSN in its page, if that is wrong.
  std::string Image(std::optional<uint64_t> lsn = std::nullopt,
                    std::optional<uint64_t> holds = std::nullopt) {
    const LogPosition at = lsn.has_value() ? At(*lsn) : *position;
    const ImageId id{at.read_to, ++nonce_};
    std::string page = std::to_string(holds.value_or(at.lsn.value())) + ".";
    page.resize(follow::kMadePageSize);
    const std::vector<compute::PageDigest> digests = {{}, {quorum::PageChecksum(page), at.lsn}};
    const Chunk chunk{{id, PageNo(0), ChunkVersions(digests)}, ChunkDigest(digests)};
    last_chunk = Put(PathOf(chunk.name), EncodeChunk({"", page}));
    const ImageIndex index{at, follow::kMadePageSize, 16, 1, 2, {}, "settings", {chunk}};
    return Put(PathOf(ImageName{id, at.lsn, at.time}), EncodeIndex(index));
  }
  // Begins at LSN 100, with an image.
  MadeSeries() {
    Jump(At(100), JumpCause::kStart);
    Image();
  }

  Catalog catalog() const { return reader.ReadCatalog().value(); }
  // 0: it cannot be restored.
  uint64_t StateAt(const Target& target) const {
    return FindState(reader, catalog(), target).value().value_or(Lsn()).value();
  }
  // The LSNs that a restore replays, after that of its image.
  std::vector<uint64_t> Replayed(uint64_t state) const {
    const Plan plan = catalog().PlanFor(Lsn(state)).value();
    std::vector<uint64_t> lsns = {plan.image.lsn.value()};
    const absl::Status status =
        reader.Replay(plan.log, reader.ReadIndex(plan.image).value().position, plan.state,
                      [&](const Commits& commits) {
                        for (const uint64_t lsn : follow::LsnsOf(commits)) lsns.push_back(lsn);
                        return absl::OkStatus();
                      });
    EXPECT_TRUE(status.ok()) << status;
    return lsns;
  }
  Verified Check(VerifyDepth depth = VerifyDepth::kAll) const {
    MapScratch scratch;
    return Verify(reader, depth, scratch, [](const Verified&) {}).value();
  }
  // Keeps the time of so many LSNs.
  ExpiryCounts ExpireAllBut(int64_t lsns) const {
    DeletionDelay none{Duration()};
    return Expire(reader, Duration::Micros(10 * lsns), none, Instant()).value();
  }
  bool Has(const std::string& name) const { return store.objects().contains(name); }

  MemoryObjectStore store;
  SeriesReader reader{store, {"v", "s1"}};
  std::optional<LogPosition> position;
  std::string last_chunk;

 private:
  std::string Put(const std::string& path, std::string bytes) {
    store.objects()[reader.FullName(path)] = std::move(bytes);
    return reader.FullName(path);
  }

  uint64_t nonce_ = 0;
};

}  // namespace hexad::backup
