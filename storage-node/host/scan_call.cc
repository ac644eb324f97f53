#include "storage-node/host/scan_call.h"

#include <array>
#include <string_view>
#include <utility>
#include <variant>

#include "proto/parts_codec.h"
#include "quorum/base/check.h"
#include "quorum/scan/format.h"
#include "quorum/whole_page.h"
#include "storage-node/scan/run_scanner.h"

namespace hexad::storage_node {

absl::StatusOr<ScanCall> ScanCall::Parse(const v1::ScanRunRequest& request) {
  auto program = scan::Program::Parse(request.program());
  if (!program.ok()) return program.status();
  return ScanCall{*std::move(program),
                  {request.run().pages().begin(), request.run().pages().end()}};
}

v1::ScanRunAnswer ScanCall::Run(std::span<const proto::ReadAnswer> answers) const {
  INVARIANT(answers.size() == pages.size());
  v1::ScanRunAnswer wire;
  for (const proto::ReadAnswer& answer : answers) {
    if (const auto* refused = std::get_if<quorum::Refused>(&answer)) {
      proto::ToWire(*refused, wire.mutable_refused());
      return wire;
    }
  }
  scan::RunScanner scanner(program);
  std::array<char, kScanPageBytes> image{};
  for (size_t i = 0; i < pages.size(); ++i) {
    // If the bytes make no such page, the server's own read reports that.
    const bool is_page =
        quorum::WritePage(std::get<quorum::PageRead>(answers[i]), pages[i], image).ok();
    scanner.Add(is_page ? std::string_view(image.data(), image.size()) : std::string_view());
  }
  wire.set_result(scanner.Result());
  return wire;
}

}  // namespace hexad::storage_node
