// The main of a program that holds the tests of several files (cmake/HexadTests.cmake). Called as
// unit_path_test, it runs those of path_test.cc.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <iostream>
#include <string>

int main(int argc, char** argv) {
  const std::string called = std::filesystem::path(argv[0]).filename();
  const std::string file = called.substr(called.find('_') + 1) + ".cc";
  testing::InitGoogleMock(&argc, argv);

  std::string others;
  bool has_own = false;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int s = 0; s < all.total_test_suite_count(); ++s) {
    const testing::TestSuite& suite = *all.GetTestSuite(s);
    for (int t = 0; t < suite.total_test_count(); ++t) {
      const testing::TestInfo& test = *suite.GetTestInfo(t);
      if (std::filesystem::path(test.file()).filename() == file) {
        has_own = true;
      } else if (!std::string(suite.name()).starts_with("GoogleTestVerification")) {
        others.append(":").append(suite.name()).append(".").append(test.name());
      }
    }
  }
  if (!has_own) {
    std::cerr << called << ": no test of " << file << " is here; call it by a name in bin/\n";
    return 2;
  }
  const std::string asked = GTEST_FLAG_GET(filter);
  GTEST_FLAG_SET(filter, asked + (asked.find('-') == std::string::npos ? "-" : "") + others);
  return RUN_ALL_TESTS();
}
