#include "storage-node/store/rocksdb_postponed_compactions.h"

namespace hexad::storage_node {

bool PostponedCompactions::Holds(const std::string& family) const {
  const absl::MutexLock lock(&mutex_);
  return needed_bytes_.contains(family);
}

bool PostponedCompactions::Release(uint64_t free_bytes) {
  const absl::MutexLock lock(&mutex_);
  const auto fits = [free_bytes](const auto& needed) { return needed.second <= free_bytes; };
  return std::erase_if(needed_bytes_, fits) > 0;
}

void PostponedCompactions::OnCompactionCompleted(rocksdb::DB* /*db*/,
                                                 const rocksdb::CompactionJobInfo& job) {
  if (!job.status.IsNoSpace()) return;
  const absl::MutexLock lock(&mutex_);
  needed_bytes_[job.cf_name] = job.stats.total_input_bytes;  // it writes no more than it reads
}

}  // namespace hexad::storage_node
