// A volume and its pages over six real node cores; the test answers the page reads.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "compute/core/paged_volume.h"
#include "compute/core/user_error.h"
#include "tests/unit/opening_cluster.h"

namespace hexad::compute {

class PagedVolumeTest : public ::testing::Test {
 protected:
  explicit PagedVolumeTest(size_t cached_pages = 64, std::optional<CacheTuning> file = {}) {
    VolumeCoreOptions options;
    options.named = cluster_.named;
    options.lal = options.writer.lal = backtrack::kLal;
    volume_ = std::make_unique<PagedVolume>(options, cached_pages * options.named.page_size);
    if (file.has_value()) volume_->pages().UseCacheFile(*file);
    Step(OpenVolume{});
    for (const auto& node : cluster_.roster) Step(quorum::NodeUp{node.node, node.incarnation});
    EXPECT_EQ(volume_->core().phase(), VolumeCore::Phase::kWriting);
    EXPECT_TRUE(Commit({PageNo(0)}).ok()) << "so that the PG has log, and must be asked";
  }

  void Step(const VolumeInput& in) {
    Visit([&](PagedVolume::Effects& out) { volume_->Step(in, cluster_.now, out); });
  }
  // With everything that the segments answer to it.
  template <class Visitor>
  void Visit(Visitor visitor) {
    VisitOnce(visitor);
    while (!answers_.empty()) {
      const VolumeInput next = std::move(answers_.front());
      answers_.pop_front();
      VisitOnce([&](PagedVolume::Effects& out) { volume_->Step(next, cluster_.now, out); });
    }
  }
  template <class Visitor>
  void VisitOnce(Visitor visitor) {
    PagedVolume::Effects out;
    visitor(out);
    volume_->CheckInvariants();
    for (auto& effect : out.volume) {
      if (std::holds_alternative<quorum::NodesWanted>(effect))
        answers_.emplace_back(cluster_.Listed());
      const quorum::Send* send = std::get_if<quorum::Send>(&effect);
      if (auto* opening = std::get_if<OpeningSend>(&effect)) send = &opening->send;
      if (send == nullptr) continue;
      for (auto& answer : cluster_.Ask(send->node, send->request)) {
        if (auto* ack = std::get_if<quorum::Ack>(&answer)) ack->space = space_;
        answers_.emplace_back(quorum::NodeAnswered{send->node, std::move(answer)});
      }
    }
    for (auto& ask : out.asks) asks_.push_back(std::move(ask));
    for (const CacheRead& read : out.file_reads) file_reads_.push_back(read);
    for (const auto& tell : out.told) tell();
  }
  void RunFor(Duration time) {
    const Instant end = cluster_.now + time;
    while (volume_->NextDeadline(cluster_.now) <= end) {
      cluster_.now = std::max(cluster_.now, volume_->NextDeadline(cluster_.now));
      Step(VolumeTick{});
    }
    cluster_.now = end;
  }

  Mtr MtrOf(const std::vector<PageNo>& pages) {
    Mtr mtr(cluster_.named.page_size);
    for (const PageNo page : pages)
      EXPECT_TRUE(mtr.Write(page, 7, std::to_string(++written_)).ok());
    return mtr;
  }
  // Its outcome, if it is known already; otherwise later, in commit_.
  absl::StatusOr<Lsn> Commit(const std::vector<PageNo>& pages) {
    commit_ = absl::UnknownError("held back");
    Visit([&](PagedVolume::Effects& out) {
      volume_->Commit(
          MtrOf(pages), {CommitTime(++written_), std::nullopt}, cluster_.now,
          [this](const auto& lsn) { commit_ = lsn; }, out);
    });
    RunFor(Duration::Millis(1));
    return commit_;
  }
  void Read(PageNo page, Lsn read_point, VolumePages::Ahead ahead = VolumePages::Ahead::kYes) {
    Visit([&](PagedVolume::Effects& out) {
      volume_->pages().Read(
          page, read_point, cluster_.now, [this](const auto& r) { reads_.push_back(r); }, out,
          ahead);
    });
  }
  // The next question, answered with a page that was changed last at `lsn`.
  void Give(char byte, Lsn lsn) {
    ASSERT_FALSE(asks_.empty());
    quorum::PageRead read{lsn, volume_->core().vdl(),
                          BytesRef::Own(std::string(cluster_.named.page_size, byte)), 0};
    Answer(std::move(read));
  }
  void Answer(absl::StatusOr<std::variant<quorum::PageRead, quorum::Refused>> answer) {
    const PageReads::Ask ask = asks_.front();
    asks_.pop_front();
    Visit([&](PagedVolume::Effects& out) {
      volume_->Answered(ask.read, {ask.member, std::move(answer)}, cluster_.now, out);
    });
    Step(VolumeTick{});
  }

  backtrack::OpeningCluster cluster_;
  std::unique_ptr<PagedVolume> volume_;
  std::deque<VolumeInput> answers_;
  std::deque<PageReads::Ask> asks_;
  std::vector<CacheRead> file_reads_;
  quorum::DiskSpace space_;
  int written_ = 0;
  absl::StatusOr<Lsn> commit_;
  std::vector<absl::StatusOr<PageSnapshot>> reads_;
};

}  // namespace hexad::compute
