#include "compute/io/owed_answers.h"

#include <algorithm>
#include <variant>

namespace hexad::compute {

void OwedAnswers::Sent(const quorum::SegmentRequest& request) {
  if (std::holds_alternative<quorum::Install>(request)) return;  // it has no answer
  const auto* append = std::get_if<quorum::Append>(&request);
  if (append == nullptr) {
    is_asking_ = true;
    is_appending_ = false;
  } else if (!append->boxcar.empty()) {
    Lsn& last = unacked_[append->to.pg];
    last = std::max(last, quorum::HeaderOf(append->boxcar.view()).last_lsn);
  }
}

void OwedAnswers::Received(const quorum::SegmentAnswer& answer) {
  const auto* ack = std::get_if<quorum::Ack>(&answer);
  is_asking_ = is_asking_ && ack != nullptr;
  is_appending_ = ack != nullptr && !is_asking_;
  if (ack == nullptr) return;
  const auto sent = unacked_.find(ack->from.pg);
  if (sent != unacked_.end() && ack->scl >= sent->second) unacked_.erase(sent);
}

}  // namespace hexad::compute
