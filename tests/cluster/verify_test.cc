// `hexad verify --ack-log` after later runs have overwritten every record of the log.
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

class VerifyAckLog : public testing::Test {
 protected:
  void Hexad(const std::vector<std::string>& arguments) const {
    const Outcome outcome = folder_.Run(arguments);
    EXPECT_EQ(outcome.exit_code, 0) << outcome.Said();
  }
  std::string Path(const std::string& name) const { return folder_.root() + "/" + name; }

  // Three MTRs overwrite all of an earlier run.
  void Write(const std::string& volume, const std::string& log,
             std::vector<std::string> words = {}) const {
    words.insert(words.begin(),
                 {"bench", "write", "--volume", volume, "--seconds", "1", "--rate", "200",
                  "--pages", "4", "--record-bytes", "4096", "--ack-log", Path(log)});
    Hexad(words);
  }
  // Expects verify to count every MTR of the log under the JSON field `verdict`.
  void ExpectAll(const std::string& verdict, const std::string& volume,
                 const std::string& log) const {
    const Outcome verify = folder_.Run({"verify", volume, "--ack-log", Path(log), "--json"}, 90);
    EXPECT_EQ(verify.exit_code, verdict == "present" || verdict == "undone" ? 0 : 1)
        << verify.Said();
    EXPECT_EQ(verify.Json().at(verdict), verify.Json().at("acked")) << log << ": " << verify.Said();
    EXPECT_EQ(verify.Json().at("pages_different"), 0) << log;
  }

  const ScratchFolder folder_;
};

TEST_F(VerifyAckLog, FindsARunThatARestoredDirectoryLost) {
  Hexad({"up"});
  Write("bench", "kept");
  const std::string kept_lsn = folder_.Run({"history", "bench", "--json"}).Json().at("vdl").dump();
  Hexad({"down"});
  ASSERT_EQ(RunProgram({"/bin/cp", "-a", folder_.cluster(), Path("copy")}).exit_code, 0);
  Hexad({"up"});
  Write("bench", "lost");
  Hexad({"down"});
  std::filesystem::remove_all(folder_.cluster());
  std::filesystem::rename(Path("copy"), folder_.cluster());
  Hexad({"up"});
  Write("bench", "later");  // with the lost run's epoch number and LSNs
  ExpectAll("present", "bench", "kept");
  ExpectAll("missing", "bench", "lost");

  Hexad({"clone", "bench", "clone"});
  Write("clone", "of-clone", {"--force"});  // the compute writes a new clone
  ExpectAll("present", "clone", "later");

  Hexad({"backtrack", "bench", "--to", kept_lsn});
  Write("bench", "kept");
  ExpectAll("present", "bench", "kept");
  ExpectAll("undone", "bench", "later");
  ExpectAll("missing", "bench", "lost");
  ExpectAll("missing", "bench", "of-clone");

  folder_.Write("legacy", "2 1 0-1000.5.00000000000000aa\n");
  ExpectAll("unproven", "bench", "legacy");
}

}  // namespace
}  // namespace hexad::cluster_test
