// Clones come and go for as long as a compute lives: it opens each, and keeps nothing of those that
// were dropped.
#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "compute/server/open_volumes.h"
#include "tests/cluster/engine_fixture.h"

namespace hexad::compute {
namespace {

// More than are kept open at once; a thousand if HEXAD_LONG is set.
int Clones() {
  const char* const all = std::getenv("HEXAD_LONG");
  return all != nullptr && std::string(all) == "1" ? 1'000
                                                   : static_cast<int>(OpenVolumes::kMostIdle) + 16;
}

TEST_F(EngineTest, AThousandClonesComeAndGo) {
  Create();
  OpenVolumes volumes(nodes_.Connect());
  ASSERT_TRUE(volumes.StartAll({"main"}).ok());
  ASSERT_TRUE(volumes.Open("main", {}, MonotonicNow() + kPatience).ok());
  for (int i = 0; i < Clones(); ++i) {
    CloneSpec spec;
    spec.parent = "main";
    spec.name = absl::StrCat("clone", i);
    const auto cloned = volumes.CloneAndOpen(spec, kPatience);
    ASSERT_TRUE(cloned.ok()) << i << ": " << cloned.status();
    {
      const auto clone = volumes.Serve(spec.name, MonotonicNow() + kPatience);
      ASSERT_TRUE(clone.ok()) << i << ": " << clone.status();
      ASSERT_TRUE(Put(**clone, 1, "x").ok());
    }
    // Half of them without a word to the compute, as another process would.
    const absl::Status closed = i % 2 == 0 ? volumes.Close(spec.name) : absl::OkStatus();
    ASSERT_TRUE(closed.ok()) << i << ": " << closed;
    const absl::Status dropped = cluster_->Drop(spec.name, /*force=*/true);
    ASSERT_TRUE(dropped.ok()) << i << ": " << dropped;
  }
  EXPECT_LE(volumes.All().size(), OpenVolumes::kMostIdle + 1);
  EXPECT_TRUE(Eventually([&] {
    volumes.CloseDropped();
    return volumes.All().size() == 1;
  })) << "what was dropped is closed: "
      << volumes.All().size() << " are open";
  EXPECT_TRUE(volumes.Serve("main", MonotonicNow() + kPatience).ok());
}

}  // namespace
}  // namespace hexad::compute
