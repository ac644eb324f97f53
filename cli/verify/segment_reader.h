// Reads one page from every segment of its PG, each asked directly: not the way an engine reads
// (one segment, the fastest), but the way to find out whether all six hold the same.
//
// Reads go out asynchronously, with a bound on how many are in flight.
// Thread-safety: one thread calls; answers come on gRPC's threads.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "control/connections.h"
#include "proto/read_codec.h"
#include "proto/segment.grpc.pb.h"
#include "quorum/sets/membership.h"
#include "topology/topology.h"

namespace hexad::cli {

// What one segment holds of a page.
struct SegmentCopy {
  std::string node;
  bool answered = false;
  bool left_out = false;  // not asked any more: it let too many reads time out, one after another
  bool excused = false;   // a repair still fills this disk, or replaces it because it is gone
  std::string trouble;    // why not: a refusal's message, or an error of the connection
  Lsn page_lsn;
  BytesRef page;
};

// Which history is read, and as of when.
struct ReadPoint {
  quorum::Manifest manifest;
  EpochId epoch;
  bool sealed = false;  // it has not begun (quorum::ReadPage)
  Lsn lsn;
  std::optional<EpochId> written_in = std::nullopt;  // of `lsn`, if it is sealed
};

class SegmentReader {
 public:
  // `copies` is in the order of the PG's members.
  using Done = std::function<void(PageNo page, std::vector<SegmentCopy> copies)>;

  SegmentReader(const control::Connections& connections, ClusterId cluster, ReadPoint read_point);
  ~SegmentReader();  // waits for what is in flight

  const ReadPoint& read_point() const { return read_point_; }

  // Takes the membership for its PG if it is newer. Segments that refuse a read tell theirs, too.
  void Learn(const quorum::Membership& membership);
  // The node is not asked for a PG that it is leaving.
  void NoteDown(const std::string& node) { down_.insert(node); }

  // Blocks while too many reads are in flight. `done` is called once, on some thread.
  // REQUIRES: the page lies in a PG of the manifest.
  void Read(PageNo page, Done done);
  void WaitForAll();
  // Nodes that hang: after kMaxTimeouts reads in a row that timed out they are asked no more, so
  // that they cost seconds and not hours.
  std::set<std::string> LeftOut() const;

 private:
  static constexpr int kMaxTimeouts = 3;
  struct PageInFlight;
  bool IsLeftOut(const std::string& node) const;
  void Note(const std::string& node, bool timed_out);
  bool IsExcused(const quorum::Membership& pg, int member) const;
  void Take(absl::StatusOr<proto::ReadAnswer> answer, SegmentCopy& copy);
  void AskSegment(const std::shared_ptr<PageInFlight>& page, size_t member);
  void Finished(PageInFlight& page);

  ReadPoint read_point_;
  std::map<std::string, std::unique_ptr<v1::SegmentService::Stub>> stubs_;  // by node
  std::set<std::string> down_;
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<const quorum::Membership>>
      pgs_;                              // the newest known, as in the manifest
  std::map<std::string, int> timeouts_;  // in a row, by node; kMaxTimeouts stays
  std::condition_variable changed_;
  int pages_in_flight_ = 0;
};

}  // namespace hexad::cli
