#include "compute/server/computes_file.h"

#include "process/line_file.h"
#include "topology/address.h"

namespace hexad::compute {

absl::StatusOr<ComputesFile> ReadComputes(const std::string& path) {
  using process::QuoteInput;
  const auto file = process::ReadLineFile(path);
  if (!file.ok()) return file.status();
  ComputesFile computes;
  for (const process::Line& line : file->lines) {
    const std::vector<std::string> words = line.Words();
    if (words.size() != 2 || words[1].find(':') == std::string::npos) {
      return file->ErrorAt(line, "expected ID HOST:PORT, found " + QuoteInput(line.text));
    }
    if (!computes.addresses.emplace(words[0], words[1]).second) {
      return file->ErrorAt(line, QuoteInput(words[0]) + " is listed twice; remove one line");
    }
    // Only a warning, because gRPC also accepts targets such as dns:///host:7090.
    if (!topology::ParseAddress(words[1]).has_value()) {
      computes.warnings.push_back(file->MessageAt(
          line, QuoteInput(words[1]) + " is not HOST:PORT, so this compute may be unreachable; " +
                    "use its --listen address"));
    }
  }
  if (computes.addresses.empty()) {
    computes.warnings.push_back(
        path + ": no compute is listed; add ID HOST:PORT for the writer and each standby");
  }
  return computes;
}

}  // namespace hexad::compute
