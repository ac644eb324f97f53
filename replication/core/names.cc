#include "replication/core/names.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/sets/membership.h"

namespace hexad::backup {
namespace {

constexpr int kNonceRandomBits = 20;
constexpr size_t kFieldDigits = 16;
constexpr std::array<std::string_view, 3> kKindSuffixes = {"", ".backtrack", ".gap"};

// Fixed width, so that a listing sorts by the first field.
std::string Fields(std::initializer_list<uint64_t> fields) {
  std::string text;
  for (const uint64_t field : fields) {
    absl::StrAppend(&text, text.empty() ? "" : "-", absl::Hex(field, absl::kZeroPad16));
  }
  return text;
}

uint64_t BitsOf(CommitTime time) { return static_cast<uint64_t>(time.value()); }
CommitTime TimeOf(uint64_t bits) { return CommitTime(static_cast<int64_t>(bits)); }

// Lenient: each parser compares the result's path with its input.
template <size_t N>
std::array<uint64_t, N> FieldsFrom(std::string_view path, size_t at) {
  std::array<uint64_t, N> fields{};
  for (uint64_t& field : fields) {
    for (const char digit : path.substr(std::min(at, path.size()), kFieldDigits)) {
      field =
          field << 4 | (static_cast<uint64_t>(digit <= '9' ? digit - '0' : digit - 'a' + 10) & 0xf);
    }
    at += kFieldDigits + 1;
  }
  return fields;
}

template <class Name>
std::optional<Name> IfPathIs(std::string_view path, Name name) {
  return PathOf(name) == path ? std::optional<Name>(std::move(name)) : std::nullopt;
}

}  // namespace

bool LogName::is_possible() const {
  return kind <= LogKind::kGap && from <= to &&
         (has_commits() ? after <= prev && prev < last : after <= last && prev <= last);
}

ImageId ImageId::New(Lsn read_to, CommitTime now, uint64_t random) {
  const uint64_t millis = BitsOf(std::max(now, CommitTime())) / 1000;
  return {read_to, millis << kNonceRandomBits | random >> (64 - kNonceRandomBits)};
}

CommitTime ImageId::started() const { return TimeOf((nonce >> kNonceRandomBits) * 1000); }

std::string PathOf(const LogName& name) {
  return kLogDirectory +
         Fields({name.last.value(), name.prev.value(), name.after.value(), BitsOf(name.from),
                 BitsOf(name.to)}) +
         std::string(kKindSuffixes.at(static_cast<size_t>(name.kind)));
}

std::string LogPathBefore(Lsn last) { return kLogDirectory + Fields({last.value()}); }

std::string PathOf(const ImageName& name) {
  return kImageDirectory +
         Fields({name.id.read_to.value(), name.id.nonce, name.lsn.value(), BitsOf(name.time)});
}

std::string ChunkDirectoryOf(const ImageId& image) {
  return kChunkDirectory + Fields({image.read_to.value(), image.nonce}) + "/";
}

std::string PathOf(const ChunkName& name) {
  return ChunkDirectoryOf(name.image) + Fields({name.first_page.value(), name.versions});
}

std::string PathOf(const SnapshotName& name) {
  return kSnapshotDirectory + Fields({name.lsn.value(), BitsOf(name.time)}) + "-" + name.name;
}

std::optional<LogName> ParseLogName(std::string_view path) {
  const auto [last, prev, after, from, to] = FieldsFrom<5>(path, sizeof kLogDirectory - 1);
  LogName name{Lsn(last), Lsn(prev), Lsn(after), TimeOf(from), TimeOf(to)};
  if (path.ends_with(kKindSuffixes[1])) name.kind = LogKind::kBacktrack;
  if (path.ends_with(kKindSuffixes[2])) name.kind = LogKind::kGap;
  return name.is_possible() ? IfPathIs(path, name) : std::nullopt;
}

std::optional<ImageName> ParseImageName(std::string_view path) {
  const auto [read_to, nonce, lsn, time] = FieldsFrom<4>(path, sizeof kImageDirectory - 1);
  return IfPathIs(path, ImageName{{Lsn(read_to), nonce}, Lsn(lsn), TimeOf(time)});
}

std::optional<ChunkName> ParseChunkName(std::string_view path) {
  const auto [read_to, nonce, page, versions] = FieldsFrom<4>(path, sizeof kChunkDirectory - 1);
  return IfPathIs(path,
                  ChunkName{{Lsn(read_to), nonce}, PageNo(static_cast<uint32_t>(page)), versions});
}

std::optional<SnapshotName> ParseSnapshotName(std::string_view path) {
  constexpr size_t kNameAt = sizeof kSnapshotDirectory - 1 + 2 * (kFieldDigits + 1);
  const auto [lsn, time] = FieldsFrom<2>(path, sizeof kSnapshotDirectory - 1);
  const std::string_view name = path.substr(std::min(kNameAt, path.size()));
  if (!quorum::CheckVolumeName(name).ok()) return std::nullopt;
  return IfPathIs(path, SnapshotName{std::string(name), Lsn(lsn), TimeOf(time)});
}

std::optional<ImageId> ParseImageId(std::string_view directory) {
  const auto [read_to, nonce] = FieldsFrom<2>(directory, 0);
  if (Fields({read_to, nonce}) != directory) return std::nullopt;
  return ImageId{Lsn(read_to), nonce};
}

}  // namespace hexad::backup
