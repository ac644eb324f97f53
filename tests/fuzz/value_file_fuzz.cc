// Any bytes as a pointer and as the file that it points into. A read returns exactly the bytes that
// the pointer's checksums describe, or DATA_LOSS. Input: pointer_size:u8 pointer file.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "storage-node/values/value_reader.h"

namespace hexad::storage_node {
namespace {

class MemoryFile : public rocksdb::FSRandomAccessFile {
 public:
  explicit MemoryFile(std::string_view bytes) : bytes_(bytes) {}
  rocksdb::IOStatus Read(uint64_t at, size_t size, const rocksdb::IOOptions&,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext*) const override {
    *result = {scratch, at < bytes_.size() ? bytes_.copy(scratch, size, at) : 0};
    return rocksdb::IOStatus::OK();
  }

 private:
  std::string_view bytes_;
};

// Every file has the same contents.
class MemoryFiles : public rocksdb::FileSystemWrapper {
 public:
  explicit MemoryFiles(std::string_view bytes)
      : FileSystemWrapper(rocksdb::FileSystem::Default()), bytes_(bytes) {}
  const char* Name() const override { return "hexad.MemoryFiles"; }
  rocksdb::IOStatus NewRandomAccessFile(const std::string&, const rocksdb::FileOptions&,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext*) override {
    *result = std::make_unique<MemoryFile>(bytes_);
    return rocksdb::IOStatus::OK();
  }

 private:
  std::string_view bytes_;
};

void Fuzz(std::string_view encoded, std::string_view file) {
  if (const auto id = ParseValueFileName(file))
    INVARIANT(ParseValueFileKey(ValueFileKey(*id)) == id);
  StoreFiles files(std::make_shared<MemoryFiles>(file));
  ValueReader reader(files, "store");
  const auto read = reader.Read({}, encoded);
  INVARIANT(read.ok() || absl::IsDataLoss(read.status()));
  const auto pointer = DecodePointer(encoded);
  INVARIANT(pointer || !read.ok());
  if (!pointer) return;
  INVARIANT(DecodePointer(EncodePointer(*pointer)) == pointer);

  // The fuzzer cannot guess checksums, so read again with the right ones.
  ValuePointer corrected = *pointer;
  std::string expected;
  for (ValueExtent& extent : corrected) {
    const std::string_view bytes = file.substr(std::min(extent.offset, file.size()), extent.length);
    extent.checksum = Checksum(bytes);
    expected += bytes;
  }
  const bool fits = expected.size() == ValueBytes(corrected);
  INVARIANT(read.ok() == (fits && corrected == *pointer));
  const auto again = reader.Read({}, EncodePointer(corrected));
  INVARIANT(fits ? again.ok() && again->view() == expected : absl::IsDataLoss(again.status()));
}

}  // namespace
}  // namespace hexad::storage_node

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  hexad::ByteReader input({reinterpret_cast<const char*>(data), size});
  const std::string_view pointer = input.Bytes(input.Int<uint8_t>());
  hexad::storage_node::Fuzz(pointer, input.Bytes(input.remaining()));
  return 0;
}
