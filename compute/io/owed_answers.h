// What a node still has to answer on one stream. Not thread-safe.
#pragma once

#include <map>

#include "quorum/messages.h"

namespace hexad::compute {

class OwedAnswers {
 public:
  // REQUIRES: a boxcar is one that this process has built.
  void Sent(const quorum::SegmentRequest& request);
  void Received(const quorum::SegmentAnswer& answer);

  // Every boxcar is acknowledged, and the newest answer was an ack as well. A hint: a node may say
  // something at any time.
  bool none() const { return unacked_.empty() && is_appending_; }

 private:
  std::map<PgId, Lsn> unacked_;  // the last record that was sent
  bool is_asking_ = false;       // something else than log was sent, and nothing but acks came
  bool is_appending_ = false;
};

}  // namespace hexad::compute
