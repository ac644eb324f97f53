// node-postgres, as npm has it: node_postgres/session.js says what it does. Its packages are
// installed into the build folder, once for each lock file.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>

#include "absl/strings/str_cat.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;

const fs::path kSources = "tests/cluster/node_postgres";
const fs::path kInstalled = fs::path(BinDir()) / "../node_postgres";

std::string TextOf(const fs::path& file) {
  std::ifstream in(file);
  return {std::istreambuf_iterator<char>(in), {}};
}

// Why it cannot be run here; empty: it can.
std::string Install() {
  for (const char* program : {"node", "npm"}) {
    if (RunProgram({"/usr/bin/env", program, "--version"}).exit_code != 0) {
      return absl::StrCat(program, " is missing; next: apt install nodejs npm");
    }
  }
  const fs::path done = kInstalled / "installed.json";  // what of
  if (TextOf(done) == TextOf(kSources / "package-lock.json")) return "";
  fs::create_directories(kInstalled);
  for (const char* file : {"package.json", "package-lock.json"}) {
    fs::copy_file(kSources / file, kInstalled / file, fs::copy_options::overwrite_existing);
  }
  const Outcome npm = RunProgram({"/usr/bin/env", "npm", "ci", "--prefix", kInstalled,
                                  "--ignore-scripts", "--no-audit", "--no-fund"},
                                 120);
  if (npm.exit_code != 0) return absl::StrCat("npm cannot install it: ", npm.Said());
  fs::copy_file(kInstalled / "package-lock.json", done, fs::copy_options::overwrite_existing);
  return "";
}

TEST(NodePostgres, DoesWhatAnApplicationDoes) {
  const std::string missing = Install();
  if (!missing.empty()) GTEST_SKIP() << missing;
  ScratchCluster cluster;
  ASSERT_FALSE(HasFatalFailure());
  const Outcome outcome = RunProgram(
      {"/usr/bin/env", absl::StrCat("NODE_PATH=", (kInstalled / "node_modules").string()),
       "PGHOST=127.0.0.1", absl::StrCat("PGPORT=", cluster.sql_port()), "PGUSER=node",
       "PGDATABASE=main", "node", "--test", kSources / "session.js"},
      120);
  EXPECT_EQ(outcome.exit_code, 0) << outcome.Said();
}

}  // namespace
}  // namespace hexad::cluster_test
