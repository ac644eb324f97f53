#include "storage-node/store/store_format.h"

#include "quorum/base/check.h"
#include "quorum/base/checksum.h"

namespace hexad::storage_node {
namespace {

constexpr size_t kChecksumBytes = 8;

uint32_t SwapBytes(uint32_t value) { return __builtin_bswap32(value); }
uint64_t SwapBytes(uint64_t value) { return __builtin_bswap64(value); }

// Big-endian, so that keys sort as their fields do.
template <class... Fields>
std::string KeyOfFields(Fields... fields) {
  std::string key;
  key.reserve(kVersionKeyBytes + 1);  // the end of a range has one byte more
  (AppendLe(key, SwapBytes(fields)), ...);
  return key;
}

uint64_t LoadBe64(std::string_view bytes) {
  INVARIANT(bytes.size() == 8);
  return __builtin_bswap64(LoadLe<uint64_t>(bytes.data()));
}

std::optional<std::string_view> Unseal(std::string_view key, std::string_view value) {
  if (value.size() < kChecksumBytes) return std::nullopt;
  const std::string_view body = value.substr(kChecksumBytes);
  if (LoadLe<uint64_t>(value.data()) != ChecksumAt(key, body)) return std::nullopt;
  return body;
}

}  // namespace

std::string PgPrefix(PgId pg) { return KeyOfFields(pg.value()); }

std::string TimelinePrefix(PgId pg, TimelineId timeline) {
  return KeyOfFields(pg.value(), timeline.value());
}

std::string LogKey(PgId pg, TimelineId timeline, Lsn first_lsn) {
  std::string key = KeyOfFields(pg.value(), timeline.value(), first_lsn.value());
  INVARIANT(key.size() == kLogKeyBytes);
  return key;
}

Lsn LsnOfLogKey(std::string_view key) {
  INVARIANT(key.size() == kLogKeyBytes);
  return Lsn(LoadBe64(key.substr(kLogPrefixBytes)));
}

std::string VersionKey(PgId pg, PageNo page, TimelineId timeline, Lsn lsn) {
  std::string key = KeyOfFields(pg.value(), timeline.value(), page.value(), ~lsn.value());
  INVARIANT(key.size() == kVersionKeyBytes);
  return key;
}

PageNo PageOfVersionKey(std::string_view key) {
  return PageNo(__builtin_bswap32(LoadLe<uint32_t>(key.data() + kLogPrefixBytes)));
}

Lsn LsnOfVersionKey(std::string_view key) {
  INVARIANT(key.size() == kVersionKeyBytes);
  return Lsn(~LoadBe64(key.substr(kVersionPrefixBytes)));
}

std::string PrefixEnd(std::string_view prefix) {
  std::string end(prefix);
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (!end.empty()) ++end.back();
  return end;
}

std::string VersionHead(std::string_view key, VersionKind kind, std::string_view bytes) {
  const char named = static_cast<char>(kind);
  std::string head;
  AppendLe(head, ChecksumAt(key, {&named, 1}, bytes));
  head.push_back(named);
  return head;
}

std::string SealVersion(std::string_view key, VersionKind kind, std::string_view bytes) {
  return VersionHead(key, kind, bytes).append(bytes);
}

std::string SealMeta(std::string_view key, std::string_view bytes) {
  std::string value;
  AppendLe(value, ChecksumAt(key, bytes));
  return value.append(bytes);
}

std::optional<OpenedVersion> OpenVersion(std::string_view key, std::string_view value) {
  const auto body = Unseal(key, value);
  if (!body || body->empty()) return std::nullopt;
  const auto kind = static_cast<VersionKind>(body->front());
  if (ValueKind(kind) < VersionKind::kImage || ValueKind(kind) > VersionKind::kRecordImage) {
    return std::nullopt;
  }
  return OpenedVersion{kind, body->substr(1)};
}

std::optional<std::string_view> OpenMeta(std::string_view key, std::string_view value) {
  return Unseal(key, value);
}

std::string SealLogPointer(std::string_view key, std::string_view pointer) {
  return SealVersion(key, PointerKind(VersionKind::kRun), pointer);
}

std::optional<std::string_view> OpenLogPointer(std::string_view key, std::string_view value) {
  if (value.size() <= kChecksumBytes ||
      !IsPointer(static_cast<VersionKind>(value[kChecksumBytes]))) {
    return std::nullopt;
  }
  const auto opened = OpenVersion(key, value);
  return opened ? std::optional(opened->bytes) : std::nullopt;
}

std::pair<PgId, TimelineId> TimelineOfKey(std::string_view key) {
  return {PgId(LoadBe64(key.substr(0, 8))), TimelineId(LoadBe64(key.substr(8, 8)))};
}

}  // namespace hexad::storage_node
