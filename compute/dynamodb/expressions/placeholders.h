// A request's ExpressionAttributeNames and ExpressionAttributeValues.
#pragma once

#include <map>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/expressions/expression.h"
#include "compute/dynamodb/values/json_reader.h"

namespace hexad::dynamodb {

// Valid as long as the request's JSON.
class Placeholders {
 public:
  static absl::StatusOr<Placeholders> Parse(Json request);

  // For "#name", a string.
  absl::StatusOr<Expression> Use(std::string_view placeholder);
  absl::Status CheckAllUsed() const;

 private:
  struct Entry {
    Expression value;
    bool is_used = false;
  };

  absl::Status Add(char sigil, std::string_view placeholder, Value value);
  absl::Status Count(size_t bytes);

  std::map<std::string_view, Entry> entries_;
  size_t bytes_ = 0;
};

}  // namespace hexad::dynamodb
