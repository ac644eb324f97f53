// Times and intervals in expressions. The answers are PostgreSQL 15's, but for numerics, which have
// no zeros at their end here.
#include <gmock/gmock.h>

#include "compute/sql/values/intervals.h"
#include "compute/sql/values/types.h"
#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

struct Answer {
  const char* query;
  const char* text;
};

// Whatever columns there are: the words say that these are times.
constexpr Answer kWords[] = {
    {"timestamp '2026-01-31 12:00:00' + interval '1 month'", "2026-02-28 12:00:00"},
    {"timestamp '2026-01-31 12:00:00' - interval '1 year 2 mons 3 days 04:05:06.7'",
     "2024-11-27 07:54:53.3"},
    {"'2026-01-31'::date + 7", "2026-02-07"},
    {"date '2026-01-31' - date '2025-12-25'", "37"},
    {"date '2026-01-31' - 7", "2026-01-24"},
    {"timestamp '2026-01-31 12:00:00' - timestamp '2026-01-29 18:30:00'", "1 day 17:30:00"},
    {"timestamp '2026-01-31 12:00:00' - timestamp '2026-01-31 18:30:00'", "-06:30:00"},
    {"date '2026-01-31' + interval '12 hours'", "2026-01-31 12:00:00"},
    {"interval '1 day' * 7", "7 days"},
    {"interval '1 day 12:00' / 2", "18:00:00"},
    {"3 * interval '1.5 hours'", "04:30:00"},
    {"interval '1 day' + interval '2 hours'", "1 day 02:00:00"},
    {"interval '90 minutes'", "01:30:00"},
    {"interval '1' day", "1 day"},
    {"interval '1 week ago'", "-7 days"},
    {"interval '14 months'", "1 year 2 mons"},
    {"interval '-2 hours 30 min'", "-01:30:00"},
    {"'1 day'::interval", "1 day"},
    {"interval '1 day' > interval '23 hours'", "t"},
    {"interval '1 day' < interval '25:00:00'", "t"},
    {"timestamp '2026-01-31 12:00' - timestamp '2026-01-30 11:00' > interval '1 day'", "t"},
    {"interval '25 hours' > timestamp '2026-01-31 12:00' - timestamp '2026-01-30 12:00'", "t"},
    {"extract(year from timestamp '2026-01-31 12:34:56.5')", "2026"},
    {"extract(dow from date '2026-02-01'), extract(isodow from date '2026-02-01'), extract(doy "
     "from date '2026-02-01')",
     "0|7|32"},
    {"extract(week from date '2027-01-01'), extract(isoyear from date '2027-01-01'), "
     "extract(quarter from date '2026-05-01')",
     "53|2026|2"},
    {"extract(century from date '2001-01-01'), extract(decade from date '2026-01-01')", "21|202"},
    {"date_part('month', timestamp '2026-03-31')", "3"},
    {"date_trunc('month', timestamp '2026-03-31 12:34:56.5'), date_trunc('week', timestamp "
     "'2026-03-31 12:34'), date_trunc('quarter', timestamp '2026-05-31 12:34')",
     "2026-03-01 00:00:00|2026-03-30 00:00:00|2026-04-01 00:00:00"},
    {"date_trunc('hour', timestamp '2026-03-31 12:34:56.5'), date_trunc('day', timestamp "
     "'2026-03-31 12:34:56.5') + interval '1 day'",
     "2026-03-31 12:00:00|2026-04-01 00:00:00"},
    {"to_char(timestamp '2026-03-01 15:04:05', 'Dy, DD Mon YYYY HH12:MI AM')",
     "Sun, 01 Mar 2026 03:04 PM"},
    {"to_char(timestamp '2026-03-01 00:04:05', 'FMMonth'), to_char(timestamp '2026-03-01', "
     "'MONTH|Day|dy|Q|IW|DDD|YY')",
     "March|MARCH    |Sunday   |sun|1|09|060|26"},
    {"to_char(timestamp '2026-03-01 00:04:05', '\"week\" IW \"of\" YYYY hh pm')",
     "week 09 of 2026 12 am"},
    {"to_timestamp(1767225600)::timestamp, to_timestamp(1767225600.5)::timestamp",
     "2026-01-01 00:00:00|2026-01-01 00:00:00.5"},
    {"make_date(2026, 1, 31), to_date('31.1.2026', 'DD.MM.YYYY'), to_date('20260131', 'YYYYMMDD')",
     "2026-01-31|2026-01-31|2026-01-31"},
    {"age(timestamp '2026-03-01', timestamp '2026-01-31'), age(date '2026-03-31', '2024-02-29')",
     "1 mon 1 day|2 years 1 mon 2 days"},
    {"age(timestamp '2026-01-31', '2026-03-01'), age(timestamp '2026-03-01 01:00', '2025-03-01 "
     "02:00')",
     "-1 mons -1 days|11 mons 30 days 23:00:00"},
    {"age(current_date - 3), age(now(), now())", "3 days|00:00:00"},
    {"md5('hexad')", "d3a36aefe286046df1b53329d02c0cb6"},
    {"substring('hexad' from 2 for 3), substring('hexad' from 3), substring('hexad' for 2), "
     "substring('hexad' from -1 for 4)",
     "exa|xad|he|he"},
    {"substring('order 812 of 900' from '[0-9]+'), substring('order 812' from 'order ([0-9]+)'), "
     "substring('x' from 'y')",
     "812|812|(null)"},
    {"position('a' in 'hexad'), position('zz' in 'hexad')", "4|0"},
    {"timestamp '2026-01-31 12:00:00' at time zone 'utc' is not null", "t"},
    {"(timestamp '2026-01-01' + interval '1 day')::date", "2026-01-02"},
    {"timestamp '2026-01-01' + '36 hours'::interval - interval '1 hour'", "2026-01-02 11:00:00"},
    {"timestamp '2026-01-01' + 2 * interval '1 day'", "2026-01-03 00:00:00"},
    {"current_date - current_date, current_date + 1 > current_date", "0|t"},
    {"case when date '2026-01-31' - 1 = date '2026-01-30' then 'yes' else 'no' end", "yes"},
    {"count(*) from generate_series(1,3) as n where timestamp '2026-01-01' + n * interval '1 day' "
     "> timestamp '2026-01-02'",
     "2"},
    {"max(timestamp '2026-01-01' + n * interval '1 day') from generate_series(1,3) as n",
     "2026-01-04 00:00:00"},
    {"date '2026-01-31' between date '2026-01-31' - 1 and date '2026-01-31' + 1", "t"},
    {"interval '1 day' between interval '1 hour' and interval '2 days'", "t"},
    {"timestamp '2026-01-11' - timestamp '2026-01-01' >= interval '7 days'", "t"},
    {"-1 * interval '1 day', timestamp '2026-01-02' + (-1 * interval '1 day')",
     "-1 days|2026-01-01 00:00:00"},
    {"interval '49 days' / 49", "1 day"},
    {"date '1995-01-01' < date '1994-01-01' + interval '1' year", "f"},
    {"extract(days from interval '3 days'), extract(hours from interval '3 hours')", "3|3"},
    {"-interval '1 day'", "-1 days"},
    {"date '2026-01-31' + interval '1 day'", "2026-02-01 00:00:00"},
};

