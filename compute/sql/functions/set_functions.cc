// Functions that stand in FROM, with the columns value and ordinality, and some with a key: each an
// eponymous virtual table whose first hidden columns are the arguments.
#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/functions/json_rows.h"
#include "compute/sql/functions/kept_values.h"
#include "compute/sql/functions/series.h"
#include "compute/sql/functions/virtual_table.h"
#include "compute/sql/language/schema_text.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/pg_array.h"

namespace hexad::compute::sql {
namespace {

constexpr int kMostArguments = 3;
enum Columns : uint8_t { kKey = kMostArguments, kValue, kOrdinality };

using Arguments = std::span<sqlite3_value* const>;
using MadeRows = absl::StatusOr<std::unique_ptr<FunctionRows>>;

// Of an array. `type`: the elements'; 0: it is not known.
class Elements : public FunctionRows {
 public:
  explicit Elements(std::string_view array, uint32_t type = 0)
      : array_(array), type_(type), reader_(array_) {}
  bool Next() override {
    auto element = reader_.Next();
    const bool more = element.has_value();
    if (more) element_ = *std::move(element);
    return more;
  }
  void Give(sqlite3_context* context) const override {
    if (!element_.has_value()) return;
    if (type_ != 0) {
      SqlValue value = SqlValue::Text(std::string_view(*element_));
      const absl::Status kept = Keep({type_}, value);
      return kept.ok() ? value.Give(context) : GiveError(context, std::string(kept.message()));
    }
    // Elements have no type in their text: one that is written as an integer is one.
    int64_t number = 0;
    const bool whole = absl::SimpleAtoi(*element_, &number) && absl::StrCat(number) == *element_;
    if (whole) return sqlite3_result_int64(context, number);
    GiveText(context, *element_);
  }

 private:
  const std::string array_;
  const uint32_t type_;
  PgArrayReader reader_;
  PgArrayElement element_;
};

MadeRows MakeElements(Arguments is) {
  const auto type = static_cast<uint32_t>(is.size() > 1 ? sqlite3_value_int(is[1]) : 0);
  return std::make_unique<Elements>(TextOf(is[0]), type);
}
MadeRows MakeChecks(Arguments is) {
  std::vector<PgArrayElement> checks;
  for (std::string& check : ChecksOf(TextOf(is[0]))) checks.emplace_back(std::move(check));
  return std::make_unique<Elements>(TextOfArray(checks));
}
// Tables are not partitioned.
MadeRows MakeNone(Arguments) { return std::make_unique<Elements>("{}"); }

template <JsonRows kRows, bool kText = false>
MadeRows MakeMembers(Arguments is) {
  return MakeJsonRows(is[0], kRows, kText);
}

struct SetFunction {
  const char* name;
  size_t arguments;  // at least
  MadeRows (*make)(Arguments);
  const char* columns = "pg_key hidden, value";
};
constexpr char kJsons[] = "pg_key hidden, value json";
constexpr char kJsonbs[] = "pg_key hidden, value jsonb";
constexpr char kTexts[] = "pg_key hidden, value text";
constexpr std::array kFunctions = {
    SetFunction{"generate_series", 2, MakeSeries},
    SetFunction{"unnest", 1, MakeElements},
    SetFunction{"pg_checks", 1, MakeChecks},
    SetFunction{"pg_partition_ancestors", 1, MakeNone},
    SetFunction{"json_array_elements", 1, MakeMembers<JsonRows::kElements>, kJsons},
    SetFunction{"jsonb_array_elements", 1, MakeMembers<JsonRows::kElements>, kJsonbs},
    SetFunction{"json_array_elements_text", 1, MakeMembers<JsonRows::kElements, true>, kTexts},
    SetFunction{"jsonb_array_elements_text", 1, MakeMembers<JsonRows::kElements, true>, kTexts},
    SetFunction{"json_object_keys", 1, MakeMembers<JsonRows::kKeys>, kTexts},
    SetFunction{"jsonb_object_keys", 1, MakeMembers<JsonRows::kKeys>, kTexts},
    SetFunction{"jsonb_each", 1, MakeMembers<JsonRows::kPairs>, "key text, value jsonb"},
    SetFunction{"json_each_text", 1, MakeMembers<JsonRows::kPairs, true>, "key text, value text"},
    SetFunction{"jsonb_each_text", 1, MakeMembers<JsonRows::kPairs, true>, "key text, value text"},
};

struct Table : sqlite3_vtab {
  explicit Table(const SetFunction& is) : sqlite3_vtab{}, is(is) {}
  static int Connect(sqlite3* db, void* data, Table** made) {
    const auto& is = *static_cast<const SetFunction*>(data);
    const std::string sql = absl::StrCat("create table x(pg_a hidden, pg_b hidden, pg_c hidden, ",
                                         is.columns, ", ordinality integer hidden)");
    const int result = sqlite3_declare_vtab(db, sql.c_str());
    if (result == SQLITE_OK) *made = new Table(is);
    return result;
  }
  int BestIndex(sqlite3_index_info* info) const;

  const SetFunction& is;
};

// Arguments are what the hidden columns are equal to; a plan without all of them is none.
int Table::BestIndex(sqlite3_index_info* info) const {
  std::array<int, kMostArguments> at{-1, -1, -1};
  for (int i = 0; i < info->nConstraint; ++i) {
    const auto& constraint = info->aConstraint[i];
    const int argument = constraint.iColumn;
    const bool is_argument = argument >= 0 && argument < kMostArguments;
    if (!is_argument || constraint.op != SQLITE_INDEX_CONSTRAINT_EQ) continue;
    if (constraint.usable == 0) return SQLITE_CONSTRAINT;
    at[static_cast<size_t>(argument)] = i;
  }
  for (size_t i = 0; i < at.size(); ++i) {
    if (at[i] < 0) {
      if (i < is.arguments) return SQLITE_CONSTRAINT;
      break;
    }
    info->aConstraintUsage[at[i]].argvIndex = static_cast<int>(i) + 1;
    info->aConstraintUsage[at[i]].omit = 1;
  }
  info->estimatedCost = 100;
  info->estimatedRows = 100;
  return SQLITE_OK;
}

struct Cursor : sqlite3_vtab_cursor {
  Cursor() : sqlite3_vtab_cursor{} {}
  int Filter(int, const char*, std::span<sqlite3_value*> values) {
    row = 0;
    end = true;
    if (std::ranges::any_of(values, IsNull)) return SQLITE_OK;
    auto made = static_cast<Table*>(pVtab)->is.make(values);
    if (!made.ok()) {
      pVtab->zErrMsg = sqlite3_mprintf("%s", std::string(made.status().message()).c_str());
      return SQLITE_ERROR;
    }
    rows = *std::move(made);
    return Next();
  }
  int Next() {
    ++row;
    end = !rows->Next();
    return SQLITE_OK;
  }
  int Give(sqlite3_context* context, int column) const {
    if (column == kKey) rows->GiveKey(context);
    if (column == kValue) rows->Give(context);
    if (column == kOrdinality) sqlite3_result_int64(context, row);
    return SQLITE_OK;
  }

  std::unique_ptr<FunctionRows> rows;
  sqlite3_int64 row = 0;
  bool end = true;
};

}  // namespace

void AddSetFunctions(sqlite3* db) {
  const sqlite3_module* const module = VirtualTable<Table, Cursor>::Module();
  for (const SetFunction& function : kFunctions) {
    const int added = sqlite3_create_module_v2(db, function.name, module,
                                               const_cast<SetFunction*>(&function), nullptr);
    INVARIANT(added == SQLITE_OK);
  }
}

}  // namespace hexad::compute::sql
