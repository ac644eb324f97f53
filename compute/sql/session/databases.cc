#include "compute/sql/session/databases.h"

#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/pages/last_commit.h"

namespace hexad::compute::sql {
namespace {

absl::StatusOr<Lsn> PositionIn(const std::string& text) {
  uint64_t lsn = 0;
  if (absl::SimpleAtoi(text, &lsn)) return Lsn(lsn);
  return absl::InvalidArgumentError(
      absl::StrCat("\"@", text, "\" is no position: what follows the @ is an LSN"));
}

// No session has it, and it knows nothing that a new one would not find.
bool IsOfNoUse(const std::shared_ptr<Database>& database) {
  const Volume& volume = database->volume();
  return database.use_count() == 1 &&
         (database->has_volume_alone() || volume.newest() == volume.vdl());
}

}  // namespace

// The end of a volume takes a while: it comes when the caller lets go of these, without the lock.
std::vector<std::shared_ptr<Database>> Databases::TakeUnused() {
  std::vector<std::shared_ptr<Database>> unused;
  const absl::MutexLock lock(&mutex_);
  for (auto at = by_name_.begin(); at != by_name_.end();) {
    const auto here = at++;
    if (IsOfNoUse(here->second)) unused.push_back(by_name_.extract(here).mapped());
  }
  return unused;
}

void Databases::Tidy() {
  TakeUnused();
  std::vector<std::shared_ptr<Database>> used;
  {
    const absl::MutexLock lock(&mutex_);
    for (const auto& [name, database] : by_name_) used.push_back(database);
  }
  // A database forgets the pages that it kept until they were durable when a transaction begins.
  for (const auto& database : used) {
    const Volume& volume = database->volume();
    if (volume.newest() == volume.vdl())
      database->Begin(SnapshotAt::kDurable).status().IgnoreError();
  }
}

absl::StatusOr<std::shared_ptr<Database>> Databases::Find(const std::string& name) {
  TakeUnused();  // first: one of their volumes may have to make room for this one
  const size_t at = name.find('@');
  auto volume = find_(name.substr(0, at));
  if (!volume.ok()) return volume.status();
  if (at != std::string::npos) {
    const auto position = PositionIn(name.substr(at + 1));
    if (!position.ok()) return position.status();
    const auto commit = position->IsNone() ? position : LastCommitUpTo(**volume, *position);
    if (!commit.ok()) return commit.status();
    return Database::AsOf(*std::move(volume), *commit, hooks_);
  }
  std::shared_ptr<Database> before;  // of the volume as it was open earlier; ends after the lock
  const absl::MutexLock lock(&mutex_);
  std::shared_ptr<Database>& known = by_name_[name];
  if (known == nullptr || &known->volume() != volume->get()) {
    before = std::exchange(known, std::make_shared<Database>(*std::move(volume), hooks_));
  }
  return known;
}

}  // namespace hexad::compute::sql
