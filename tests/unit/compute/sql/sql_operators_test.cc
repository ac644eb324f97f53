// Operators, casts and names whose meaning hangs on types. The answers are PostgreSQL 15's, but for
// numerics, which have no zeros at their end here.
#include <gmock/gmock.h>

#include "compute/sql/values/json_values.h"
#include "compute/sql/values/types.h"
#include "tests/unit/sql_answers.h"

namespace hexad::compute::sql {
namespace {

using ::testing::ElementsAre;
using unit::PqAnswer;
using Answer = unit::SqlAnswer;

constexpr char kTables[] =
    "create table t(id int primary key, name text, data jsonb, js json, tags text[], nums int[], "
    "active bool,"
    " price numeric(10,2), f float8, at timestamptz, \"createdAt\" timestamptz);"
    "insert into t values (1, 'bob', '{\"on\":true,\"age\":30,\"home\":{\"city\":\"x\"}}',"
    " '{\"b\":1}', '{a,b}', '{5,6}', true, 3.00, 2.5, '2026-01-31 12:00+00', null)";

constexpr Answer kJsonAnswers[] = {
    {"data from t", R"({"on": true, "age": 30, "home": {"city": "x"}})"},
    {"data - 'on' - 'home' from t", R"({"age": 30})"},
    {"data - '{on,home}'::text[] from t", R"({"age": 30})"},
    {R"('["a","b","a"]'::jsonb - 'a', '[1,2,3]'::jsonb - 0, '[1,2,3]'::jsonb - -1)",
     R"(["b"]|[2, 3]|[1, 2])"},
    {R"(data || '{"age": 31}' || '{"z":1.50}'::jsonb from t)",
     R"({"z": 1.50, "on": true, "age": 31, "home": {"city": "x"}})"},
    {R"('[1]'::jsonb || '2', '1'::jsonb || '2', '{"a":1}'::jsonb || '[]')",
     R"([1, 2]|[1, 2]|[{"a": 1}])"},
    {R"(coalesce(data, '{}') - 'on' - 'home', coalesce(js::jsonb, '{}') || '{"c":2}' from t)",
     R"({"age": 30}|{"b": 1, "c": 2})"},
    {R"(case when active then '{"b":1}' else data end || '{"c":2}' from t)", R"({"b": 1, "c": 2})"},
    {"name || data || '{}' from t where id = 1 and name || ' ' || active = 'bob true'",
     R"(bob{"on": true, "age": 30, "home": {"city": "x"}}{})"},
    {"name || js, js || 'x' from t", R"(bob{"b":1}|{"b":1}x)"},
    {"data->'home'->>'city', data->>'on', data->'age', data->>'none' from t", "x|true|30|(null)"},
    {R"('[1,[2,3]]'::json->1->>-1, '{"a.b":null}'::json->'a.b', '{"a":null}'::json->>'a')",
     "3|null|(null)"},
    {"id from t where data->>'age' = '30' and data->>'on' = 'true'", "1"},
    {"(data->>'age')::int + 1, 'is ' || (data->>'age') from t", "31|is 30"},
    {"json_extract(data, '$.home.city') from t", "x"},  // SQLite's paths
    {"data->>'$.home.city' from t", "0A000"},
    {R"(id from t where data = '{"home":{"city":"x"},"age":30,"on":true}')", "1"},
    {R"('{"b":1,"a":"\u00e9\"","b":2}'::jsonb, '{"b":1, "a":2}'::json)",
     R"({"a": "é\"", "b": 2}|{"b":1, "a":2})"},
    {R"('{"a":[1,{"b":2}]}'::jsonb #>> '{a, 1, b}', '{"a":[1]}'::jsonb #> '{a,-1}', data #> '{a,b}')"
     " from t",
     "2|1|(null)"},
    {R"(data @> '{"home":{}}', data @> '{"age":30.0}', data @> '{"age":3}', '{"on":true}' <@ data)"
     " from t",
     "t|t|f|t"},
    {R"('[1,2,[1,3]]'::jsonb @> '[[1]]', '[1]'::jsonb @> '1', '1'::jsonb @> '[1]')"
     R"(, '[[1]]'::jsonb @> '1', '{"a":1}'::jsonb @> '[]')",
     "t|t|f|f|f"},
    {"d @> d from (select (select jsonb_agg(g) from generate_series(1, 50000) g) as d) s", "t"},
    {"d @> d from (select (repeat('[', 900) || '\"' || repeat('x', 1000000) || '\"' ||"
     " repeat(']', 900))::jsonb as d) s",
     "54000"},
    {"data ? 'on', data ? 'off', '[\"a\"]'::jsonb ? 'a' from t", "t|f|t"},
    {"data->'age' > '5', data->'age' between '5' and '100', '\"5\"' < data->'age' from t", "t|t|t"},
    {"v::jsonb from unnest('{10,9,[1],true,null,\"{}\"}'::text[]) as v order by v::jsonb desc",
     "(null);{};[1];true;10;9"},
    {"v from (select '10' as v union select '9') s order by v::jsonb", "9;10"},
    {"data <> '{}' from t", "t"},
    {"data @> 'x' from t", "22P02"},
    {"'{a'::jsonb", "22P02"},
    {"'1'::jsonb - 'a'", "22023"},
    {"'{}'::jsonb - 1", "22023"},
    {"js - 'b' from t", "42883"},
    {"data + 1 from t", "42883"},
    {"id from t where data->>'age' > 5", "42883"},
    {"id from t where 30 = (data->>'age')", "42883"},
    {"id from t where data->>'age' in (30, 31) or data->>'age' not between 1 and 2", "42883"},
    {"id from t where data->>'age' in ('30') and data->>'age' between '3' and '4'", "1"},
    {"data || (select max(x) from (select nullif(iif(1, name, ''), '') as x from t)) from t",
     "0A000"},
};

