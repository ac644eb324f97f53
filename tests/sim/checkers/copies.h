// I16: no repair step lowers the number of copies, and only dropped timelines are deleted.
//
//   - A member never deletes or retires a live timeline, or deletes an ancestor that its copy needs.
//   - A learner takes a member's place only with each of that member's live timelines that existed
//     when the change began.
//
// A disk that is restored to the middle of its fill is a learner again, and may restart that fill.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <utility>

#include "tests/sim/checker.h"
#include "tests/sim/checkers/membership_model.h"

namespace hexad::sim {

class CopiesChecker : public Checker {
 public:
  explicit CopiesChecker(std::shared_ptr<const MembershipModel> model) : model_(std::move(model)) {}
  std::string name() const override { return "I16 copies"; }
  void See(const Event& event) override;

 private:
  using Timelines = std::set<TimelineId>;

  void AddLive(const quorum::Manifest& manifest);
  void OnPersisted(const BatchPersisted& persisted);
  void OnMeta(NodeIndex disk, std::string_view key, std::string_view value);
  void OnDeleted(NodeIndex disk, PgId pg, TimelineId deleted);
  void OnMembership(const quorum::Membership& next);
  bool IsLive(PgId pg, TimelineId timeline);
  bool IsMember(NodeIndex disk, PgId pg) const;

  const std::shared_ptr<const MembershipModel> model_;
  std::map<PgId, Timelines> users_;  // those whose manifest, on a write quorum, lists the PG
  std::map<std::pair<PgId, MembershipEpoch>, Timelines> users_at_;
  Timelines dropped_;
  std::set<NodeIndex> restored_;  // and not started since
  std::set<std::pair<NodeIndex, PgId>> filling_after_restore_;
  // Each stored timeline, with its ancestors.
  std::map<std::pair<NodeIndex, PgId>, std::map<TimelineId, Timelines>> stored_;
};

}  // namespace hexad::sim