constexpr char kColumns[] =
    "create table d(id int, took interval, a timestamptz, b timestamptz, day date);"
    "insert into d values"
    " (1, '2 days', '2026-01-01 00:00+00', '2026-01-12 01:00+00', '2026-01-31'),"
    " (2, '10 days 01:00', '2026-01-01 02:00+02', '2026-01-03 00:00:30+00', '2026-02-28')";
// The columns' types say it.
constexpr Answer kOfColumns[] = {
    {"took, took * 2, took / 2 from d order by id",
     "2 days|4 days|1 day;10 days 01:00:00|20 days 02:00:00|5 days 00:30:00"},
    {"sum(took), avg(took) from d", "12 days 01:00:00|6 days 00:30:00"},
    {"b - a from d order by b - a", "2 days 00:00:30;11 days 01:00:00"},
    {"id from d where b - a > interval '3 days'", "1"},
    {"id from d where b - a > '3 days' or took = interval '48 hours' order by id", "1"},
    {"b - took, b - a - took, a + took from d order by id",
     "2026-01-10 01:00:00+00|9 days 01:00:00|2026-01-03 00:00:00+00;2025-12-23 23:00:30+00|-8 days "
     "-00:59:30|2026-01-11 01:00:00+00"},
    {"max(b - a), min(b - a), sum(b - a), avg(b - a) from d",
     "11 days 01:00:00|2 days 00:00:30|13 days 01:00:30|6 days 12:30:15"},
    {"extract(epoch from b - a)::int, date_part('day', b - a) from d order by id",
     "954000|11;172830|2"},
    {"(b - a) / 2 from d order by id", "5 days 12:30:00;1 day 00:00:15"},
    {"id from d where a + interval '1 day' * id > timestamptz '2026-01-02 12:00+00'", "2"},
    {"day + 1, day - 28, day + id, day - date '2026-01-01', day + interval '1 hour' from d order "
     "by id",
     "2026-02-01|2026-01-03|2026-02-01|30|2026-01-31 "
     "01:00:00;2026-03-01|2026-01-31|2026-03-02|58|2026-02-28 01:00:00"},
    {"b::date - a::date from d order by id", "11;2"},
    {"id + 1 - 2, id * 2 - id from d order by id", "0|1;1|2"},
    {"id, row_number() over (order by b - a desc) from d order by id", "1|1;2|2"},
    {"date_trunc('month', b), count(*) from d group by 1", "2026-01-01 00:00:00+00|2"},
    {"took / 2.0, (b - a) / 4.0 from d order by id",
     "1 day|2 days 18:15:00;5 days 00:30:00|12:00:07.5"},
    {"a + took * 2 - took from d order by id", "2026-01-03 00:00:00+00;2026-01-11 01:00:00+00"},
    {"b - lag(b) over (order by id) from d order by id", "(null);-9 days -00:59:30"},
    {"b - lag(b, 1) over (order by id), b - lead(b, 1, a) over (order by id) from d order by id",
     "(null)|9 days 00:59:30;-9 days -00:59:30|2 days 00:00:30"},
    {"coalesce(b, now()) - a from d order by id", "11 days 01:00:00;2 days 00:00:30"},
    {"id from d where day < date '2026-01-30' + interval '1 day'", ""},
    {"id from d where day >= date '2026-02-28' - interval '28 days' order by id", "1;2"},
    {"id from d order by timestamptz '2026-02-01' - b", "1;2"},
    {"max(timestamptz '2026-02-01' - b) from d", "28 days 23:59:30"},
};