constexpr Answer kArrayAnswers[] = {
    {"tags || '{c,d}', tags || name, name || tags, tags || tags from t",
     "{a,b,c,d}|{a,b,bob}|{bob,a,b}|{a,b,a,b}"},
    {"nums || 7, 4 || nums, null || nums from t", "{5,6,7}|{4,5,6}|{5,6}"},
    {"coalesce(tags, '{}') || '{c}', 'c' = any(tags || 'c'::text) from t", "{a,b,c}|t"},
    {"tags || 'c' from t", "22P02"},
    {"tags - 'a' from t", "42883"},
    {"tags @> '{b}', tags @> '{c}', tags @> '{}', tags <@ array['a','b','c'], tags && '{\"b\",c}'"
     " from t",
     "t|f|t|t|t"},
    {"'{a,null}'::text[] @> '{null}', '{}'::text[] && '{}', nums && array[6], nums @> null from t",
     "f|f|t|(null)"},
    {"tags[1] from t", "a"},
    {"nums[2], nums[1] = 5, nums[1] + 1, nums[3] from t", "6|t|6|(null)"},
    {"id from t where nums[2] = '6' and tags[2] = 'b'", "1"},
    {"(array[4,5])[2] > 4", "t"},
    {"array_append(nums, 7), array_prepend(4, nums), array_cat(nums, '{7}'), array_remove(nums, 5),"
     " array_replace(nums, 5, 7), array_position(nums, 6), array_position(nums, 7) from t",
     "{5,6,7}|{4,5,6}|{5,6,7}|{6}|{7,6}|2|(null)"},
    {"array_append(null::int[], 1), array_append('{a}'::text[], 'b,c'), array_append(tags, null),"
     " array_remove('{a,NULL}'::text[], null), array_cat(null, nums) from t",
     "{1}|{a,\"b,c\"}|{a,b,NULL}|{a}|{5,6}"},
    {"string_to_array('a,b,,c', ','), string_to_array('a,b,', ','), string_to_array('äb', null),"
     " string_to_array('abc', ''), string_to_array('', ','), string_to_array('a,b', ',', 'b')",
     "{a,b,\"\",c}|{a,b,\"\"}|{ä,b}|{abc}|{}|{a,NULL}"},
    {"(string_to_array('a,b', ','))[2], 'b' = any(string_to_array('a,b', ','))", "b|t"},
};

