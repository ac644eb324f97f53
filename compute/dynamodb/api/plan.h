// Each operation has two phases. The first validates the request, without any lock or page, and
// returns a plan. The plan runs on a snapshot, perhaps more than once, and returns the response.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/store.h"
#include "compute/dynamodb/values/json_reader.h"

namespace hexad::dynamodb {

// It keeps no view of the request.
using Plan = std::function<absl::StatusOr<std::string>(Store&)>;

class Site;

// Where a plan may run.
struct Needs {
  enum class Kind : uint8_t {
    kRead,
    kWrite,
    kFreeingWrite,  // also allowed while the disks are full
  };

  Kind kind = Kind::kRead;
  bool writer = true;  // otherwise a replica will do
  // Runs on the writer before the plan, which fails with it.
  using Precondition = absl::Status (*)(Site&);
  Precondition precondition = nullptr;
};

struct Request {
  Json json;
  std::string region;  // of its signature. It only appears in ARNs.
  Needs& needs;        // those of its operation, until the first phase knows better

  Json operator[](std::string_view name) const { return json[name]; }
};

}  // namespace hexad::dynamodb
