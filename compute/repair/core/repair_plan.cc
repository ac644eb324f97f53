#include "compute/repair/core/repair_plan.h"

#include "absl/strings/str_cat.h"

namespace hexad::compute {
namespace {

using absl::StrCat;

std::string PgName(PgId pg) { return StrCat("PG ", absl::Hex(pg.value())); }

std::string SpanText(Duration span) {
  const int64_t seconds = (span.millis() + 500) / 1000;
  if (seconds < 120) return StrCat(seconds, " s");
  return seconds < 7200 ? StrCat(seconds / 60, " min") : StrCat(seconds / 3600, " h");
}

std::string WhyItMoves(const DecideStep& step) {
  switch (step.cause) {
    case DecideStep::Cause::kOtherDisk:
      return "its disk is gone";
    case DecideStep::Cause::kSilent:
      return "it is silent";
    case DecideStep::Cause::kDrained:
      return "it is drained";
    case DecideStep::Cause::kReplaced:
      return "an order replaces it";
    case DecideStep::Cause::kDamaged:
      return "its disk is damaged";
    case DecideStep::Cause::kSpread:
      return "segments are being spread";
    case DecideStep::Cause::kJoiningLost:
      return "the joining disk is gone, or an order excludes it";
    case DecideStep::Cause::kReturned:
      return "it is whole, and no order moves it";
    case DecideStep::Cause::kProgress:
      break;
  }
  return step.kind == DecideStep::Kind::kHandOver ? "the copy is whole" : "the copy has caught up";
}

std::string WhatMoves(const DecideStep& step) {
  const std::string& from = step.leaving.node.value();
  const std::string to = step.joining.node == step.leaving.node ? "the new disk of " + from
                                                                : step.joining.node.value();
  switch (step.kind) {
    case DecideStep::Kind::kStartFilling:
    case DecideStep::Kind::kRedirect:
      return StrCat(to, " fills for ", from);
    case DecideStep::Kind::kCountBoth:
      return StrCat(to, " counts beside ", from);
    case DecideStep::Kind::kHandOver:
      return StrCat(to, " takes the place of ", from);
    case DecideStep::Kind::kTakeBack:
      break;
  }
  return StrCat(from, " keeps its place");
}

struct StepText {
  std::string operator()(const JoinStep& step) const {
    return StrCat("the fresh disk of ", step.node.value(), " joins the cluster");
  }
  std::string operator()(const HealStep& step) const {
    return StrCat("the disk of ", step.voter.holder().value(), " gets its vote for the registers",
                  step.voter.moved_to == NodeId() ? "" : ", in seat " + step.voter.seat.value());
  }
  std::string operator()(const DiscardStep& step) const {
    return StrCat(step.node.value(), " erases its quarantined data, which is an old copy");
  }
  std::string operator()(const InstallStep& step) const {
    const quorum::Membership& pg = step.order.membership;
    if (const size_t count = step.order.release.size(); count > 0) {
      return StrCat(PgName(pg.pg), ": ", step.node.value(), " releases ", count,
                    count == 1 ? " clone" : " clones");
    }
    return StrCat(PgName(pg.pg), ": ", step.node.value(),
                  step.order.let_go ? " gives its data up under" : " installs", " membership ",
                  pg.epoch.value());
  }
  std::string operator()(const RebuildStep& step) const {
    const size_t count = step.order.timelines.size();
    return StrCat(PgName(step.order.membership.pg), ": ", step.node.value(), " rebuilds ", count,
                  count == 1 ? " copy" : " copies");
  }
  std::string operator()(const DropStep& step) const {
    std::string text =
        StrCat("dropped timeline ", absl::Hex(step.timeline.value()), " is deleted on");
    for (const auto& [node, pgs] : step.copies) absl::StrAppend(&text, " ", node.value());
    return text;
  }
  std::string operator()(const DecideStep& step) const {
    return StrCat(PgName(step.next.pg), ", membership ", step.next.epoch.value(), ": ",
                  WhatMoves(step), ", as ", WhyItMoves(step));
  }
  std::string operator()(const FinishOrderStep& step) const {
    return StrCat("the replacement of ", step.node.value(), " is finished");
  }
  std::string operator()(const SpreadStep& step) const {
    if (!step.next.has_value()) return "spreading is finished";
    if (!step.next->move.has_value()) {
      return Describe(SpreadStatus{.state = SpreadStatus::State::kStopped});
    }
    const SegmentMove& move = *step.next->move;
    return StrCat(PgName(move.pg), ": spreading moves it from ", move.from.value(), " to ",
                  move.to.value());
  }
};

std::string QuarantineText(const RepairWait& wait) {
  return StrCat(
      wait.node.value(), " is quarantined: its data directory is an old copy. It is rebuilt ",
      wait.left > Duration()
          ? StrCat("after its hold ends in ", SpanText(wait.left))
          : "once the other nodes have a healthy write quorum; start them, or run hexad recover");
}

const char* FaultText(CopyState state) {
  switch (state) {
    case CopyState::kBehind:
      return " lacks log";
    case CopyState::kCutOff:
      return " does not hear the writer or its peers";
    case CopyState::kFull:
      return " has a full disk";
    case CopyState::kMissing:
      return " lacks a volume";
    case CopyState::kDamaged:
      return " has damaged data";
    default:
      return " has not listed its copies";
  }
}

std::string WaitText(const RepairWait& wait) {
  using Reason = RepairWait::Reason;
  const std::string& node = wait.node.value();
  const std::string& other = wait.other.value();
  switch (wait.reason) {
    case Reason::kLost:
      return StrCat(wait.have, " whole members are up, and a read needs ", wait.need,
                    "; start the others, or run hexad recover");
    case Reason::kNoWriteQuorum:
      return StrCat(wait.have, " members are up, and the next step needs ", wait.need,
                    "; start the others, or run hexad recover");
    case Reason::kNotInForce:
      return StrCat(wait.have, " members have installed the newest membership, of ", wait.need);
    case Reason::kUnconfirmed:
      return StrCat(node, " does not answer this process, but too few members miss it");
    case Reason::kSilent:
      return StrCat(node, " is silent for ", SpanText(wait.silent), "; it loses its place in ",
                    SpanText(wait.left));
    case Reason::kHeld:
      return StrCat(node, " is silent, and held for another ", SpanText(wait.left));
    case Reason::kNoDisk:
      return StrCat("no disk can take the place of ", node, ": ",
                    other.empty() ? "there is no node" : other + " is no node", " of AZ ",
                    wait.az.value(), " that is up, is no member, and has ", wait.bytes,
                    " bytes free");
    case Reason::kQueued:
      return StrCat(other, " fills for ", node, " after one of its ", wait.have, " changes");
    case Reason::kThirdChange:
      return StrCat(node, " is replaced after one of the two changes that are under way");
    case Reason::kMostMembers:
      return StrCat(node, " cannot be replaced while its PG has ", quorum::kMaxMembers,
                    " members, joining disks included");
    case Reason::kFilling:
      return StrCat(other, " fills, ", wait.fill.pages_left, " of ", wait.fill.pages,
                    " pages are left", wait.fill.trouble.empty() ? "" : "; ", wait.fill.trouble);
    case Reason::kUnhealthy:
      return StrCat(node, FaultText(wait.copy), wait.fill.trouble.empty() ? "" : "; ",
                    wait.fill.trouble);
    case Reason::kNoOrders:
      return "the orders cannot be read, so no repair is decided; start the voters";
    case Reason::kQuarantined:
      return QuarantineText(wait);
    case Reason::kMisplaced:
      return StrCat("the fresh disk at the address of ", node, " does not join: it must run as ",
                    node, " in AZ ", wait.az.value(), "; correct the cluster file");
    case Reason::kForeign:
      return StrCat("the disk at the address of ", node,
                    " belongs to another cluster or node; wipe it, or correct the cluster file");
    case Reason::kNoVoters:
      break;
  }
  return StrCat(node, " cannot get its vote: ", wait.have, " voters are up, and a healing needs ",
                wait.need);
}

}  // namespace

std::string Describe(const RepairStep& step) { return std::visit(StepText{}, step); }

std::string Describe(const RepairWait& wait) {
  return wait.pg == PgId() ? WaitText(wait) : StrCat(PgName(wait.pg), ": ", WaitText(wait));
}

std::string Describe(const SpreadStatus& status) {
  switch (status.state) {
    case SpreadStatus::State::kOff:
      return "spreading is not running";
    case SpreadStatus::State::kReady:
    case SpreadStatus::State::kMoving:
      return "spreading is running";
    case SpreadStatus::State::kAfterRepairs:
      return "spreading waits until all copies are healthy and all repairs have finished";
    case SpreadStatus::State::kNodeDown:
      return StrCat("spreading waits for ", status.node.value(), ", which is not up");
    case SpreadStatus::State::kNodeHeld:
      return StrCat("spreading waits for the hold on ", status.node.value(), " to end");
    case SpreadStatus::State::kStopped:
      break;
  }
  return StrCat("spreading has stopped after ", kMaxCancelledMoves, " cancelled moves in a row");
}

}  // namespace hexad::compute