constexpr Answer kCastAnswers[] = {
    {"cast(at as date), cast('true' as boolean), cast(f as int), cast(3 as numeric(5,1)) from t",
     "2026-01-31|t|2|3"},
    {"cast('30313233343536373839616263646566' as uuid)", "30313233-3435-3637-3839-616263646566"},
    {"cast('{\"a\":1}' as jsonb), cast('{1,2}' as int[]), cast('abc' as varchar(2))",
     "{\"a\": 1}|{1,2}|ab"},
    {"cast(cast('7' as int) as text) || 'a', cast(cast(2.5 as int) as float8) / 2", "7a|1.5"},
    {"now() - cast('1 day' as interval) < now()", "t"},
    {"cast('x' as int)", "22P02"},
    {"cast('1x' as unsigned)", "1"},  // a type that only SQLite knows
    {"2.5::int, 3.5::int, (-2.5)::int, 2.5::float8::int, 3.5::float8::int", "3|4|-3|2|4"},
    {"f::int, (f + 1)::int, price::int from t", "2|4|3"},
    {"avg(x)::int from (select 2 as x union select 3)", "3"},
    {"1.005::numeric(5,2), 123.456::numeric(5,1), 2.5::numeric(3,0)", "1.01|123.5|3"},
    {"active::text, cast(active as text), active::varchar(2), at::text, 1e20::float8::text from t",
     "true|true|tr|2026-01-31 12:00:00+00|1e+20"},
    {"'is ' || active || '!', active || '' from t", "is true!|true"},
    {"'abc'::char, 'abc'::char(2), 'éab'::varchar(2)", "a|ab|éa"},
};

constexpr Answer kNumberAnswers[] = {
    {"count(*) from t having count(*) > '0'", "1"},
    {"count(*) from t having count(*) > '5'", ""},
    {"id from t where extract(year from at) = '2026'", "1"},
    {"id - '-5', id -'-5', f * '2.5', f > ' 2 ' from t", "6|6|6.25|t"},
    {"id from t where id = 'one'", "22P02"},
    {"id from t where at > 'soon' or active = 'perhaps'", "22007"},
};

constexpr Answer kQuotients[] = {
    {"1 / 0", "22012"},
    {"price % (id - 1) from t", "22012"},
    {"f / 0 from t", "22012"},
    {"mod(5, 0)", "22012"},
    {"id / nullif(id - 1, 0), case when id > 1 then 1 / (id - 1) end from t", "(null)|(null)"},
    {"sum(id) / count(*), null / 0 from t where id > 1", "(null)|(null)"},
    {"7 / id / 2, 7 * id / 2 * 2, 100 / -(id + 6) % 5, -7 / (id + 1), 7 + 7 / (id + 1) from t",
     "3|6|-4|-3|10"},
    {"price / 2, price * id / 2, price % 2, 7.5 % 2, 7 % 2, price / (id + 1) from t",
     "1.5|1.5|1|1.5|1|1.5"},
    {"mod(7, 2), mod(7.5, 2), mod(-7, 3), 0.3 % 0.1, div(7.5, 2)", "1|1.5|-1|0|3"},
    {"'x' || 7 / id || 'y' from t", "x7y"},
    {"(-9223372036854775807 - 1) / -1", "22003"},
};

constexpr Answer kNames[] = {
    {"count(*)::int, t.id::text, \"createdAt\"::date, avg(f)::numeric(10,2), string_agg(name, ',')",
     "count|id|createdAt|avg|string_agg"},
    {"id as totalCount, id as \"totalCount\", id totalCount, (id)::int, cast(id as text)",
     "totalcount|totalCount|totalcount|id|id"},
    {"'5'::int, (id + 1)::text, '5'::text::int, null::date, name::varchar(3)",
     "int4|text|int4|date|name"},
    {"nums[1], nums[1]::text, data->'a', (data->>'a')::int, nums[1] + 1",
     "nums|nums|?column?|int4|?column?"},
    {"count(*) over (), max(id) filter (where true)::int, case when true then id::int else 1 end,"
     " case when active then 1 else f end::int",
     "count|max|case|f"},
};

class SqlOperatorsTest : public unit::SqlAnswersTest {
 protected:
  SqlOperatorsTest() : SqlAnswersTest(kTables) {}
  std::string NamesOf(const std::string& query) {
    const std::unique_ptr<PGresult, void (*)(PGresult*)> result(
        PQexec(client_->raw(), query.c_str()), PQclear);
    std::string names;
    for (int i = 0; i < PQnfields(result.get()); ++i) {
      absl::StrAppend(&names, i == 0 ? "" : "|", PQfname(result.get(), i));
    }
    return names;
  }
};

