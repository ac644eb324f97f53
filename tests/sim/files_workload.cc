#include "tests/sim/files_workload.h"

#include "absl/strings/str_cat.h"

namespace hexad::sim {
namespace {

using Kind = FileOperation::Kind;

// A file that is written in place keeps its exact time in memory for a second.
constexpr int64_t kNanosOfAnOperation = 1'000'000'000;
constexpr uint64_t kOperationsOfAMount = 1'000'000;
constexpr uint64_t kFolders = 3;

// Mostly of a few names that are all in use, in a few folders.
FileOperation::Name DrawName(const FileLoad& load, Prng& prng) {
  FileOperation::Name name;
  const uint64_t folder = prng.Below(kFolders + 2);
  if (folder < kFolders) name.folder = absl::StrCat("d", folder);
  name.name = absl::StrCat("f", prng.Below(load.names));
  // Long names fill the pages of the tree.
  if (prng.OneIn(4)) name.name += std::string(200, 'n');
  return name;
}

std::string DrawFolder(Prng& prng) { return absl::StrCat("d", prng.Below(kFolders)); }

// Mostly deferrable writes of whole pages, and around them all that can happen to such pages.
FileOperation DrawTableOperation(const FileLoad& load, Prng& prng) {
  constexpr uint64_t kTablePage = 4096;  // as the volume's
  constexpr uint64_t kTablePages = 8;
  constexpr Kind kOthers[] = {Kind::kMake,   Kind::kMake,  Kind::kMake,   Kind::kMake,
                              Kind::kWrite,  Kind::kWrite, Kind::kWrite,  Kind::kResize,
                              Kind::kResize, Kind::kPunch, Kind::kRename, Kind::kRemove};
  const auto draw_table = [&] {
    return FileOperation::Name{"", absl::StrCat("t", prng.Below(load.tables))};
  };
  FileOperation operation;
  operation.at = draw_table();
  operation.to = prng.OneIn(2) ? draw_table() : DrawName(load, prng);
  operation.offset = prng.Below(kTablePages) * kTablePage;
  operation.size = (1 + prng.Below(4)) * kTablePage;
  operation.pattern = prng.OneIn(5) ? 0 : prng.Next();
  if (!prng.OneIn(3)) {
    operation.kind = Kind::kWrite;
    operation.writing = compute::files::Writing::kDeferrable;
    return operation;
  }
  operation.kind = kOthers[prng.Below(std::size(kOthers))];
  if (prng.OneIn(3)) return operation;
  operation.offset += prng.Below(kTablePage);
  operation.size = 1 + prng.Below(kTablePage);
  return operation;
}

}  // namespace

compute::files::FileTime TimeOf(const FilePlace& place) {
  const auto operation = static_cast<int64_t>(place.mount * kOperationsOfAMount + place.number);
  return compute::files::FileTime(operation * kNanosOfAnOperation);
}

FilePlace PlaceAt(compute::files::FileTime time) {
  const auto operation = static_cast<uint64_t>(time.value() / kNanosOfAnOperation);
  return {operation / kOperationsOfAMount, operation % kOperationsOfAMount};
}

FileOperation DrawFileOperation(const FileLoad& load, Prng& prng) {
  if (load.tables > 0 && !prng.OneIn(4)) return DrawTableOperation(load, prng);
  constexpr Kind kKinds[] = {Kind::kMake,     Kind::kMake,   Kind::kMake,   Kind::kMakeFolder,
                             Kind::kMakeLink, Kind::kLink,   Kind::kRename, Kind::kRename,
                             Kind::kRename,   Kind::kRemove, Kind::kRemove, Kind::kWrite,
                             Kind::kWrite,    Kind::kWrite,  Kind::kWrite,  Kind::kWrite,
                             Kind::kWrite,    Kind::kWrite,  Kind::kResize, Kind::kReserve,
                             Kind::kPunch};
  FileOperation operation;
  operation.kind = kKinds[prng.Below(std::size(kKinds))];
  operation.at = DrawName(load, prng);
  operation.to = DrawName(load, prng);
  const bool of_folders = prng.OneIn(8);
  const bool is_named = operation.kind == Kind::kRename || operation.kind == Kind::kRemove;
  if (operation.kind == Kind::kMakeFolder || (of_folders && is_named)) {
    operation.at = {"", DrawFolder(prng)};
    operation.to = {"", DrawFolder(prng)};
  }
  operation.offset = prng.Below(load.highest_offset);
  if (prng.OneIn(2)) operation.offset -= operation.offset % 4096;
  operation.size = 1 + prng.Below(prng.OneIn(3) ? load.longest_write : 600);
  if (prng.OneIn(3)) operation.size += 4096 - operation.size % 4096;
  // Some write what is there already, or zeros.
  operation.pattern = prng.OneIn(6) ? prng.Below(2) : prng.Next();
  return operation;
}

std::string BytesOf(const FileOperation& operation) {
  if (operation.kind == Kind::kMakeLink) {
    return std::string(1 + operation.pattern % 1500, static_cast<char>('a' + operation.size % 26));
  }
  std::string bytes(operation.size, '\0');
  for (size_t i = 0; i < bytes.size(); ++i) {
    bytes[i] = static_cast<char>((operation.pattern >> (8 * (i % 8))) * (1 + i / 512));
  }
  return bytes;
}

std::string Describe(const FileOperation& operation) {
  constexpr const char* kNames[] = {"make",   "make folder", "make link", "link",    "rename",
                                    "remove", "write",       "resize",    "reserve", "punch"};
  const auto path = [](const FileOperation::Name& name) {
    return absl::StrCat(name.folder, "/", name.name.substr(0, 3), name.name.size() > 3 ? "n" : "");
  };
  const Kind kind = operation.kind;
  std::string text = absl::StrCat(kNames[static_cast<size_t>(kind)], " ", path(operation.at));
  if (kind == Kind::kLink || kind == Kind::kRename) {
    absl::StrAppend(&text, " to ", path(operation.to));
  }
  if (kind >= Kind::kWrite) absl::StrAppend(&text, " at ", operation.offset);
  if (kind == Kind::kWrite || kind == Kind::kPunch) {
    absl::StrAppend(&text, ", ", operation.size, " bytes");
  }
  if (operation.writing == compute::files::Writing::kDeferrable) text += ", deferrable";
  return text;
}

}  // namespace hexad::sim