class SqlTimesTest : public unit::SqlEndpointTest {
 protected:
  std::string Text(const std::string& query) {
    const unit::PqAnswer answer = client_->Ask(query);
    return answer.ok() ? answer.Text() : answer.message;
  }
  const std::unique_ptr<unit::PqClient> client_ = Client();
};

TEST_F(SqlTimesTest, SumsAreWhatTheWordsSay) {
  for (const auto& [query, text] : kWords) {
    EXPECT_EQ(Text(absl::StrCat("select ", query)), text) << query;
  }
}

TEST_F(SqlTimesTest, SumsAreWhatTheColumnsSay) {
  ASSERT_TRUE(client_->Ask(kColumns).ok());
  for (const auto& [query, text] : kOfColumns) {
    EXPECT_EQ(Text(absl::StrCat("select ", query)), text) << query;
  }
}

TEST_F(SqlTimesTest, DriversAreToldTheirTypes) {
  ASSERT_TRUE(client_->Ask(kColumns).ok());
  const auto types = client_->Ask(
      "select now() - interval '1 day', date_trunc('day', now()), b - a, took, day + 1, day - day,"
      " extract(year from a), sum(took) over (), day + interval '1 hour' from d");
  EXPECT_THAT(types.types, testing::ElementsAre(kTimestamptz, kTimestamptz, kInterval, kInterval,
                                                kDate, kInt4, kNumeric, kInterval, kTimestamp));
}

