// Which disks vote for the registers, and how many of them are enough (docs/internals/repair.md, "Registers").
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "quorum/node_messages.h"
#include "quorum/sets/membership.h"
#include "quorum/sets/register.h"

namespace hexad::compute {

// Six acceptors where there are enough founders; a development cluster has three, or one.
int RegisterCopies(const std::vector<quorum::RosterNode>& founders);
constexpr int RegisterWriteQuorum(int copies) { return copies / 2 + 1; }
constexpr int RegisterReadQuorum(int copies) { return copies - RegisterWriteQuorum(copies) + 1; }

// The seats that decide this register; none if the roster is empty or malformed.
std::vector<NodeId> RegisterAcceptors(const std::vector<quorum::RosterNode>& founders,
                                      const std::string& key);

// No register has fewer than so many of its acceptors among the seats `present`.
int FewestAcceptors(const std::vector<quorum::RosterNode>& founders,
                    const std::set<NodeId>& present);

// Does a disk's answer count for `seat`? `known` holds the voters of all answers, `own` its own. It
// does not if another disk has superseded it, or if its own healing has begun and not admitted it: an
// old disk that returns has missed ballots.
bool VoteCounts(const std::vector<quorum::Voter>& known, const NodeId& seat, Incarnation disk,
                const std::vector<quorum::Voter>& own);

// The seat for which the node's disk has a vote that counts.
std::optional<NodeId> CountedSeat(const std::vector<quorum::Voter>& known, const NodeId& node,
                                  const quorum::DiskReport& report);

}  // namespace hexad::compute
