// Numbered operations of one thread on the files of a folder, until one fails: writes that are filled
// with the operation's number, renames over other files, truncates, syncs. Files stay open. Afterwards
// one single number must explain every byte: the files are as they were after that many operations,
// and no sync that was answered is missing.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

namespace hexad::cluster_test {

class NumberedWrites {
 public:
  // Each makes the kernel send a write() in parts (files/mount/write_parts.h).
  enum class Style : uint8_t {
    kBlocks,   // of 12,000 bytes, which begin and end within pages
    kAppends,  // short and long ones to one file, each where the last one ended
    kPages,    // of 8 and 16 KiB, from shared memory that is neither aligned nor mapped yet
  };

  // The folder is made, and is empty.
  NumberedWrites(std::string folder, Style style, uint64_t seed);
  ~NumberedWrites();
  NumberedWrites(const NumberedWrites&) = delete;
  NumberedWrites& operator=(const NumberedWrites&) = delete;

  // Until an operation fails.
  void Run();
  size_t done() const { return operations_.size(); }
  size_t synced() const { return synced_; }  // may be asked while it runs

  // After how many operations the files were as they are now; nothing: never since the last sync.
  std::optional<size_t> Explain() const;

 private:
  enum class Kind : uint8_t { kMake, kWrite, kRename, kTruncate };
  struct Operation {
    Kind kind;
    size_t file;
    size_t at = 0;  // a byte; of a rename: the other file
    size_t size = 0;
  };
  using Files = std::map<size_t, std::string>;

  std::string PathOf(size_t file) const;
  Operation Next();
  bool Do(const Operation& operation);
  bool Write(const Operation& operation);
  static void Apply(const Operation& operation, uint64_t number, Files& files);

  const std::string folder_;
  const Style style_;
  std::mt19937_64 random_;
  char* const shared_;
  std::map<size_t, int> open_;  // each file that there is, and its descriptor
  size_t appended_ = 0;
  std::vector<Operation> operations_;
  std::atomic<size_t> synced_ = 0;
};

}  // namespace hexad::cluster_test
