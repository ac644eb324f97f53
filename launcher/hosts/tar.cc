#include "launcher/hosts/tar.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::launcher {
namespace {

constexpr size_t kTarBlock = 512;

struct TarField {
  size_t offset;
  size_t size;
};
constexpr TarField kTarName{0, 100};
constexpr TarField kTarMode{100, 8};
constexpr TarField kTarUid{108, 8};
constexpr TarField kTarGid{116, 8};
constexpr TarField kTarSize{124, 12};
constexpr TarField kTarTime{136, 12};
constexpr TarField kTarChecksum{148, 8};
constexpr size_t kTarType = 156;
constexpr TarField kTarMagic{257, 5};
constexpr TarField kTarVersion{263, 2};
constexpr TarField kTarPrefix{345, 155};

size_t PaddedSize(size_t size) { return (size + kTarBlock - 1) / kTarBlock * kTarBlock; }

std::string_view TextField(std::string_view header, TarField field) {
  const std::string_view text = header.substr(field.offset, field.size);
  return text.substr(0, text.find('\0'));
}

std::optional<uint64_t> OctalField(std::string_view header, TarField field) {
  const std::string_view text = TextField(header, field);
  const char* const end = text.data() + text.size();
  uint64_t value = 0;
  const auto parsed = std::from_chars(text.data(), end, value, 8);
  if (parsed.ec != std::errc() || (parsed.ptr != end && *parsed.ptr != ' ')) return std::nullopt;
  return value;
}

// The sum of all bytes, with spaces in place of the checksum itself.
uint64_t HeaderChecksum(std::string_view header) {
  uint64_t sum = 0;
  for (size_t i = 0; i < header.size(); ++i) {
    const bool own = i >= kTarChecksum.offset && i < kTarChecksum.offset + kTarChecksum.size;
    sum += own ? uint64_t{' '} : static_cast<unsigned char>(header[i]);
  }
  return sum;
}

std::string MakeHeader(const std::string& path, size_t size) {
  std::string header(kTarBlock, '\0');
  const auto put = [&header](TarField field, const std::string& text) {
    INVARIANT(text.size() <= field.size);
    header.replace(field.offset, text.size(), text);
  };
  const auto put_octal = [&put](TarField field, uint64_t value) {
    put(field, absl::StrFormat("%0*o", field.size - 1, value));
  };
  put(kTarName, path);
  put_octal(kTarMode, 0600);
  for (const TarField field : {kTarUid, kTarGid, kTarTime}) put_octal(field, 0);
  put_octal(kTarSize, size);
  header[kTarType] = '0';
  put(kTarMagic, "ustar");
  put(kTarVersion, "00");
  put_octal(kTarChecksum, HeaderChecksum(header));
  return header;
}

// Empty for a directory.
absl::StatusOr<std::string> PathInHeader(std::string_view header) {
  std::string path(TextField(header, kTarName));
  if (const std::string prefix(TextField(header, kTarPrefix)); !prefix.empty()) {
    path = absl::StrCat(prefix, "/", path);
  }
  const char type = header[kTarType];
  if (type == '5') return "";
  const std::string shown = absl::StrCat("'", absl::CHexEscape(path), "'");
  if (type == '1' || type == '2') return absl::InvalidArgumentError(shown + " is a link");
  if (type != '0' && type != '\0') {
    return absl::InvalidArgumentError(shown + " is not a regular file");
  }
  if (path.starts_with("./")) path.erase(0, 2);
  if (IsSafeTarPath(path)) return path;
  const bool leaves = path.starts_with('/') || path.find("..") != std::string::npos;
  return absl::InvalidArgumentError(
      absl::StrCat("the path ", shown, leaves ? " leaves its directory" : " is not allowed"));
}

}  // namespace

bool IsSafeTarPath(std::string_view path) {
  const auto allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-' || c == '/';
  };
  const std::string enclosed = absl::StrCat("/", std::string(path), "/");
  return path.size() <= kTarName.size && std::ranges::all_of(path, allowed) &&
         enclosed.find("//") == std::string::npos && enclosed.find("/.") == std::string::npos;
}

std::string WriteTar(const TarFiles& files) {
  std::string archive;
  for (const auto& [path, contents] : files) {
    INVARIANT(IsSafeTarPath(path));
    absl::StrAppend(&archive, MakeHeader(path, contents.size()), contents);
    archive.resize(PaddedSize(archive.size()));
  }
  archive.resize(archive.size() + 2 * kTarBlock);
  return archive;
}

absl::StatusOr<TarFiles> ReadTar(std::string_view archive) {
  if (archive.size() < kTarBlock || TextField(archive, kTarMagic) != "ustar") {
    return absl::InvalidArgumentError("it is not a tar archive");
  }
  TarFiles files;
  while (archive.size() >= kTarBlock) {
    const std::string_view header = archive.substr(0, kTarBlock);
    archive.remove_prefix(kTarBlock);
    if (header.find_first_not_of('\0') == std::string_view::npos) return files;
    const auto size = OctalField(header, kTarSize);
    if (!size || OctalField(header, kTarChecksum) != HeaderChecksum(header)) {
      return absl::InvalidArgumentError("a tar header is damaged");
    }
    ASSIGN_OR_RETURN(const auto path, PathInHeader(header));
    if (PaddedSize(*size) > archive.size()) break;
    if (!path.empty() && !files.emplace(path, archive.substr(0, *size)).second) {
      return absl::InvalidArgumentError(absl::StrCat("it contains ", path, " twice"));
    }
    archive.remove_prefix(PaddedSize(*size));
  }
  return absl::InvalidArgumentError("it is truncated");
}

}  // namespace hexad::launcher
