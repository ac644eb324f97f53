#include "files/mount/fuse_listings.h"

#include <sys/stat.h>

#include <string>
#include <utility>
#include <vector>

namespace hexad::compute::files {
namespace {

// In a folder's listing, before the places of its entries.
constexpr off_t kBehindDot = 1;
constexpr off_t kBehindDotDot = 2;
// The shortest record of an entry, which limits how many fit.
constexpr size_t kLeastEntry = 32;
constexpr size_t kLeastEntryPlus = 152;

struct Listed {
  Ino parent;
  std::vector<Entry> entries;
  std::vector<Attributes> attributes;  // of each, if they were asked for
};

// Fills one answer with as many entries as have room in it.
class Listing {
 public:
  Listing(fuse_req_t request, size_t size, bool plus)
      : request_(request), plus_(plus), bytes_(size, '\0') {}

  bool Add(const std::string& name, const fuse_entry_param& entry, off_t behind) {
    char* const at = bytes_.data() + used_;
    const size_t left = bytes_.size() - used_;
    const size_t needed =
        plus_ ? fuse_add_direntry_plus(request_, at, left, name.c_str(), &entry, behind)
              : fuse_add_direntry(request_, at, left, name.c_str(), &entry.attr, behind);
    if (needed > left) return false;
    used_ += needed;
    return true;
  }
  int Reply() const { return fuse_reply_buf(request_, bytes_.data(), used_); }

 private:
  fuse_req_t request_;
  bool plus_;
  std::string bytes_;
  size_t used_ = 0;
};

Answer<Listed> List(MountState& state, Ino folder, uint64_t after, size_t most, bool plus) {
  const Answer<Attributes> self = state.files.Describe(folder);
  if (!self.ok()) return {self.error};
  Answer<Listed> answer;
  answer.value.parent = self.value.parent;
  Answer<std::vector<Entry>> entries = state.files.List(folder, after, most);
  answer.error = entries.error;
  answer.value.entries = std::move(entries.value);
  if (!answer.ok() || !plus) return answer;
  for (const Entry& entry : answer.value.entries) {
    const Answer<Attributes> file = state.files.Describe(entry.ino);
    // All that is missing is asked for at once.
    if (!file.ok() && answer.error != kWantsPages) answer.error = file.error;
    answer.value.attributes.push_back(file.value);
  }
  // How many fit is known before they are told: the kernel forgets each that it was told of.
  if (answer.ok()) {
    for (const Entry& entry : answer.value.entries) state.lookups.Add(entry.ino, entry.name);
  }
  return answer;
}

void ReplyListed(fuse_req_t request, Ino folder, size_t size, off_t offset, bool plus,
                 const Answer<Listed>& listed) {
  if (!listed.ok()) return (void)fuse_reply_err(request, listed.error);
  MountedFiles& files = FilesOf(request);
  Listing listing(request, size, plus);
  fuse_entry_param self{};  // without a number that the kernel would count
  self.attr.st_ino = folder.value();
  self.attr.st_mode = S_IFDIR;
  bool has_room = true;
  if (offset < kBehindDot) has_room = listing.Add(".", self, kBehindDot);
  self.attr.st_ino = listed.value.parent.value();
  if (has_room && offset < kBehindDotDot) has_room = listing.Add("..", self, kBehindDotDot);
  const std::vector<Entry>& entries = listed.value.entries;
  size_t told = 0;
  for (; has_room && told < entries.size(); ++told) {
    const Entry& entry = entries[told];
    fuse_entry_param param{};
    if (plus) param = EntryOf(listed.value.attributes[told], files.page_size());
    param.attr.st_ino = entry.ino.value();
    param.attr.st_mode = entry.type;
    if (plus) param.attr.st_mode = listed.value.attributes[told].mode;
    if (!listing.Add(entry.name, param, static_cast<off_t>(entry.place))) break;
  }
  if (listing.Reply() != 0) told = 0;
  if (!plus) return;
  for (size_t i = told; i < entries.size(); ++i) ForgetLookups(files, entries[i].ino, 1);
}

void ReadFolder(fuse_req_t request, fuse_ino_t folder, size_t size, off_t offset, bool plus) {
  const uint64_t after = offset <= kBehindDotDot ? 0 : static_cast<uint64_t>(offset);
  const size_t most = size / (plus ? kLeastEntryPlus : kLeastEntry) + 1;
  Asked(request).Read(
      [folder = Ino(folder), after, most, plus](MountState& state) {
        return List(state, folder, after, most, plus);
      },
      [request, folder = Ino(folder), size, offset, plus](const Answer<Listed>& listed) {
        ReplyListed(request, folder, size, offset, plus, listed);
      });
}

void ReadNames(fuse_req_t request, fuse_ino_t folder, size_t size, off_t offset, fuse_file_info*) {
  ReadFolder(request, folder, size, offset, false);
}

void ReadNamesPlus(fuse_req_t request, fuse_ino_t folder, size_t size, off_t offset,
                   fuse_file_info*) {
  ReadFolder(request, folder, size, offset, true);
}

}  // namespace

void AddListingOperations(fuse_lowlevel_ops& ops) {
  ops.readdir = ReadNames;
  ops.readdirplus = ReadNamesPlus;
}

}  // namespace hexad::compute::files