TEST_F(SqlTimesTest, ParametersAreWhatIsAddedToATime) {
  ASSERT_TRUE(client_->Ask(kColumns).ok());
  const auto ask = [&](const char* query, const char* value) {
    return client_->AskWith(query, {value}).Text();
  };
  EXPECT_EQ(ask("select b + $1 from d where id = 1", "1 day"), "2026-01-13 01:00:00+00");
  EXPECT_EQ(ask("select b - $1::interval from d where id = 1", "25 hours"),
            "2026-01-11 00:00:00+00");
  EXPECT_EQ(ask("select day + $1 from d where id = 1", "2"), "2026-02-02");
  EXPECT_EQ(ask("select took * $1 from d where id = 1", "2"), "4 days");
  EXPECT_EQ(ask("select id from d where took > $1", "3 days"), "2");
  EXPECT_EQ(ask("select id from d where took > '3 days' and id < $1 order by took", "9"), "2");
  EXPECT_EQ(ask("select timestamp '2026-01-01' + $1 * interval '1 minute'", "90"),
            "2026-01-01 01:30:00");
}

// SQLite looks for a range of the index only if the comparison is the column's own.
TEST_F(SqlTimesTest, ARangeOfTimesUsesItsIndex) {
  ASSERT_TRUE(client_->Ask(kColumns).ok());
  client_->Ask("create index of_a on d(a)");
  EXPECT_THAT(Text("explain query plan select id from d where a > now() - interval '7 days'"),
              testing::HasSubstr("USING INDEX of_a (a>?)"));
}

TEST_F(SqlTimesTest, WhatIsNoTimeIsAnError) {
  ASSERT_TRUE(client_->Ask(kColumns).ok());
  EXPECT_EQ(Text("select interval '1 fortnight'"),
            "invalid input syntax for type interval: \"1 fortnight\"");
  EXPECT_THAT(Text("select a - 1 from d"), testing::StartsWith("operator does not exist"));
  EXPECT_EQ(Text("select timestamp '9999-12-31' + interval '1 day'"), "timestamp out of range");
  EXPECT_EQ(Text("select interval '1 day' / 0"), "division by zero");
  EXPECT_EQ(client_->Ask("select now() at time zone 'Europe/Berlin'").sqlstate, "0A000");
  EXPECT_EQ(Text("select null::timestamp + interval '1 day' is null"), "t");
}

TEST_F(SqlTimesTest, ADefaultMayBeComputed) {
  ASSERT_TRUE(
      client_
          ->Ask("create table p(id int, ends timestamptz default now() + interval '30 days',"
                " took interval default interval '1' day not null, day date default current_date - "
                "1)")
          .ok());
  client_->Ask("insert into p(id) values (1)");
  EXPECT_EQ(Text("select ends > now() + interval '29 days', took, day < current_date from p"),
            "t|1 day|t");
  client_->Ask("alter table p add column more interval default '2 hours'");
  EXPECT_EQ(Text("select more from p where more < '1 day'"), "02:00:00");
}

