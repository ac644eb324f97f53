// Django, as Debian has it, on `hexad postgres`: its migrations, and the tests of an application
// (django/shop), which knows nothing of Hexad.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "servers/engines/engine.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

constexpr char kPython[] = "/usr/bin/python3";  // whose packages are Debian's

TEST(Django, MigratesAndPassesAnApplicationsTests) {
  const Outcome there = RunProgram({kPython, "-c", "import django, psycopg2"});
  if (there.exit_code != 0 || !servers::Postgres().IsInstalled()) {
    GTEST_SKIP() << "next: cluster-scripts/install --test\n" << there.Said();
  }
  ScratchCluster cluster;
  ASSERT_FALSE(HasFatalFailure());
  const Outcome served = cluster.Run({"postgres", "--json"}, 120);
  ASSERT_EQ(served.exit_code, 0) << served.Said();
  const auto address = launcher::ParseAddress(served.Json().value("address", ""));
  ASSERT_TRUE(address.has_value()) << served.Said();
  for (const char* command : {"migrate", "test"}) {
    const Outcome outcome =
        RunProgram({"/usr/bin/env", "PYTHONPATH=tests/cluster/django", "PYTHONDONTWRITEBYTECODE=1",
                    "DJANGO_SETTINGS_MODULE=settings", absl::StrCat("PGPORT=", address->port),
                    kPython, "-m", "django", command, "shop"},
                   200);
    EXPECT_EQ(outcome.exit_code, 0) << outcome.Said();
  }
}

}  // namespace
}  // namespace hexad::cluster_test
