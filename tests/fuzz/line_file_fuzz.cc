// Any bytes as a line-based file: its lines are the same after saving it with other line endings,
// and every word that parses as HOST:PORT survives a round trip.
#include <cstdint>
#include <string>
#include <string_view>

#include "process/line_file.h"
#include "quorum/base/check.h"
#include "topology/address.h"

namespace hexad::process {
namespace {

void CheckAddressRoundTrip(const std::string& word) {
  const auto address = topology::ParseAddress(word);
  if (!address.has_value()) return;
  const auto again = topology::ParseAddress(address->host + ":" + std::to_string(address->port));
  INVARIANT(again.has_value() && again->host == address->host && again->port == address->port);
}

void CheckSavedWith(const LineFile& file, const char* ending) {
  std::string saved = "\xef\xbb\xbf";
  size_t number = 1;
  for (const Line& line : file.lines) {
    for (; number < line.number; ++number) saved += ending;
    saved += line.text;
  }
  const auto again = ParseLineFile(saved, file.name);
  INVARIANT(again.ok() && again->lines.size() == file.lines.size());
  for (size_t i = 0; i < file.lines.size(); ++i) {
    INVARIANT(again->lines[i].number == file.lines[i].number);
    INVARIANT(again->lines[i].text == file.lines[i].text);
  }
}

void Fuzz(std::string_view bytes) {
  // CRLF can double the size, and the saved file must stay within the limit.
  const auto file = ParseLineFile(bytes.substr(0, kMaxLineFileBytes / 4), "input");
  if (!file.ok()) return;
  for (const char* ending : {"\n", "\r\n", "\r"}) CheckSavedWith(*file, ending);
  for (const Line& line : file->lines) {
    INVARIANT(!line.Words().empty());
    for (const std::string& word : line.Words()) CheckAddressRoundTrip(word);
  }
}

}  // namespace
}  // namespace hexad::process

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  hexad::process::Fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
