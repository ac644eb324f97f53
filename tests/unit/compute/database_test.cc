// What a transaction of SQLite begins with, where the volume has moved on by itself.
#include "compute/pages/database.h"

#include <gtest/gtest.h>

#include "tests/unit/memory_volume.h"

namespace hexad::compute {
namespace {

// Reads what another process writes, and learns of it when a read point is pinned.
class Follower : public unit::IdleVolume {
 public:
  explicit Follower(unit::MemoryVolume& written) : written_(written) {}

  std::shared_ptr<const ReadView> PinReadPoint() override {
    known_ = written_.vdl();
    return written_.PinReadPoint();
  }
  absl::StatusOr<std::shared_ptr<const ReadView>> PinReadPointAt(Lsn at) override {
    return written_.PinReadPointAt(at);
  }
  Lsn vdl() const override { return known_; }
  Lsn newest() const override { return known_; }

 private:
  unit::MemoryVolume& written_;
  Lsn known_;
};

Lsn WriteTo(unit::MemoryVolume& volume) {
  Mtr mtr(volume.page_size());
  EXPECT_TRUE(mtr.Write(PageNo(0), 0, "x").ok());
  return volume.Commit(std::move(mtr)).value_or(Lsn::None());
}

TEST(Database, AVolumeThatOnlyReadsIsFollowedAtOnce) {
  unit::MemoryVolume written;
  Database database(std::make_shared<Follower>(written));
  for (int i = 0; i < 3; ++i) {
    const Lsn commit = WriteTo(written);
    const auto snapshot = database.Begin(SnapshotAt::kDurable);
    ASSERT_TRUE(snapshot.ok()) << snapshot.status();
    EXPECT_EQ(snapshot->read_point, commit);
    EXPECT_EQ(snapshot->view->read_point(), commit);
  }
}

}  // namespace
}  // namespace hexad::compute
