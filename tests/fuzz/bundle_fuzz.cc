// Any bytes as a tar archive, a manifest and a bundle: what is accepted has only paths that stay in
// their directory, and survives a round trip.
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

#include "launcher/hosts/bundle.h"
#include "quorum/base/check.h"

namespace hexad::launcher {
namespace {

void CheckStaysInside(const std::filesystem::path& path) {
  INVARIANT(!path.empty() && path.is_relative() && path == path.lexically_normal());
  INVARIANT(*path.begin() != "..");
}

// Random changes rarely keep the first header's checksum.
std::string WithValidChecksum(std::string archive) {
  if (archive.size() < 512) return archive;
  archive.replace(148, 8, 8, ' ');
  unsigned sum = 0;
  for (size_t i = 0; i < 512; ++i) sum += static_cast<unsigned char>(archive[i]);
  for (size_t i = 154; i >= 148; --i, sum /= 8) archive[i] = static_cast<char>('0' + sum % 8);
  return archive;
}

void Fuzz(const std::string& bytes) {
  if (const auto manifest = DecodeManifest(bytes); manifest.ok()) {
    for (const auto& [path, checksum] : manifest->checksums) CheckStaysInside(path);
    for (const std::string& unit : manifest->Units()) INVARIANT(unit.starts_with("hexad-"));
  }
  const std::string archive = WithValidChecksum(bytes);
  const auto files = ReadTar(archive);
  if (!files.ok()) return;
  for (const auto& [path, contents] : *files) CheckStaysInside(path);
  INVARIANT(files->empty() || ReadTar(WriteTar(*files)).value() == *files);
  if (const auto bundle = DecodeBundle(archive); bundle.ok()) {
    INVARIANT(bundle->files.size() == bundle->manifest.checksums.size() + 1);
  }
}

}  // namespace
}  // namespace hexad::launcher

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  hexad::launcher::Fuzz(std::string(reinterpret_cast<const char*>(data), size));
  return 0;
}
