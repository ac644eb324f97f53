// Any bytes as a scenario of hexad chaos, and as a duration, a size and a list.
#include <cstdint>
#include <string>

#include "cli/chaos/scenario.h"
#include "process/value_syntax.h"
#include "quorum/base/check.h"

namespace {

absl::StatusOr<hexad::chaos::Scenario> Parse(const std::string& text) {
  const auto file = hexad::process::ParseLineFile(text, "fuzz");
  return file.ok() ? hexad::chaos::ParseScenario(*file, std::nullopt) : file.status();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto duration = hexad::process::ParseDuration(text)) {
    INVARIANT(hexad::process::ParseDuration(absl::FormatDuration(*duration)) == duration);
  }
  if (const auto bytes = hexad::process::ParseByteRate(text)) {
    INVARIANT(hexad::process::ParseByteSize(std::to_string(*bytes)) == bytes);
  }
  INVARIANT(!hexad::process::SplitList(text).empty());
  const auto scenario = Parse(text);
  if (!scenario.ok()) return 0;
  std::string saved = "workload " + NameOf(scenario->workload) + "\n";
  for (const hexad::chaos::Episode& episode : scenario->episodes) saved += episode.Line() + "\n";
  const auto replayed = Parse(saved);
  INVARIANT(replayed.ok() && replayed->episodes == scenario->episodes);
  return 0;
}
