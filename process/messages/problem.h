// What is wrong, why, and what to do next. Errors, reports and `hexad doctor` all use this type.
// It depends on nothing, so ring 0 may include it. explain.h turns it into an absl::Status.
#pragma once

#include <cstdint>
#include <string>

namespace hexad::process {

enum class Severity : uint8_t {
  kNote,     // worth knowing; it does not make `hexad doctor` fail
  kProblem,  // somebody should act
};

// `why` and `next` may be empty. No stored or sent encoding has the severity.
struct Problem {
  std::string what = {};
  std::string why = {};
  std::string next = {};
  Severity severity = Severity::kProblem;

  bool operator==(const Problem&) const = default;
};

}  // namespace hexad::process
