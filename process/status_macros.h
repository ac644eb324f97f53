// Early returns for functions that return absl::Status or absl::StatusOr. Any ring may use them.
//
//   RETURN_IF_ERROR(WriteFileAtomically(path, text));
//   ASSIGN_OR_RETURN(const std::string text, ReadFile(path));
//
// Each evaluates its expression once. ASSIGN_OR_RETURN is several statements, so it needs braces
// after `if`; its first argument is a declaration or an lvalue, without a bare comma.
#pragma once

#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#define RETURN_IF_ERROR(...)                                                                \
  do {                                                                                      \
    if (absl::Status hexad_status = (__VA_ARGS__); !hexad_status.ok()) return hexad_status; \
  } while (false)

#define ASSIGN_OR_RETURN(target, ...) \
  HEXAD_ASSIGN_OR_RETURN(HEXAD_RESULT_NAME(__LINE__), target, __VA_ARGS__)

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are declarations
#define HEXAD_ASSIGN_OR_RETURN(result, target, ...)    \
  auto result = (__VA_ARGS__);                         \
  if (!result.ok()) return std::move(result).status(); \
  target = *std::move(result)
// NOLINTEND(bugprone-macro-parentheses)
#define HEXAD_RESULT_NAME(line) HEXAD_RESULT_NAME_OF(line)
#define HEXAD_RESULT_NAME_OF(line) hexad_result_##line
