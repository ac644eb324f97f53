#include "files/mount/fuse_names.h"

#include <linux/fs.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <cerrno>
#include <string>
#include <utility>
#include <vector>

namespace hexad::compute::files {
namespace {

// For whatever answers with a file's name: the kernel knows the file from then on.
template <class Operation>
auto Counted(const char* name, Operation operation) {
  return [name = std::string(name), operation = std::move(operation)](MountState& state) {
    auto answer = operation(state.files, name);
    if (answer.ok()) state.lookups.Add(answer.value.ino, name);
    return answer;
  };
}

auto ReplyEntry(fuse_req_t request) {
  return [request, &files = FilesOf(request)](const Answer<Attributes>& answer) {
    if (!answer.ok()) return (void)fuse_reply_err(request, answer.error);
    const fuse_entry_param entry = EntryOf(answer.value, files.page_size());
    // Who asked was interrupted: the kernel will not forget what it never heard of.
    if (fuse_reply_entry(request, &entry) != 0) ForgetLookups(files, answer.value.ino, 1);
  };
}

void LookUp(fuse_req_t request, fuse_ino_t folder, const char* name) {
  const auto find = [folder = Ino(folder)](FileSystem& files, const std::string& entry) {
    return files.Find(folder, entry);
  };
  Asked(request).Read(Counted(name, find),
                      [request, reply = ReplyEntry(request)](const Answer<Attributes>& answer) {
                        if (answer.error != ENOENT) return reply(answer);
                        fuse_entry_param nobody{};  // the kernel remembers that as well
                        nobody.entry_timeout = kForEver;
                        fuse_reply_entry(request, &nobody);
                      });
}

void Forget(fuse_req_t request, fuse_ino_t ino, uint64_t times) {
  ForgetLookups(FilesOf(request), Ino(ino), times);
  fuse_reply_none(request);
}

void ForgetMany(fuse_req_t request, size_t count, fuse_forget_data* forgotten) {
  for (size_t i = 0; i < count; ++i) {
    ForgetLookups(FilesOf(request), Ino(forgotten[i].ino), forgotten[i].nlookup);
  }
  fuse_reply_none(request);
}

void Make(fuse_req_t request, fuse_ino_t folder, const char* name, NewFile file) {
  const fuse_ctx* who = fuse_req_ctx(request);
  file.uid = who->uid;
  file.gid = who->gid;
  auto make = [folder = Ino(folder), file = std::move(file), now = Now()](
                  FileSystem& files, const std::string& entry) {
    return files.Make(folder, entry, file, now);
  };
  Asked(request).Change(Counted(name, std::move(make)), ReplyEntry(request));
}

void MakeNode(fuse_req_t request, fuse_ino_t folder, const char* name, mode_t mode, dev_t device) {
  NewFile file;
  file.mode = mode;
  file.device = static_cast<uint32_t>(device);
  Make(request, folder, name, std::move(file));
}

void MakeFolder(fuse_req_t request, fuse_ino_t folder, const char* name, mode_t mode) {
  NewFile file;
  file.mode = S_IFDIR | (mode & ~S_IFMT);
  Make(request, folder, name, std::move(file));
}

void MakeSymbolicLink(fuse_req_t request, const char* target, fuse_ino_t folder, const char* name) {
  NewFile file;
  file.mode = S_IFLNK | 0777;
  file.target = target;
  Make(request, folder, name, std::move(file));
}

void LinkName(fuse_req_t request, fuse_ino_t file, fuse_ino_t folder, const char* name) {
  const auto link = [file = Ino(file), folder = Ino(folder), now = Now()](
                        FileSystem& files, const std::string& entry) {
    return files.Link(file, folder, entry, now);
  };
  Asked(request).Change(Counted(name, link), ReplyEntry(request));
}

void Remove(fuse_req_t request, fuse_ino_t folder, const char* name, bool is_folder) {
  Asked(request).Change(
      [folder = Ino(folder), name = std::string(name), is_folder, now = Now()](MountState& state) {
        state.removals.Note(SteadyNow());
        return state.files.Remove(folder, name, is_folder, now);
      },
      ReplyDone(request));
}

void RemoveFile(fuse_req_t request, fuse_ino_t folder, const char* name) {
  Remove(request, folder, name, false);
}

void RemoveFolder(fuse_req_t request, fuse_ino_t folder, const char* name) {
  Remove(request, folder, name, true);
}

void Rename(fuse_req_t request, fuse_ino_t from, const char* name, fuse_ino_t to, const char* as,
            unsigned flags) {
  if ((flags & ~(RENAME_NOREPLACE | RENAME_EXCHANGE)) != 0) {
    return (void)fuse_reply_err(request, EINVAL);
  }
  const Renaming how = (flags & RENAME_EXCHANGE) != 0    ? Renaming::kExchange
                       : (flags & RENAME_NOREPLACE) != 0 ? Renaming::kKeep
                                                         : Renaming::kReplace;
  Asked(request).Change(
      [from = Ino(from), name = std::string(name), to = Ino(to), as = std::string(as), how,
       now = Now()](MountState& state) -> Answer<std::vector<Ino>> {
        const Answer<Attributes> source = state.files.Find(from, name);
        const Answer<Attributes> target = state.files.Find(to, as);
        if (source.error == kWantsPages || target.error == kWantsPages) return {kWantsPages};
        std::vector<Ino> moved;
        for (const Answer<Attributes>& entry : {source, target}) {
          if (from != to && entry.ok() && S_ISDIR(entry.value.mode))
            moved.push_back(entry.value.ino);
        }
        state.removals.Note(SteadyNow());
        const int error = state.files.Rename(from, name, to, as, how, now).error;
        if (error == 0) state.lookups.Rename(source.value.ino, as);
        if (error == 0 && how == Renaming::kExchange) state.lookups.Rename(target.value.ino, name);
        return {error, std::move(moved)};
      },
      [request](const Answer<std::vector<Ino>>& moved) {
        // The kernel's cached listing of a moved directory has the old "..".
        for (const Ino ino : moved.value) {
          fuse_lowlevel_notify_inval_inode(ContextOf(request).session, ino.value(), 0, 0);
        }
        fuse_reply_err(request, moved.error);
      });
}

void ReadLink(fuse_req_t request, fuse_ino_t link) {
  Asked(request).Read([link = Ino(link)](MountState& state) { return state.files.Target(link); },
                      [request](const Answer<std::string>& target) {
                        if (!target.ok()) return (void)fuse_reply_err(request, target.error);
                        fuse_reply_readlink(request, target.value.c_str());
                      });
}

}  // namespace

void AddNameOperations(fuse_lowlevel_ops& ops) {
  ops.lookup = LookUp;
  ops.forget = Forget;
  ops.forget_multi = ForgetMany;
  ops.readlink = ReadLink;
  ops.mknod = MakeNode;
  ops.mkdir = MakeFolder;
  ops.unlink = RemoveFile;
  ops.rmdir = RemoveFolder;
  ops.symlink = MakeSymbolicLink;
  ops.rename = Rename;
  ops.link = LinkName;
}

void RefuseAbsoluteLinks(fuse_lowlevel_ops& ops) {
  ops.symlink = [](fuse_req_t request, const char* target, fuse_ino_t folder, const char* name) {
    if (target[0] != '/') return MakeSymbolicLink(request, target, folder, name);
    spdlog::warn("refused the link {} to {}: a server's data must stay in its volume", name,
                 target);
    fuse_reply_err(request, EPERM);
  };
}

}  // namespace hexad::compute::files
