// The operations that Hexad has, by name.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"
#include "compute/dynamodb/api/site.h"

namespace hexad::dynamodb {

struct Operation {
  using Kind = Needs::Kind;

  std::string_view name;
  Kind kind = Kind::kRead;
  absl::StatusOr<Plan> (*plan)(const Request&) = nullptr;
  // Instead of a plan.
  absl::StatusOr<std::string> (*procedure)(const Request&, Site&) = nullptr;

  absl::StatusOr<Plan> Prepare(std::string_view body, const std::string& region,
                               Needs* needs = nullptr) const;
  // REQUIRES: it has a procedure, and Prepare has accepted the body.
  absl::StatusOr<std::string> RunAt(Site& site, std::string_view body,
                                    const std::string& region) const;
};

std::span<const Operation> AllOperations();
// `target` is the header X-Amz-Target.
absl::StatusOr<const Operation*> FindOperation(std::string_view target);
// The body of an error's response. REQUIRES: it has a type.
std::string ErrorBody(const absl::Status& error);

}  // namespace hexad::dynamodb