// A day's text is shorter than its midnight's, and each column keeps its own.
TEST_F(SqlTimesTest, DaysAndTimestampsMeet) {
  ASSERT_TRUE(client_->Ask("create table m(id int, day date, at timestamp)").ok());
  client_->Ask("insert into m values (1, date '2026-01-30' + interval '1 day', date '2026-01-31')");
  const char* const equal[] = {"date_trunc('month', at) = date '2026-01-01'",
                               "at = day",
                               "day = date_trunc('day', at)",
                               "at = '2026-01-31'",
                               "day = '2026-01-31'",
                               "day >= date_trunc('day', at)",
                               "day between date '2026-01-31' - interval '1 day' and at"};
  for (const char* condition : equal) {
    EXPECT_EQ(Text(absl::StrCat("select id from m where (", condition, ")")), "1") << condition;
  }
  EXPECT_EQ(Text("update m set day = at + interval '1 day', at = day + interval '1 day'"
                 " returning day, at"),
            "2026-02-01|2026-02-01 00:00:00");
  EXPECT_EQ(Text("select id from m where day = '2026-02-01' and at = '2026-02-01'"), "1");
}

TEST_F(SqlTimesTest, ResultsAreCalledAsThere) {
  const std::unique_ptr<PGresult, void (*)(PGresult*)> result(
      PQexec(client_->raw(), "select extract(year from now()), now() - now()"), PQclear);
  EXPECT_STREQ(PQfname(result.get(), 0), "extract");
  EXPECT_STREQ(PQfname(result.get(), 1), "?column?");
}

TEST_F(SqlTimesTest, WhatWasInConflictMayBeAdded) {
  client_->Ask("create table w(id int primary key, took interval)");
  client_->Ask("insert into w values (1, '1 day')");
  EXPECT_EQ(Text("insert into w values (1, '2 days') on conflict (id) do update set took = w.took +"
                 " excluded.took returning took"),
            "3 days");
}

TEST_F(SqlTimesTest, HostileValuesAreErrors) {
  EXPECT_FALSE(
      client_->Ask(absl::StrCat("select now()", std::string(100'000, '+'), "1")).message.empty());
  EXPECT_FALSE(
      client_->Ask(absl::StrCat("select ", std::string(5000, '('), "1 + 1", std::string(5000, ')')))
          .ok());
  const std::string signs(100'000, '+');
  EXPECT_FALSE(client_->Ask(absl::StrCat("copy (select now()", signs, "1) to stdout")).ok());
  std::string mixed;
  for (int i = 0; i < 900; ++i) absl::StrAppend(&mixed, signs.substr(0, 99), "~");
  EXPECT_FALSE(client_->Ask(absl::StrCat("select now()", mixed, "1")).ok());
  for (const char* query :
       {"interval 'inf:0 -inf:0'", "current_date - 1e300", "interval '1 day' * 1e300",
        "interval '1 day' / 1e-300", "to_timestamp(1e300)", "make_date(2026, 2, 30)",
        "make_date(1, 1, 9223372036854775807)", "to_date('x', 'YYYY')",
        "to_date('2026', 'YYYY HH')", "interval 'nan days'"}) {
    EXPECT_FALSE(client_->Ask(absl::StrCat("select ", query)).ok()) << query;
  }
}

// Columns may be called as types and functions are.
TEST_F(SqlTimesTest, NamesStayNames) {
  ASSERT_TRUE(client_->Ask("create table n(date text, time int, interval int, position int)").ok());
  client_->Ask("insert into n values ('x', 5, 7, 9)");
  EXPECT_EQ(Text("select date, time - 1, interval + 1, position - interval, n.time * 2 from n"),
            "x|4|8|2|10");
}

TEST(Interval, OfAnyBytesIsReadOrNot) {
  for (const char* text :
       {"", " ", "-", ".", "1", "1 1", "day", "1e5 days", "1:2:3:4", ":", "1:-2",
        "99999999999999999999 years", "1 day ago ago", "2026-01-31", "infinity"}) {
    const auto interval = ReadInterval(text);
    EXPECT_EQ(WriteInterval(interval.value_or(Interval{0, 0, 1'000'000})), "00:00:01") << text;
  }
}

}  // namespace
}  // namespace hexad::compute::sql
