// Writes the pattern (store_pattern.h) into a store and prints one line per write that returned, so
// that a test can kill it, or cut its power, and then check what it had been promised:
//
//   store_writer DIRECTORY SEED FIRST BYTES MEMORY_BYTES [synced|flushed|lying|bulk|bulk-lying|last=N]
//
// synced: every write is. lying: no fsync does anything (the negative control of power cuts).
// flushed: a flush follows every write, so that the MANIFEST is often being written.
// bulk: MakeBulkWrite. bulk-lying: the same, and fsyncs of value files do nothing.
// Larger values go to value files, which are cleaned after every few writes.
// last=N: write N is the last, then it waits to be ended.
//
// Lines: "open", then "synced N" or "ordered N", or "failed MESSAGE" and the end. It never ends by
// itself otherwise: the test ends it.
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

#include "storage-node/store/rocksdb_segment_store.h"
#include "tests/contract/fault_file_system.h"
#include "tests/contract/store_pattern.h"
#include "tests/contract/tested_store.h"

using namespace hexad::storage_node;

int main(int argc, char** argv) {
  if (argc < 6) return 2;
  StoreOptions options;
  options.memory_bytes = std::strtoull(argv[5], nullptr, 10);
  options.reserve_bytes = 0;
  options.direct_log = HasDirectLog();
  const std::string variant = argc > 6 ? argv[6] : "";
  if (variant != "flushed") options.manifest_growth_bytes = 1000;  // crashes also hit rollovers
  if (variant.ends_with("lying")) {
    const auto files = std::make_shared<FaultFileSystem>();
    files->Arm(Fault::kSyncLies, variant == "lying" ? "" : ".val");
    options.file_system = files;
  }
  auto store = ValueStore::Open(argv[1], options, SmallValueFiles());
  if (!store.ok()) {
    std::printf("failed %s\n", store.status().ToString().c_str());
    return 1;
  }
  std::printf("open\n");
  std::fflush(stdout);
  const uint64_t seed = std::strtoull(argv[2], nullptr, 10);
  const size_t bytes = std::strtoull(argv[4], nullptr, 10);
  for (uint64_t n = std::strtoull(argv[3], nullptr, 10);; ++n) {
    PatternWrite write =
        variant.starts_with("bulk") ? MakeBulkWrite(seed, n) : MakeWrite(seed, n, bytes);
    if (variant == "synced") write.durability = Durability::kSynced;
    const auto& boxcar = std::get<PutBoxcar>(write.batch.ops.front());
    absl::Status status;
    if (n % 8 == 0) status = (*store)->Reclaim(boxcar.pg, boxcar.timeline, n % 16 == 0).status();
    if (n % 32 == 15) {  // a write comes between this scan and its Reclaim
      status = (*store)->ScanForReclaim(boxcar.pg, boxcar.timeline, /*urgent=*/true,
                                        [](auto, auto) { return true; });
    }
    if (status.ok()) status = (*store)->Write({&write.batch}, write.durability);
    if (status.ok() && variant == "flushed") status = (*store)->index().Flush();
    if (!status.ok()) {
      std::printf("failed %s\n", status.ToString().c_str());
      std::fflush(stdout);
      return 1;
    }
    std::printf("%s %llu\n", write.durability == Durability::kSynced ? "synced" : "ordered",
                static_cast<unsigned long long>(n));
    std::fflush(stdout);
    if (variant == "last=" + std::to_string(n)) pause();
  }
}
