// Is every acknowledged MTR there, and none partly? Fed with an ack log and with pages read at one
// read point; ack_proof.h decides.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "bench/workload/ack_log.h"
#include "bench/workload/ack_proof.h"

namespace hexad::workload {

// Not thread-safe.
class AckCheck {
 public:
  // A torn last line (the writer was killed in the middle of it) is left out. NOT_FOUND without
  // such a file, INVALID_ARGUMENT names a line that is none.
  absl::Status LoadAckLog(const std::string& file);
  void Add(const AckLine& line);
  // Those of them that a backtrack took away count as undone, and are asked for no more.
  void SetAside(const std::function<bool(const AckLine&)>& undone);
  bool empty() const { return lines_.empty() && undone_ == 0; }

  // None() without a line. VDL reached it, whatever the segments were told of VDL since: a writer
  // that ends right after an acknowledgement tells nobody.
  Lsn HighestAcked() const;
  // Pages that must be shown, besides the run table's, which lie below them; more may be.
  std::vector<PageNo> PagesNeeded() const;
  // A page as it is at the read point. Each page once.
  void Show(PageNo page, std::string_view bytes);

  AckVerdict Finish() const;

 private:
  std::vector<AckLine> lines_;
  uint64_t undone_ = 0;
  ScannedPages shown_;
};

}  // namespace hexad::workload
