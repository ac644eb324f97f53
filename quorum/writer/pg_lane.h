// One PG at the writer: its open boxcar, its sealed ones, and the streams of its segments.
//
//   Add --> [ open boxcar ] --seal--> [ boxcar queue ] --pump--> six streams
//                             |                                      |
//            SealPacer and Pipeline, or the target size     acks: SCL, PGCL
//
// A lane knows nothing of other PGs. It tells its VolumeWriter that PGCL moved, and is told the
// VDL.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "quorum/writer/boxcar_queue.h"
#include "quorum/writer/member_streams.h"
#include "quorum/writer/pipeline.h"
#include "quorum/writer/seal_pacer.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::quorum {

// What one Step knows, on its way through the lanes.
struct LaneTurn {
  Instant now;
  Lsn vdl;
  Lsn pgmrpl;
  const CommitLine& line;
  std::vector<WriterEffect>& out;
};

struct LaneStart {
  size_t index = 0;  // of the PG in the manifest
  Envelope envelope;
  Membership membership;
  PgPath path;
  uint32_t page_size = 0;
  PageNo first_page;
  uint32_t page_count = 0;
  bool create = false;               // a new PG: its segments are created first
  std::optional<Manifest> manifest;  // at the first PG
};

class PgLane {
 public:
  // `options` must outlive the lane.
  PgLane(const WriterOptions& options, LaneStart start);

  // ---- the log
  Lsn last_lsn() const { return last_lsn_; }  // of the PG's last record, open ones included
  Lsn pgcl() const { return pgcl_.pgcl(); }
  // Appends a record, linked to the PG's last one; seals what is full.
  void Add(RecordView record, LaneTurn& turn);
  // The MTR has no more records in this PG.
  void MtrAdded(size_t clients, Instant now);
  // Records wait although no boxcar is awaited.
  bool HoldsBack() const { return !open_.empty() && awaited_ == queue_.end(); }
  // Bytes sealed without quorum, and open.
  size_t in_flight_bytes() const {
    return queue_.in_flight_bytes() + (open_.empty() ? 0 : open_.size());
  }
  // See VolumeWriter::CompleteTo.
  Lsn CompleteTo(Lsn read_point, Lsn vdl) const;

  // ---- the segments
  MemberStreams& members() { return members_; }  // Settle follows a change
  // Goes on under a newer membership. True if PGCL moved. NodeUp follows for the members that are
  // new.
  bool Adopt(const Membership& membership, LaneTurn& turn);
  void NodeUp(int member, Incarnation incarnation, LaneTurn& turn);
  // True if PGCL moved. Answers that no writer asked for are ignored.
  bool Answered(int member, const SegmentAnswer& answer, LaneTurn& turn);
  // Sends the manifest to every segment until it is held. REQUIRES: the first PG; a higher
  // geometry.
  void WriteManifest(const Manifest& manifest, LaneTurn& turn);
  // From here on the PG is part of the volume: changes of its write quorum are told.
  void Use() {
    in_use_ = true;
    members_.MarkChanged();
  }

  // ---- the rhythm
  // Some of the PG's records are not known durable to its segments: they may not coalesce, and
  // recovery would have to prove, what they were not told. So when the VDL moves the lane plans to
  // announce it, unless a boxcar carries it first. A lane that is idle hears of it with the
  // heartbeat.
  bool WantsVdl() const { return told_ < last_lsn_ && announce_at_ == Instant::Never(); }
  void PlanAnnouncement(Instant now);
  void Tick(LaneTurn& turn);
  // After every input that touched the lane, with the VDL that came of it: seals what is due, sends
  // what can be sent, drops what nobody needs.
  void Settle(LaneTurn& turn);
  Instant NextDeadline() const;

  PgDescription Describe() const;
  // Where the lane's first record without quorum is, Max() if there is none.
  Lsn FirstOutstanding() const;
  void CheckInvariants() const;

 private:
  void Seal(LaneTurn& turn);
  void SealIfDue(LaneTurn& turn);
  void QuorumReached(Instant now);  // PGCL moved; with WriterOptions::pace_at_ack, any SCL
  void Pump(MemberStream& member, LaneTurn& turn);
  void SendNext(MemberStream& member, LaneTurn& turn);
  void SendEmptyAppends(LaneTurn& turn);
  void Trim();

  void Ask(MemberStream& member, LaneTurn& turn);
  void InstallIfBehind(const MemberStream& member, LaneTurn& turn) const;
  void SendBegin(MemberStream& member, LaneTurn& turn);
  void RetryAt(MemberStream& member, Instant at);
  void Retry(MemberStream& member, LaneTurn& turn);

  bool OnBegun(int index, const Begun& begun, LaneTurn& turn);
  bool OnAck(int index, const Ack& ack, LaneTurn& turn);
  void OnRefused(int index, const Refused& refused, LaneTurn& turn);
  void OnBadRequest(int index, LaneTurn& turn);
  bool Hear(int index, Lsn scl, Instant now);
  void Distrust(int index, std::string why);

  const WriterOptions& options_;
  LaneStart start_;
  BoxcarBuilder open_;
  size_t open_mtrs_ = 0;  // whose last record here is in the open boxcar, each once per client
  BoxcarQueue queue_;
  // The first boxcar that the open one waits for: queue_.quorum(), unless a bench paces at an ack.
  BoxcarQueue::Seq awaited_ = 0;
  SealPacer pacer_;
  Pipeline pipeline_;
  PgclTracker pgcl_;
  MemberStreams members_;
  Lsn last_lsn_;
  Lsn told_;  // the VDL that the segments were last told
  GeometryEpoch manifest_wanted_{0};
  bool in_use_ = true;

  // Instants are lower bounds: a Tick that comes for nothing sets them right.
  Instant seal_at_ = Instant::Never();   // the pipeline or the pacer holds the open boxcar
  Instant retry_at_ = Instant::Never();  // of all members
  Instant resend_at_ =
      Instant::Never();  // of all members; counts only while something is in flight
  Instant announce_at_ = Instant::Never();  // the VDL moved, and no boxcar told it
  Instant heartbeat_at_ = Instant::Never();
};

}  // namespace hexad::quorum
