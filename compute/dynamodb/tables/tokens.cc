#include "compute/dynamodb/tables/tokens.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

// A key is the number of such a period, then the token. Its value is the time, then the hash.
constexpr uint64_t kTokenLifeMs = 600'000;

uint64_t PeriodOf(const Store& store) {
  return std::max<uint64_t>(store.now_ms() / kTokenLifeMs, 1);
}

}  // namespace

absl::StatusOr<bool> ClaimToken(Store& store, std::string_view token,
                                const std::string& request_hash) {
  Tree tokens = store.tree(Store::kTokens);
  const uint64_t now = PeriodOf(store);
  // The previous writer's clock may have been ahead.
  for (const uint64_t period : {now + 1, now, now - 1}) {
    ASSIGN_OR_RETURN(const std::optional<std::string> used,
                     tokens.Get(Concat(OrderedInteger(period), token)));
    if (!used.has_value() || LeadingInteger(*used) + kTokenLifeMs <= store.now_ms()) continue;
    if (used->ends_with(request_hash)) return false;
    return ApiError("IdempotentParameterMismatchException",
                    Concat("A different request used the ClientRequestToken ", Quote(token),
                           " in the last ten minutes; use a new one"));
  }
  RETURN_IF_ERROR(
      tokens.Put(Concat(OrderedInteger(now), token), OrderedInteger(store.now_ms()) + request_hash)
          .status());
  return true;
}

absl::StatusOr<bool> TrimTokens(Store& store, size_t limit) {
  Tree tokens = store.tree(Store::kTokens);
  ASSIGN_OR_RETURN(const auto old, tokens.List({.to = OrderedInteger(PeriodOf(store) - 1)}, limit));
  for (const Tree::Entry& entry : old) RETURN_IF_ERROR(tokens.Erase(entry.key).status());
  return !old.empty();
}

}  // namespace hexad::dynamodb
