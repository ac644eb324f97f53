#include "bench/workload/read_workload.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "bench/workload/workload_record.h"
#include "process/status_macros.h"
#include "quorum/base/prng.h"

namespace hexad::workload {
namespace {

constexpr uint32_t kShortRecordBytes = 100;

absl::Status PutRecord(WorkloadRecord record, compute::Mtr& mtr) {
  std::string bytes;
  EncodeRecord(record, bytes);
  return mtr.Write(record.page, record.offset, bytes);
}

absl::Status CommitDurably(compute::Volume& volume, compute::Mtr mtr) {
  ASSIGN_OR_RETURN(const Lsn commit, volume.Commit(std::move(mtr)));
  return volume.WaitDurable(commit, Duration::Seconds(10));
}

Duration ElapsedSince(std::chrono::steady_clock::time_point start) {
  return Duration::Nanos(
      std::chrono::nanoseconds(std::chrono::steady_clock::now() - start).count());
}

}  // namespace

struct ReadWorkload::Totals {
  std::atomic<uint64_t> started = 0;
  std::atomic<bool> is_over = false;
  absl::Mutex mutex;
  ReadResult result ABSL_GUARDED_BY(mutex);
};

absl::Status ReadWorkload::Load(compute::Volume& volume,
                                const std::function<bool(uint32_t)>& progress) {
  constexpr uint32_t kPagesPerMtr = 1024;
  const auto pages = static_cast<uint32_t>(sequences_.size());
  for (uint32_t first = 0; first < pages; first += kPagesPerMtr) {
    if (!progress(first)) return absl::CancelledError("interrupted");
    compute::Mtr mtr = volume.BeginMtr();
    for (uint32_t at = first; at < std::min(first + kPagesPerMtr, pages); ++at) {
      const PageNo page(at);
      mtr.Clear(page);
      RETURN_IF_ERROR(PutRecord({.page = page, .length = kShortRecordBytes}, mtr));
      RETURN_IF_ERROR(PutRecord({page, at, kShortRecordBytes, volume.page_size() / 2}, mtr));
    }
    RETURN_IF_ERROR(CommitDurably(volume, std::move(mtr)));
  }
  return absl::OkStatus();
}

absl::StatusOr<ReadResult> ReadWorkload::Run(compute::Volume& volume, const ReadOptions& options) {
  constexpr std::chrono::milliseconds kProgressInterval{250};
  const auto start = std::chrono::steady_clock::now();
  Totals tally;
  const auto totals = [&] {
    const absl::MutexLock lock(&tally.mutex);
    tally.result.elapsed = ElapsedSince(start);
    return tally.result;
  };
  std::vector<std::future<absl::Status>> clients;
  clients.reserve(options.clients);
  for (uint32_t client = 0; client < options.clients; ++client) {
    clients.push_back(std::async(std::launch::async, [&, client] {
      absl::Status ended = RunClient(volume, options, client, tally);
      tally.is_over = true;
      return ended;
    }));
  }
  while (clients.front().wait_for(kProgressInterval) != std::future_status::ready) {
    if (ElapsedSince(start) >= options.duration || !options.progress(totals())) break;
  }
  tally.is_over = true;
  for (auto& client : clients) RETURN_IF_ERROR(client.get());
  ReadResult result = totals();
  options.progress(result);
  return result;
}

// Each page has one client that may write it, so its sequence rises in commit order.
absl::Status ReadWorkload::RunClient(compute::Volume& volume, const ReadOptions& options,
                                     uint32_t client, Totals& tally) {
  Prng prng(client + 1);
  const uint64_t pages = sequences_.size();
  for (uint64_t n = tally.started++; n < options.reads && !tally.is_over; n = tally.started++) {
    const bool writes = prng.Below(100) < options.write_percent;
    uint64_t at = options.is_sequential ? n % pages : prng.Below(pages);
    if (writes) at = at / options.clients % (pages / options.clients) * options.clients + client;
    const PageNo page(static_cast<uint32_t>(at));
    const auto start = std::chrono::steady_clock::now();
    RETURN_IF_ERROR(Read(volume, page));
    const Duration read = ElapsedSince(start);
    if (writes) RETURN_IF_ERROR(Write(volume, page));
    const absl::MutexLock lock(&tally.mutex);
    tally.result.read_us.Add(read.micros());
    if (writes) tally.result.commit_us.Add((ElapsedSince(start) - read).micros());
  }
  return absl::OkStatus();
}

absl::Status ReadWorkload::Read(compute::Volume& volume, PageNo page) const {
  const uint32_t durable = sequences_[page.value()];
  ASSIGN_OR_RETURN(const compute::PageSnapshot read, volume.ReadNewest(page));
  const auto record = DecodeRecordAt(page, read.page, 0);
  if (!record.has_value() || !DecodeRecordAt(page, read.page, kShortRecordBytes).has_value()) {
    return absl::DataLossError(absl::StrCat("page ", page.value(), " is not as it was written"));
  }
  if (record->sequence >= durable) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("page ", page.value(), " has write ", record->sequence,
                                          ", but write ", durable, " was durable"));
}

absl::Status ReadWorkload::Write(compute::Volume& volume, PageNo page) {
  const uint32_t sequence = sequences_[page.value()] + 1;
  compute::Mtr mtr = volume.BeginMtr();
  RETURN_IF_ERROR(
      PutRecord({.page = page, .sequence = sequence, .length = kShortRecordBytes}, mtr));
  RETURN_IF_ERROR(CommitDurably(volume, std::move(mtr)));
  sequences_[page.value()] = sequence;
  return absl::OkStatus();
}

}  // namespace hexad::workload
