// Any program over any page: nothing is read outside them, and the result is bounded.
#include <cstdint>
#include <string>
#include <string_view>

#include "quorum/base/check.h"
#include "storage-node/scan/run_scanner.h"
#include "tests/unit/storage-node/heap_pages.h"

namespace hexad::storage_node::scan {
namespace {

// A third of the bytes each change a sound program, the start of a sound page, and its tuples.
void Fuzz(std::string_view bytes) {
  std::string text = unit::ExampleScanProgram().Bytes();
  std::string page =
      unit::HeapPageOf({unit::ExampleTuple(11, "eleven"), unit::ExampleTuple(3, "three")}, true);
  for (size_t i = 0; i < bytes.size() / 3; ++i) {
    if (i == text.size()) text.push_back('\0');
    const auto change = [&](char& byte, size_t third) {
      byte = static_cast<char>(byte ^ bytes[i * 3 + third]);
    };
    change(text[i], 0);
    change(page[i % page.size()], 1);
    change(page[page.size() - 1 - i % page.size()], 2);
  }
  const auto program = Program::Parse(text);
  if (!program.ok()) return;
  RunScanner scanner(*program);
  scanner.Add(page);
  scanner.Add(bytes);
  const std::string result = scanner.Result();
  INVARIANT(result.size() >= 2 && result.size() <= 2 + kScanMaxRowBytes);
}

}  // namespace
}  // namespace hexad::storage_node::scan

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  hexad::storage_node::scan::Fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
