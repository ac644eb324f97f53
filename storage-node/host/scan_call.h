// A ScanRun call. Its pages are read like those of a ReadRun, and then scanned instead of sent.
#pragma once

#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/read_codec.h"
#include "storage-node/scan/program.h"

namespace hexad::storage_node {

struct ScanCall {
  static absl::StatusOr<ScanCall> Parse(const v1::ScanRunRequest& request);
  // REQUIRES: one answer for each of `pages`.
  v1::ScanRunAnswer Run(std::span<const proto::ReadAnswer> answers) const;

  scan::Program program;
  std::vector<PageNo> pages;
};

}  // namespace hexad::storage_node
