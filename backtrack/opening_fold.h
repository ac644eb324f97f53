// How shortly a new epoch may tell its history (docs/internals/forks.md, Short paths).
#pragma once

#include <vector>

#include "quorum/log/pg_path.h"
#include "quorum/messages.h"

namespace hexad::backtrack {

// What of a history need not be told step by step any more.
struct Foldable {
  EpochId settled;  // everything before it; the root if nothing may
  Lsn retained;     // branches that end below are over at every segment
};

// `promised`: by PG and member what each said of `parent`, the first PG's history; nullptr if it
// said nothing.
Foldable WhatMayFold(const quorum::PgPath& parent,
                     const std::vector<std::vector<const quorum::Promised*>>& promised);

quorum::PgPath Folded(quorum::PgPath parent, const Foldable& foldable);

}  // namespace hexad::backtrack
