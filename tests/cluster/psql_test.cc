// psql, as Debian ships it: what people type into it (psql/session.sql), and what it says then
// (psql/session.out). After a change that is meant: HEXAD_REWRITE=1 writes that file anew.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

constexpr char kSession[] = "tests/cluster/psql/session.sql";
constexpr char kExpected[] = "tests/cluster/psql/session.out";

TEST(Psql, SaysWhatItSaidBefore) {
  ScratchCluster cluster;
  ASSERT_FALSE(HasFatalFailure());
  const std::string psql = absl::StrCat(
      "psql --no-psqlrc --echo-all 'host=127.0.0.1 user=ann dbname=main port=", cluster.sql_port(),
      "' <", kSession, " 2>&1");
  const Outcome outcome = RunProgram({"/bin/sh", "-c", psql});
  ASSERT_EQ(outcome.exit_code, 0) << outcome.Said();
  if (std::getenv("HEXAD_REWRITE") != nullptr) std::ofstream(kExpected) << outcome.out;
  std::ifstream expected(kExpected);
  EXPECT_EQ(outcome.out, std::string(std::istreambuf_iterator<char>(expected), {}));

  // The other columns of this list depend on the release of psql.
  const Outcome listed = RunProgram(
      {"/bin/sh", "-c",
       absl::StrCat("psql -XAt -h 127.0.0.1 -U ann -d main -c '\\l' -p ", cluster.sql_port())});
  EXPECT_TRUE(listed.out.starts_with("main|hexad|UTF8|")) << listed.Said();
}

}  // namespace
}  // namespace hexad::cluster_test
