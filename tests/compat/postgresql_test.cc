// The same statements to PostgreSQL and to the SQL endpoint: postgresql/compare.py says what is
// compared, and which differences are known.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "tests/unit/sql_endpoint.h"

namespace hexad::compat {
namespace {

constexpr char kFolder[] = "tests/compat/postgresql";

compute::sql::ServerOptions Options() {
  compute::sql::ServerOptions options = unit::SqlEndpoint::Defaults();
  options.place_timeout = Duration::Seconds(2);
  return options;
}

// HEXAD_AREAS: the names of some files, for these alone. HEXAD_COMPARE=all prints every answer.
TEST(PostgreSql, NothingIsSilentlyOtherwise) {
  unit::SqlEndpoint& endpoint = unit::SqlEndpoint::The(Options());
  for (const auto& entry : std::filesystem::directory_iterator(kFolder)) {
    if (entry.path().extension() == ".sql") endpoint.Make(entry.path().stem());
  }
  const char* const areas = std::getenv("HEXAD_AREAS");
  const std::string command =
      absl::StrCat("PYTHONPATH=tests /usr/bin/python3 -B ", kFolder, "/compare.py ",
                   endpoint.port(), " ", areas == nullptr ? "" : areas);
  EXPECT_EQ(std::system(command.c_str()), 0) << command;
}

}  // namespace
}  // namespace hexad::compat