TEST_F(SqlOperatorsTest, JsonIsTakenApartAndPutTogether) { Check(kJsonAnswers); }
TEST_F(SqlOperatorsTest, ArraysGrowAndHaveElements) { Check(kArrayAnswers); }
TEST_F(SqlOperatorsTest, ACastIsOneHoweverItIsWritten) { Check(kCastAnswers); }
TEST_F(SqlOperatorsTest, ANumberInQuotesIsANumberBesideOne) { Check(kNumberAnswers); }

TEST_F(SqlOperatorsTest, DivisionIsPostgreSQLs) { Check(kQuotients); }

TEST_F(SqlOperatorsTest, ResultsHaveTheirOperandsNames) {
  for (const auto& [query, names] : kNames) {
    EXPECT_EQ(NamesOf(absl::StrCat("select ", query, " from t group by id")), names) << query;
  }
  EXPECT_EQ(NamesOf("select * from (select id as userId from t) x"), "userid");
}

// What a statement does not understand it must not write.
TEST_F(SqlOperatorsTest, UpdatesKeepWhatIsThere) {
  EXPECT_EQ(client_->Ask("update t set data = data - 'on' - 'home' returning data").Text(),
            R"({"age": 30})");
  const auto ask = [&](const std::string& sql, const std::string& value) {
    const PqAnswer answer = client_->AskWith(sql, {value});
    return answer.ok() ? answer.Text() : answer.sqlstate;
  };
  EXPECT_EQ(ask("update t set data = data || $1 returning data", R"({"a":1})"),
            R"({"a": 1, "age": 30})");
  EXPECT_EQ(ask("update t set data = data - $1 returning data", "age"), R"({"a": 1})");
  EXPECT_EQ(ask("update t set tags = tags || $1 returning tags", "{c}"), "{a,b,c}");
  EXPECT_EQ(ask("select id from t where tags = $1", R"({"a","b","c"})"), "1");  // as node writes it
  EXPECT_EQ(ask("update t set data = cast($1 as jsonb) returning data", R"({"b":2,"a":1})"),
            R"({"a": 1, "b": 2})");
  EXPECT_EQ(ask("select id from t where data->>'a' = $1", "1"), "1");
  EXPECT_EQ(ask("select data->>$1 from t", "b"), "2");
  EXPECT_EQ(ask("select data #>> $1 from t", "{ b }"), "2");
  EXPECT_EQ(ask("select id from t where data @> $1", R"({"a":1})"), "1");
  EXPECT_EQ(ask("select id from t where tags @> $1", R"({"c"})"), "1");
  EXPECT_EQ(ask("update t set data = $1", "{no json"), "22P02");
  EXPECT_EQ(client_->Ask("update t set data = '{no json'").sqlstate, "22P02");
  EXPECT_EQ(client_->Ask("insert into t(id, js) values (2, 'none')").sqlstate, "22P02");
  EXPECT_EQ(client_->Ask("update t set js = js - 'b'").sqlstate, "42883");
  EXPECT_EQ(client_->Ask("update t set id = data->>'a'").sqlstate, "42804");
  EXPECT_EQ(client_->Ask("update t set id = (data->>'a')::int returning id").Text(), "1");
  EXPECT_EQ(client_->Ask("select data, js, tags from t").Text(),
            R"({"a": 1, "b": 2}|{"b":1}|{a,b,c})");
}

TEST_F(SqlOperatorsTest, EqualArraysAreEqualHoweverTheyAreWritten) {
  client_->Ask("update t set nums = '{ 1, 2 ,NULL}', tags = '{\"a,b\", \"c\",\"null\",\"\", d e}'");
  EXPECT_EQ(client_->Ask("select nums, tags, nums[2] from t").Text(),
            R"({1,2,NULL}|{"a,b",c,"null","","d e"}|2)");
  EXPECT_EQ(client_->Ask("update t set nums = '{{1, 2},{3,4}}'").sqlstate, "0A000");
  client_->Ask("update t set tags = '{}'");
  EXPECT_EQ(client_->Ask("select tags from t where tags = '{ }'").Text(), "{}");
}

TEST_F(SqlOperatorsTest, AnArrayIsDeclaredWithSizes) {
  const PqAnswer made = client_->Ask(
      "create table s(a int[3], b int[][], c varchar(5)[] default '{}', d numeric(10,2)[2][2]);"
      "alter table s add column e int[4];"
      "insert into s(a, b, d) values ('{1,2,3}', '{1,2}', '{1.5}')");
  EXPECT_TRUE(made.ok()) << made.message;
  EXPECT_EQ(client_->Ask("select a[2] + 1, b, c, d from s where 2 = any(a)").Text(),
            "3|{1,2}|{}|{1.50}");
}

