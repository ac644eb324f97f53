// Clones and backups get whole pages, so a page must keep nothing of a deleted row.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "compute/sqlite/unused_bytes.h"
#include "quorum/base/prng.h"
#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

class SqlErasureTest : public unit::SqlEndpointTest {
 protected:
  std::string Execute(const std::string& sql) {
    const unit::PqAnswer answer = client_->Ask(sql);
    EXPECT_TRUE(answer.ok()) << answer.message;
    return answer.Text();
  }

  size_t PagesWith(const std::string& text) {
    size_t found = 0;
    for (uint64_t page = 0; page < 2000; ++page) {
      const std::string bytes = volume_->ReadPage(PageNo(page), volume_->vdl()).value().page;
      if (bytes.find(text) != std::string::npos) ++found;
    }
    return found;
  }

  const std::unique_ptr<unit::PqClient> client_ = Client();
};

TEST_F(SqlErasureTest, RowsThatMovedBetweenPagesLeaveNoCopies) {
  Execute("create table t (k integer primary key, v text); create index on t (v)");
  Prng prng(1);
  for (uint64_t batch = 0; batch < 50; ++batch) {
    std::string rows;
    for (uint64_t i = 0; i < 100; ++i) {
      const uint64_t number = prng.Below(100'000);
      absl::StrAppend(&rows, i == 0 ? "(" : ", (", number * 5000 + batch * 100 + i, ", '", number,
                      i % 2 == 0 ? "secret" : "kept", std::string(prng.Below(200), '.'), "')");
    }
    Execute("insert into t values " + rows);
  }
  ASSERT_GT(PagesWith("secret"), 100U);
  Execute("delete from t where k % 2 = 0");
  EXPECT_EQ(PagesWith("secret"), 0U);
  EXPECT_EQ(Client()->Ask("pragma integrity_check").Text(), "ok");
  EXPECT_EQ(Client()->Ask("select count(*) from t where v like '%kept%'").Text(), "2500");
}

TEST_F(SqlErasureTest, OverflowFreelistAndPointerMapPagesStayIntact) {
  Execute("pragma page_size = 512");  // not the volume's
  Execute("pragma auto_vacuum = incremental");
  Execute("create table t (k integer primary key, v text)");
  ASSERT_EQ(Execute("pragma page_size"), "512");
  ASSERT_EQ(Execute("pragma auto_vacuum"), "2");
  const std::string value = "repeat(chr(13) || chr(1) || chr(2) || chr(5), k)";
  Execute("insert into t select k, " + value + " from generate_series(1, 600) as s(k)");
  Execute("delete from t where k % 3 = 0");
  EXPECT_EQ(Client()->Ask("pragma integrity_check").Text(), "ok");
  EXPECT_EQ(Client()->Ask("select count(*) from t where v = " + value).Text(), "400");
}

TEST(SqliteUnusedBytes, OnlyWhatMustBeABtreePageIsChanged) {
  const std::string plain = "SQLite format 3" + std::string(85, '\0');
  const std::string auto_vacuum = std::string(plain).replace(55, 1, "\3");
  const auto zeroed = [](char type, const std::string& header, uint64_t page_count) {
    std::string page(512, 'x');
    page.replace(0, 7, {type, 0, 0, 0, 1, 1, 0});  // one cell, at byte 256
    const std::string result = WithoutUnusedBytes(page, header, page_count);
    const size_t from = result.find('\0', 7);
    return result == page ? "" : absl::StrCat(from, "-", result.find('x', from));
  };
  EXPECT_EQ(zeroed(13, auto_vacuum, 9), "10-256");
  EXPECT_EQ(zeroed(2, plain, 9), "14-256");
  EXPECT_EQ(zeroed(0, plain, 9), "") << "an overflow page";
  EXPECT_EQ(zeroed(2, plain, uint64_t{2} << 24), "") << "perhaps an overflow page";
  EXPECT_EQ(zeroed(5, auto_vacuum, 9), "") << "perhaps a pointer map";
  EXPECT_EQ(zeroed(5, "", 9), "") << "perhaps a pointer map";
  const std::string damaged(512, 13);
  EXPECT_EQ(WithoutUnusedBytes(damaged, plain, 9), damaged);
}

TEST(SqliteUnusedBytes, ARegionThatHasACellOrAFreeblockIsKept) {
  const auto is_kept = [](char freeblock, char cell) {
    std::string page(512, 'x');
    page.replace(0, 10, {13, 0, freeblock, 0, 1, 0, 100, 0, 0, cell});  // content from byte 100
    return WithoutUnusedBytes(page, "", 9) == page;
  };
  EXPECT_FALSE(is_kept(0, 100));
  EXPECT_FALSE(is_kept(100, 120));
  EXPECT_TRUE(is_kept(0, 99));
  EXPECT_TRUE(is_kept(99, 120));
}

}  // namespace
}  // namespace hexad::compute::sql
