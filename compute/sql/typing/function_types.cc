#include "compute/sql/typing/function_types.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

struct Functions {
  FunctionType type;
  std::string_view names;  // each between blanks
};
constexpr Functions Of(uint32_t type, std::string_view names) {
  return {{Gives::kItsType, type}, names};
}
constexpr uint32_t kTextArray = 1009;
constexpr std::array kFunctions = {
    Of(kText,
       " array_to_string btrim chr concat concat_ws group_concat hex initcap lower lpad ltrim md5 "
       "pg_json_text "
       "json_extract_path_text json_typeof jsonb_extract_path_text jsonb_typeof pg_json_text_deep "
       "pg_bpchar pg_padded pg_btrim pg_format pg_lower pg_ltrim pg_rtrim pg_substr pg_substring "
       "pg_upper "
       "regexp_replace repeat replace reverse rpad rtrim "
       "split_part substr substring "
       "to_char to_hex translate trim typeof "
       "upper "),
    Of(kInt4,
       " array_length json_array_length jsonb_array_length array_position array_upper cardinality "
       "char_length character_length instr "
       "length ntile octet_length pg_position pg_sum_int4 strpos "),
    Of(kInt8, " pg_sum_int8 count dense_rank rank row_number "),
    Of(kFloat8,
       " cbrt cume_dist date_part exp ln log log10 pg_ln pg_log pg_narrowed pg_real pg_six_digits "
       "pg_sqrt pg_widened percent_rank pow power random sqrt total "),
    Of(kNumeric,
       " div pg_extract pg_numeric_avg pg_numeric_minus pg_numeric_over pg_numeric_plus "
       "pg_numeric_rest pg_numeric_sum pg_numeric_times "),
    Of(kInt2, " pg_sum_int2 "),
    Of(kBool,
       " bool_and bool_or every exists pg_contained pg_contains pg_has_key pg_overlaps "
       "starts_with "),
    Of(kDate, " date make_date to_date "),
    Of(kTime, " pg_time_of_day "),
    Of(kTimestamptz, " clock_timestamp now to_timestamp "),
    Of(kInterval, " age pg_avg_interval pg_sum_interval pg_time_over pg_time_times "),
    Of(kTextArray, " regexp_match regexp_split_to_array string_to_array "),
    Of(kUuid, " gen_random_uuid "),
    Of(kJson,
       " array_to_json json_agg json_array json_build_array json_build_object json_extract_path "
       "json_group_array "
       "json_group_object json_object json_patch json_remove "
       "json_set json_object_agg row_to_json to_json pg_sorted_json "),
    Of(kJsonb,
       " jsonb_agg jsonb_build_array jsonb_build_object jsonb_extract_path jsonb_object_agg "
       "jsonb_set pg_sorted_jsonb to_jsonb pg_json_join pg_json_without pg_json_without_all "
       "pg_json_without_deep "),
    Functions{
        {Gives::kFirst},
        " abs first_value last_value nth_value nullif pg_only pg_array_join array_append array_cat "
        "array_remove array_replace pg_number "},
    Functions{{Gives::kAnyOf},
              " coalesce greatest ifnull least max min mod pg_mod pg_quotient pg_remainder "},
    Functions{{Gives::kFraction}, " ceil ceiling floor pg_round round trunc "},
};

// As the dialect writes a cast: pg_int4(x).
uint32_t OfCast(std::string_view function) {
  if (!function.starts_with("pg_")) return kUnspecified;
  const PgType* const type = FindPgType(function.substr(3));
  if (type == nullptr) return kUnspecified;
  constexpr std::array<uint32_t, 5> kVarying = {kNumeric, kBytea, kVarchar, kJson, kJsonb};
  const bool on_the_wire =
      BytesOf(static_cast<Oid>(type->oid)) > 0 || std::ranges::count(kVarying, type->oid) > 0;
  return on_the_wire ? type->oid : uint32_t{kUnspecified};
}

}  // namespace

FunctionType TypeOfFunction(std::string_view name) {
  const std::string function = absl::AsciiStrToLower(std::string(name));
  const std::string word = absl::StrCat(" ", function, " ");
  for (const Functions& functions : kFunctions) {
    if (functions.names.find(word) != std::string_view::npos) return functions.type;
  }
  const uint32_t cast = OfCast(function);
  return cast == kUnspecified ? FunctionType{} : FunctionType{Gives::kItsType, cast};
}

}  // namespace hexad::compute::sql
