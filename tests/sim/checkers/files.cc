#include "tests/sim/checkers/files.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/marks.h"

namespace hexad::sim {
namespace {

std::string Text(const FilePlace& place) {
  if (place == FilePlace()) return "nothing";
  return absl::StrCat("operation ", place.number, " of mount ", place.mount);
}

std::string Text(const compute::files::Attributes& about) {
  return absl::StrCat("inode ", about.ino.value(), " mode ", absl::Hex(about.mode), " links ",
                      about.links, " size ", about.size, " modified ",
                      Text(PlaceAt(about.modified)), " changed ", Text(PlaceAt(about.changed)));
}

std::string Text(const CommitTree::Commit& commit) {
  std::string text = absl::StrCat("LSN ", commit.lsn.value());
  if (commit.timeline == kVolume) return text;
  return absl::StrCat(text, " of clone ", absl::Hex(commit.timeline.value()));
}

// How the file differs from what it should be; empty: not at all.
std::string Difference(const FileSeen& found, const FileSeen& want) {
  if (found.path != want.path) return absl::StrCat("it stands where ", want.path, " should be");
  if (const std::string is = Text(found.about), should = Text(want.about); is != should) {
    return absl::StrCat("it is ", is, "; it should be ", should);
  }
  if (found.bytes == want.bytes) return "";
  const auto at = std::ranges::mismatch(found.bytes, want.bytes).in1 - found.bytes.begin();
  return absl::StrCat("its bytes differ from ", at, " on");
}

}  // namespace

void FilesChecker::See(const Event& event) {
  // After a failure the model may lack the mount that later events refer to.
  if (!failure().has_value()) Dispatch(kVolume, event);
}

void FilesChecker::Dispatch(TimelineId timeline, const Event& event) {
  if (const auto* of_clone = std::get_if<OfClone>(&event)) {
    Dispatch(of_clone->timeline, *of_clone->event);
  } else if (const auto* clone = std::get_if<CloneMade>(&event)) {
    commits_.AddClone(*clone);
  } else if (const auto* opened = std::get_if<EpochOpened>(&event)) {
    commits_.AddEpoch(timeline, *opened->start);
  } else if (const auto* issued = std::get_if<MtrIssued>(&event)) {
    OnIssued(timeline, *issued);
  } else if (const auto* mounted = std::get_if<FilesMounted>(&event)) {
    mounts_[mounted->process] = mounted->mount;
  } else if (const auto* done = std::get_if<FileDone>(&event)) {
    OnDone(*done);
  } else if (const auto* synced = std::get_if<FilesSynced>(&event)) {
    OnSynced(timeline, *synced);
  } else if (const auto* read = std::get_if<FileRead>(&event)) {
    OnRead(*read);
  } else if (const auto* seen = std::get_if<FilesSeen>(&event)) {
    OnSeen(timeline, *seen);
  }
}

void FilesChecker::OnIssued(TimelineId timeline, const MtrIssued& issued) {
  const uint64_t mount = mounts_.at(issued.writer);
  const auto line = lines_.find(mount);
  const uint64_t operations = line == lines_.end() ? 0 : line->second.operations.size();
  issued_after_[&commits_.AddCommit(timeline, issued)] = {mount, operations};
}

void FilesChecker::OnDone(const FileDone& done) {
  lines_.at(done.mount).operations.push_back(*done.operation);
}

void FilesChecker::OnSynced(TimelineId timeline, const FilesSynced& synced) {
  const Commit* commit = CommitAt(timeline, synced.vdl);
  if (commit == nullptr) return;
  const FilePlace place{synced.mount, synced.number};
  const bool is_complete = synced.scope == compute::files::Scope::kAll;
  synced_.push_back({commit, Stands(place), is_complete ? place : FilePlace()});
  for (const State& found : seen_) CheckDurable(synced_.back(), found);
}

const FilesChecker::Commit* FilesChecker::CommitAt(TimelineId timeline, Lsn lsn) {
  const Commit* commit = commits_.Find(timeline, lsn);
  Expect(commit != nullptr, "files were read or synced at ", Text(Commit{timeline, lsn}),
         ", which is not a commit");
  return commit;
}

FilesChecker::Twin* FilesChecker::TwinAt(const FilePlace& place) {
  const auto found = lines_.find(place.mount);
  if (found == lines_.end() || place.number > found->second.operations.size()) return nullptr;
  Line& line = found->second;
  if (place.number < line.done) {
    line.twin = line.base;
    line.done = 0;
  }
  for (; line.done < place.number; ++line.done) {
    const FileOperation& operation = line.operations[line.done];
    const FilePlace own{place.mount, line.done + 1};
    if (line.done == line.recorded) Record(line);
    const int error = Do(operation, line.twin, TimeOf(own)).error;
    Expect(error == 0, Text(own), " (", Describe(operation),
           ") was done; the twin refuses it with error ", error);
  }
  return &line.twin;
}

void FilesChecker::Record(Line& line) {
  using Kind = FileOperation::Kind;
  const FileOperation& operation = line.operations[line.recorded++];
  if (operation.kind < Kind::kWrite || operation.kind == Kind::kReserve) return;
  compute::files::Ino folder = compute::files::kRoot;
  if (!operation.at.folder.empty()) folder = line.twin.Find(folder, operation.at.folder).value.ino;
  const auto file = line.twin.Find(folder, operation.at.name);
  if (!file.ok()) return;  // the twin will refuse the operation
  const uint64_t end =
      operation.kind == Kind::kResize ? file.value.size : operation.offset + operation.size;
  ByteHistory::Change change{line.recorded, operation.offset, end};
  if (operation.writing == compute::files::Writing::kDeferrable && end <= file.value.size) {
    change.replaced = line.twin.Read(file.value.ino, operation.offset, operation.size).value;
  }
  line.histories[file.value.ino].Add(std::move(change));
}

FilesChecker::ByteHistory::Numbers FilesChecker::UndoMissing(const FilesSeen& seen,
                                                             const FilePlace& place,
                                                             Twin& twin) const {
  const auto& histories = lines_.at(place.mount).histories;
  ByteHistory::Numbers missing;
  for (const FileSeen& file : *seen.files) {
    const auto history = histories.find(file.about.ino);
    const auto model = twin.files.find(file.about.ino);
    if (history == histories.end() || model == twin.files.end()) continue;
    missing.merge(history->second.UndoMissing(place.number, file.bytes, model->second.bytes));
  }
  return missing;
}

void FilesChecker::OnRead(const FileRead& read) {
  Twin* twin = TwinAt({read.mount, read.number});
  if (twin == nullptr) return Fail("a client reads before anybody has looked");
  const auto want = twin->Read(read.file, read.offset, read.size);
  Expect(want.ok() && want.value == *read.bytes, "after ", Text({read.mount, read.number}),
         " a client reads other bytes of inode ", read.file.value(), " at ", read.offset,
         " than were written");
}

void FilesChecker::OnSeen(TimelineId timeline, const FilesSeen& seen) {
  if (!seen.problem->empty()) {
    return Fail(absl::StrCat("process ", seen.process, " finds at LSN ", seen.read_point.value(),
                             ": ", *seen.problem));
  }
  compute::files::FileTime newest;
  for (const FileSeen& file : *seen.files) newest = std::max(newest, file.about.changed);
  const FilePlace place = PlaceAt(newest);
  // Whoever makes a file system may die before it has looked at it.
  if (place.mount != 0 && place.number == 0 && !lines_.contains(place.mount)) {
    lines_.emplace(place.mount, Line{{}, Twin(newest)});
  }
  Twin found{compute::files::FileTime()};
  ByteHistory::Numbers missing;
  if (place.mount != 0) {
    Twin* twin = TwinAt(place);
    if (twin == nullptr) return Fail(absl::StrCat("nobody has done ", Text(place)));
    found = *twin;
    missing = UndoMissing(seen, place, found);
    Compare(seen, place, found);
  }
  if (!missing.empty()) {
    SOMETIMES(commit_lacks_a_deferred_write);
    if (seen.mount != 0) SOMETIMES(mount_starts_without_a_deferred_write);
    if (timeline != kVolume) SOMETIMES(clone_lacks_a_deferred_write);
  }
  const bool has_made_it = place.mount != 0 && place.mount == seen.mount;
  const State state{CommitAt(timeline, seen.read_point), has_made_it ? FilePlace() : place,
                    std::move(missing)};
  if (state.commit == nullptr) return;
  CheckOrder(seen.process, state);
  CheckAncestry(seen.process, state);
  for (const Synced& synced : synced_) CheckDurable(synced, state);
  seen_.push_back(state);
  if (seen.mount == 0 || has_made_it) return;
  found.ForgetAllNameless();
  lines_.emplace(seen.mount, Line{place, found});
}

void FilesChecker::Compare(const FilesSeen& seen, const FilePlace& place, Twin& twin) {
  std::vector<FileSeen> want;
  LookAtFiles([&](auto operation) { return operation(twin); }, want);
  for (size_t i = 0; i < std::max(want.size(), seen.files->size()); ++i) {
    const FileSeen none;
    const FileSeen& file = i < seen.files->size() ? (*seen.files)[i] : none;
    const std::string difference = Difference(file, i < want.size() ? want[i] : none);
    Expect(difference.empty(), "process ", seen.process, " finds ",
           file.path.empty() ? "no more" : file.path, " at LSN ", seen.read_point.value(),
           ", where the newest is ", Text(place), ": ", difference);
  }
}

// Each mount that contributed to the files must have issued an ancestor commit after its part.
void FilesChecker::CheckAncestry(ProcessId process, const State& found) {
  FilePlace place = found.newest;
  for (const Commit* at = found.commit; issued_after_.contains(at); at = at->fork) {
    const FilePlace& limit = issued_after_.at(at);
    if (place.mount == limit.mount && place <= limit) place = lines_.at(place.mount).from;
  }
  Expect(place == FilePlace(), "process ", process, " finds ", Text(place),
         ", which is not in the history of ", Text(*found.commit));
}

void FilesChecker::CheckOrder(ProcessId process, const State& found) {
  const auto loses = [this](const State& earlier, const State& later) {
    return later.commit->Includes(*earlier.commit) && !Holds(later.newest, earlier.newest);
  };
  for (const State& other : seen_) {
    CheckWritesStay(other, found);
    CheckWritesStay(found, other);
    if (!loses(other, found) && !loses(found, other)) continue;
    return Fail(absl::StrCat("at ", Text(*other.commit), " the newest was ", Text(other.newest),
                             "; process ", process, " finds ", Text(found.newest), " at ",
                             Text(*found.commit)));
  }
}

// A later mount needs no check: it builds on a state that was seen.
void FilesChecker::CheckWritesStay(const State& earlier, const State& later) {
  if (later.missing.empty() || earlier.newest.mount != later.newest.mount) return;
  if (!later.commit->Includes(*earlier.commit)) return;
  for (const uint64_t number : later.missing) {
    if (number > earlier.newest.number || earlier.missing.contains(number)) continue;
    return Fail(absl::StrCat(Text(*earlier.commit), " has ",
                             Text(FilePlace{later.newest.mount, number}), ", a deferred write; ",
                             Text(*later.commit), " lacks it"));
  }
}

void FilesChecker::CheckDurable(const Synced& synced, const State& found) {
  if (!found.commit->Includes(*synced.commit)) return;
  if (!found.missing.empty() && found.newest.mount == synced.complete.mount) {
    const FilePlace oldest{found.newest.mount, *found.missing.begin()};
    Expect(oldest > synced.complete, "a client was told that all up to ", Text(synced.complete),
           " is durable; ", Text(*found.commit), " lacks ", Text(oldest), ", a deferred write");
  }
  if (Holds(found.newest, synced.newest)) return;
  Fail(absl::StrCat("a client was told that ", Text(synced.newest), " is durable; at ",
                    Text(*found.commit), " the newest is ", Text(found.newest)));
}

FilePlace FilesChecker::Stands(FilePlace place) const {
  while (place.number == 0 && place.mount != 0) {
    const Line& line = lines_.at(place.mount);
    if (line.from == FilePlace()) return place;
    place = line.from;
  }
  return place;
}

bool FilesChecker::Holds(FilePlace place, const FilePlace& earlier) const {
  if (earlier == FilePlace()) return true;
  while (place.mount != 0) {
    if (place.mount == earlier.mount) return place.number >= earlier.number;
    place = lines_.at(place.mount).from;
  }
  return false;
}

}  // namespace hexad::sim
