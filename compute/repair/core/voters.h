// Which disks vote for the registers, and how many of them are enough (docs/repair.md, "Registers").
#pragma once

#include <set>
#include <vector>

#include "quorum/sets/membership.h"
#include "quorum/sets/register.h"

namespace hexad::compute {

// Six acceptors where there are enough founders; a development cluster has three, or one.
int RegisterCopies(const std::vector<quorum::RosterNode>& founders);
constexpr int RegisterWriteQuorum(int copies) { return copies / 2 + 1; }
constexpr int RegisterReadQuorum(int copies) { return copies - RegisterWriteQuorum(copies) + 1; }

// No register has fewer than so many of its acceptors among `present`.
int FewestAcceptors(const std::vector<quorum::RosterNode>& founders,
                    const std::set<NodeId>& present);

// The entry of a node; nullptr if no healing has named it.
const quorum::Voter* FindVoter(const std::vector<quorum::Voter>& voters, const NodeId& node);

// Does a disk's answer count? `known` holds the voters of all answers, `own` those of this answer. It
// does not if another disk has superseded it, or if its own healing has begun and not admitted it: an
// old disk that returns has missed ballots.
bool VoteCounts(const std::vector<quorum::Voter>& known, const NodeId& node, Incarnation disk,
                const std::vector<quorum::Voter>& own);

}  // namespace hexad::compute
