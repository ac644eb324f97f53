// Serves a segment's log to followers (quorum::ReadLog). It fences nobody and stores nothing.
#pragma once

#include <map>
#include <utility>

#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

class SegmentFollowers {
 public:
  // A waiting request is answered at the first Advance after this, which an idle node calls each second.
  static constexpr Duration kMinWait = Duration::Millis(800);

  explicit SegmentFollowers(SegmentTimelines& timelines) : timelines_(timelines) {}

  void On(ConnId conn, const quorum::ReadLog& request, Instant now, SegmentOutlet& out);
  // Answers the waiting requests for which there is news.
  void Wake(SegmentOutlet& out) {
    if (!waiting_.empty()) AnswerDue(Instant(), out);
  }
  // The same, and those that have waited long enough. A low disk ends all kept log.
  void Advance(Instant now, bool disk_low, SegmentOutlet& out);
  void StreamClosed(ConnId conn);

 private:
  struct Waiting {
    quorum::ReadLog request;
    Instant until;
  };

  void AnswerDue(Instant now, SegmentOutlet& out);
  bool MustWait(const quorum::ReadLog& request);
  void Answer(ConnId conn, const quorum::ReadLog& request, SegmentOutlet& out);

  SegmentTimelines& timelines_;
  std::map<std::pair<ConnId, TimelineId>, Waiting> waiting_;
};

}  // namespace hexad::storage_node
