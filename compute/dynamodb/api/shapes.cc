#include "compute/dynamodb/api/shapes.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/api/shape_table.h"
#include "compute/dynamodb/values/error.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

struct Shape {
  enum class Kind : uint8_t { kBool, kInteger, kText, kName, kTable, kEnum, kList, kMap, kStruct };
  struct Member {
    std::string name;
    const Shape* shape = nullptr;
    bool is_required = false;
  };

  Kind kind = Kind::kBool;
  int64_t min = 0;
  int64_t max = INT64_MAX;
  std::vector<std::string> choices;
  std::vector<Member> members;  // a list has its element, and a map its key and value
};
using Shapes = std::map<std::string, Shape, std::less<>>;

// In the order of Shape::Kind.
constexpr std::array<std::string_view, 9> kKindNames = {"bool", "integer", "text", "name",  "table",
                                                        "enum", "list",    "map",  "struct"};
constexpr std::array kJsonKinds = {Json::Kind::kBoolean, Json::Kind::kNumber, Json::Kind::kString,
                                   Json::Kind::kString,  Json::Kind::kString, Json::Kind::kString,
                                   Json::Kind::kArray,   Json::Kind::kObject, Json::Kind::kObject};

const Shape& FindShape(const Shapes& shapes, std::string_view name) {
  const auto found = shapes.find(name);
  INVARIANT(found != shapes.end());
  return found->second;
}

void AddMember(const Shapes& shapes, std::string_view word, Shape& shape) {
  const std::string_view text = word.substr(word.find_first_not_of("!+"));
  const Shape& other = FindShape(shapes, text.substr(text.find(':') + 1));
  if (word.starts_with('+')) {
    shape.members.insert(shape.members.end(), other.members.begin(), other.members.end());
  } else {
    shape.members.push_back(
        {std::string(text.substr(0, text.find(':'))), &other, word.starts_with('!')});
  }
}

Shapes ReadShapeTable() {
  Shapes shapes;
  for (const auto line : absl::StrSplit(kShapeTable, '\n', absl::SkipEmpty())) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    INVARIANT(!shapes.contains(words[0]));
    Shape& shape = shapes[words[0]];
    shape.kind =
        static_cast<Shape::Kind>(std::ranges::find(kKindNames, words[1]) - kKindNames.begin());
    const bool has_bounds = words.size() > 3 && absl::SimpleAtoi(words[2], &shape.min);
    INVARIANT(!has_bounds || words[3] == "*" || absl::SimpleAtoi(words[3], &shape.max));
    for (size_t i = has_bounds ? 4 : 2; i < words.size(); ++i) {
      shape.kind == Shape::Kind::kEnum ? shape.choices.push_back(words[i])
                                       : AddMember(shapes, words[i], shape);
    }
  }
  return shapes;
}

class ShapeChecker {
 public:
  void Check(const Shape& shape, std::string_view name, Json json) {
    if (!json) return Note(name, " is required");
    if (json.kind() != kJsonKinds[static_cast<size_t>(shape.kind)]) {
      if (wrong_type_.empty()) wrong_type_ = name;
    } else if (json.kind() == Json::Kind::kString) {
      CheckText(shape, name, json.text());
    } else if (shape.kind == Shape::Kind::kInteger) {
      CheckBounds(shape, name, "value", json.integer());
    } else if (shape.kind == Shape::Kind::kStruct) {
      for (const Shape::Member& member : shape.members) {
        if (const Json value = json[member.name]; value || member.is_required)
          Check(*member.shape, member.name, value);
      }
    } else if (CheckBounds(shape, name, "length", static_cast<int64_t>(json.size()))) {
      for (const Json element : json.elements()) Check(*shape.members[0].shape, name, element);
      for (const auto& [key, value] : json.members()) {
        CheckText(*shape.members[0].shape, name, key);
        Check(*shape.members[1].shape, name, value);
      }
    }
  }

  absl::Status Result() const {
    if (!wrong_type_.empty()) return Malformed(wrong_type_, " has the wrong JSON type");
    return violations_.empty() ? absl::OkStatus() : Invalid(absl::StrJoin(violations_, "; "));
  }

 private:
  void Note(const auto&... parts) {
    constexpr size_t kMaxViolations = 10;
    if (violations_.size() < kMaxViolations) violations_.push_back(Concat(parts...));
  }

  bool CheckBounds(const Shape& shape, std::string_view name, std::string_view measure,
                   int64_t value) {
    if (value < shape.min)
      Note("The ", measure, " of ", name, " must be at least ", shape.min, ", not ", value);
    if (value > shape.max)
      Note("The ", measure, " of ", name, " must be at most ", shape.max, ", not ", value);
    return value <= shape.max;
  }

  void CheckText(const Shape& shape, std::string_view name, std::string_view text) {
    if (shape.kind == Shape::Kind::kEnum) {
      if (std::ranges::count(shape.choices, text) == 0)
        Note(name, " must be one of ", absl::StrJoin(shape.choices, ", "), ", not ", Quote(text));
      return;
    }
    if (shape.kind == Shape::Kind::kTable)
      text.remove_prefix(text.size() - TableNameIn(text).size());
    CheckBounds(shape, name, "length",
                std::ranges::count_if(text, [](char byte) { return (byte & 0xC0) != 0x80; }));
    const auto is_allowed = [](uint8_t byte) {
      return absl::ascii_isalnum(byte) || byte == '_' || byte == '.' || byte == '-';
    };
    if (shape.kind != Shape::Kind::kText && !std::ranges::all_of(text, is_allowed)) {
      Note(name, " must match the pattern [a-zA-Z0-9_.-]+, unlike ", Quote(text));
    }
  }

  std::string wrong_type_;
  std::vector<std::string> violations_;
};

}  // namespace

absl::Status CheckShape(std::string_view operation, Json request) {
  static const Shapes kShapes = ReadShapeTable();
  ShapeChecker checker;
  checker.Check(FindShape(kShapes, operation), "The request", request);
  return checker.Result();
}

}  // namespace hexad::dynamodb
