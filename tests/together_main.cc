// The main of a program that holds the tests of several files (cmake/HexadTests.cmake). Called as
// unit_path_test, it runs those of path_test.cc.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <iostream>
#include <map>
#include <string>
#include <utility>

namespace {

// Suite.Name -> the name of its file. Empty, with the reason told, if a test would never run.
std::map<std::string, std::string> FilesOfTests() {
  std::map<std::string, std::string> files;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int s = 0; s < all.total_test_suite_count(); ++s) {
    const testing::TestSuite& suite = *all.GetTestSuite(s);
    for (int t = 0; t < suite.total_test_count(); ++t) {
      const testing::TestInfo& test = *suite.GetTestInfo(t);
      const std::string name = std::string(suite.name()) + "." + test.name();
      const std::string file = std::filesystem::path(test.file()).filename();
      if (!file.ends_with("_test.cc")) {
        std::cerr << name << " stands in " << file << ": list who includes that as APART\n";
        return {};
      }
      if (!files.emplace(name, file).second) {
        std::cerr << name << " stands in " << files[name] << " and in " << file << ": rename one\n";
        return {};
      }
    }
  }
  return files;
}

// The tests are chosen by then: what is printed is the filter that the user gave.
class ShowsFilter : public testing::EmptyTestEventListener {
 public:
  explicit ShowsFilter(std::string filter) : filter_(std::move(filter)) {}
  void OnTestProgramStart(const testing::UnitTest&) override { GTEST_FLAG_SET(filter, filter_); }

 private:
  std::string filter_;
};

}  // namespace

int main(int argc, char** argv) {
  const std::string called = std::filesystem::path(argv[0]).filename();
  const std::string own = called.substr(called.find('_') + 1) + ".cc";
  testing::InitGoogleMock(&argc, argv);

  std::string others;
  bool has_own = false;
  for (const auto& [name, file] : FilesOfTests()) {
    has_own = has_own || file == own;
    if (file != own) others.append(":").append(name);
  }
  if (!has_own) {
    std::cerr << called << " runs no test of " << own << "\n";
    return 2;
  }
  const std::string asked = GTEST_FLAG_GET(filter);
  GTEST_FLAG_SET(filter, asked + (asked.find('-') == std::string::npos ? "-" : "") + others);
  testing::UnitTest::GetInstance()->listeners().Append(new ShowsFilter(asked));  // it owns that
  return RUN_ALL_TESTS();
}
