#include "files/core/page_owners.h"

#include <sys/stat.h>

#include <utility>

#include "files/core/extents.h"
#include "files/core/key.h"
#include "files/core/operation.h"

namespace hexad::compute::files {
namespace {

using ReadPage = absl::FunctionRef<std::optional<std::string>(PageNo)>;

constexpr size_t kScanCacheBytes = size_t{4} << 20;

uint64_t BigEndianAt(std::string_view key, size_t offset, size_t bytes) {
  uint64_t number = 0;
  for (const char c : key.substr(offset, bytes)) number = number << 8 | static_cast<uint8_t>(c);
  return number;
}

class OwnerScan {
 public:
  OwnerScan(const Superblock& superblock, uint32_t page_size, ReadPage read)
      : superblock_(superblock), store_(page_size, kScanCacheBytes), read_(read) {}

  PageOwners Run(const std::set<PageNo>& pages) && {
    ForEachKey(KeyKind::kExtent, [&](Operation& operation, Ino ino, std::string_view rest) {
      if (rest.size() == sizeof(uint32_t) + sizeof(uint64_t))
        AddExtent(operation, ino, rest, pages);
    });
    ForEachKey(KeyKind::kName, [&](Operation& operation, Ino directory, std::string_view rest) {
      const uint64_t cookie = BigEndianAt(rest, 0, sizeof(uint64_t));
      for (const Entry& entry : operation.names.List(directory, cookie - 1, 1)) {
        if (entry.type != S_IFDIR && !pages_of_.contains(entry.ino)) continue;
        names_.try_emplace(entry.ino, directory, entry.name);
      }
    });
    for (const auto& [ino, owned] : pages_of_) {
      for (const PageNo page : owned) owners_.files[page].path = PathOf(ino);
    }
    return std::move(owners_);
  }

 private:
  using Visit = absl::FunctionRef<void(Operation&, Ino, std::string_view rest_of_key)>;

  // A visit that lacks a page is repeated.
  void ForEachKey(KeyKind kind, Visit visit) {
    for (std::string from;;) {
      Operation operation(store_, superblock_, UINT64_MAX, times_, 0);
      const auto item = operation.tree.FindFrom(from);
      const std::string key(item.has_value() ? item->key : "");
      const Ino ino(BigEndianAt(key, 0, sizeof(uint64_t)));
      const Key prefix(ino, kind);
      if (key.starts_with(prefix.view())) {
        visit(operation, ino, std::string_view(key).substr(prefix.view().size()));
      }
      if (operation.transaction.error() == kWantsPages) {
        if (!FetchWanted()) return;
        continue;
      }
      if (key.empty()) return;
      from = key + '\0';
      store_.Trim();
    }
  }

  bool FetchWanted() {
    for (const WantedPage& wanted : store_.TakeWanted()) {
      std::string image = read_(wanted.page).value_or("");
      if (image.empty()) owners_.unreadable_node = wanted.page;
      store_.Give(wanted, std::move(image));
    }
    return store_.Find(store_.last_wanted()) != nullptr;
  }

  void AddExtent(Operation& operation, Ino ino, std::string_view key,
                 const std::set<PageNo>& pages) {
    const auto body = static_cast<uint32_t>(BigEndianAt(key, 0, sizeof(uint32_t)));
    const uint64_t at = BigEndianAt(key, sizeof(uint32_t), sizeof(uint64_t));
    const std::optional<Extent> extent = Extents(operation.tree, ino, body).FindFrom(at);
    if (!extent.has_value()) return;
    const auto end = pages.lower_bound(PageNo(extent->first + extent->count));
    for (auto page = pages.lower_bound(PageNo(extent->first)); page != end; ++page) {
      owners_.files[*page].offset =
          (extent->at + page->value() - extent->first) * store_.page_size();
      pages_of_[ino].insert(*page);
    }
  }

  std::string PathOf(Ino ino) const {
    std::string path;
    for (size_t depth = 0; ino != kRoot; ++depth) {
      const auto name = names_.find(ino);
      if (name == names_.end() || depth == names_.size()) return "";
      path.insert(0, "/" + name->second.second);
      ino = name->second.first;
    }
    return path;
  }

  const Superblock superblock_;
  const KeptTimes times_;
  PageStore store_;
  const ReadPage read_;
  PageOwners owners_;
  std::map<Ino, std::set<PageNo>> pages_of_;
  std::map<Ino, std::pair<Ino, std::string>> names_;  // of those, and of all directories
};

}  // namespace

std::optional<PageOwners> FindPageOwners(const std::set<PageNo>& pages, ReadPage read) {
  const std::optional<std::string> first = read(PageNo(0));
  Superblock superblock;
  if (!first.has_value() || !ReadSuperblock(*first, superblock).empty()) return std::nullopt;
  return OwnerScan(superblock, static_cast<uint32_t>(first->size()), read).Run(pages);
}

}  // namespace hexad::compute::files