TEST_F(SqlOperatorsTest, ParametersAreNumbersBesideNumbers) {
  for (const char* condition :
       {"round(avg(f)::numeric, 1) >= $1", "floor(sum(f)) = $1", "ceil(avg(f)) - 1 = $1",
        "mod(5, 3) = $1", "max(strpos(name, 'o')) = $1", "max(array_length(tags, 1)) = $1"}) {
    const std::string sql = absl::StrCat("select count(*) from t having ", condition);
    EXPECT_EQ(client_->AskWith(sql, {"2"}).Text(), "1") << condition;
  }
}

TEST_F(SqlOperatorsTest, DriversAreToldTheirTypes) {
  const PqAnswer answer = client_->Ask(
      "select data->'home', js->'b', data->>'age', data - 'on', nums[1], data || '{}', avg(id),"
      " avg(f), '{}'::json, cast(f as text) from t group by id");
  EXPECT_THAT(answer.types, ElementsAre(kJsonb, kJson, kText, kJsonb, kInt4, kJsonb, kNumeric,
                                        kFloat8, kJson, kText));
}

// A table that a query makes, a view, an index and a check have the same operators.
TEST_F(SqlOperatorsTest, DefinitionsMeanTheSame) {
  client_->Ask("create table s as select price / 2 as half, active::text as a from t");
  client_->Ask("create view v as select price / 2 as half, data - 'on' - 'age' as d from t");
  EXPECT_EQ(client_->Ask("select half, a from s").Text(), "1.5|true");
  EXPECT_EQ(client_->Ask("select half, d from v").Text(), R"(1.5|{"home": {"city": "x"}})");
  EXPECT_TRUE(client_->Ask("create index of_age on t ((data->>'age'))").ok());
  EXPECT_THAT(client_->Ask("explain query plan select id from t where data->>'age' = '30'").Text(),
              testing::HasSubstr("of_age"));
  client_->Ask("create table c(data jsonb default '{\"a\":\"it''s\"}' check (data->>'a' <> 'b'))");
  EXPECT_EQ(client_->Ask("insert into c values ('{\"a\":\"b\"}')").sqlstate, "23514");
  client_->Ask("alter table c add column more jsonb default '{\"b\":1,\"a\":2}'");
  client_->Ask("insert into c default values");
  EXPECT_EQ(client_->Ask("select more from c").Text(), R"({"a": 2, "b": 1})");
  EXPECT_EQ(client_->Ask("select data->>'a' from c").Text(), "it's");
}

TEST(Json, ValuesHaveAnOrder) {
  const std::vector<std::string> in_order = {"null",
                                             "\"a\"",
                                             "\"b\"",
                                             "-1",
                                             "2",
                                             "9007199254740992",
                                             "9007199254740993",
                                             "1e30",
                                             "false",
                                             "true",
                                             "[2]",
                                             "[1, 2]",
                                             "{}",
                                             "{\"a\": 1}",
                                             "{\"a\": 2}",
                                             "{\"b\": 0}",
                                             "{\"a\": 1, \"b\": 1}"};
  for (size_t i = 0; i < in_order.size(); ++i) {
    for (size_t j = 0; j < in_order.size(); ++j) {
      const int order = CompareJson(in_order[i], in_order[j]);
      EXPECT_EQ((order > 0) - (order < 0), (i > j) - (i < j)) << in_order[i] << in_order[j];
    }
  }
  EXPECT_EQ(CompareJson("1", "1.0"), 0);
}

TEST(Json, DeepOrBrokenTextIsNone) {
  const std::string open(1'000, '[');
  const std::string close(1'000, ']');
  EXPECT_TRUE(ReadJson(open + close, JsonKeys::kOnce).has_value());
  for (const std::string& text :
       {"[" + open + close + "]", open, std::string(), std::string("{\"a\"}"), std::string("[1,]"),
        std::string("\"\xff\""), std::string("nul"), std::string("1 2")}) {
    EXPECT_FALSE(ReadJson(text, JsonKeys::kOnce).has_value()) << text.substr(0, 10);
  }
}

}  // namespace
}  // namespace hexad::compute::sql
