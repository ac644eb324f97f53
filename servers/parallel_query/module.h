// PostgreSQL's part of parallel query (docs/internals/parallel-query.md), for versions 15 to 18.
//
//   planner.c      offers the scan where PostgreSQL would read a table sequentially
//   conditions.c   which conditions the nodes can test
//   program.c      turns them into a program
//   frames.c       has the mount run it
//   scan.c         the executor's node: rows from the nodes, and from the pages that they leave
//   aggregates.c   a node above that one, for which the nodes send totals
//
// It is C, because PostgreSQL reports errors with longjmp. Each file includes this header first.
#pragma once

#include "postgres.h"

#include "commands/explain.h"
#include "nodes/extensible.h"
#include "optimizer/planner.h"
#include "quorum/scan/format.h"
#if PG_VERSION_NUM >= 180000
#include "commands/explain_format.h"
#include "commands/explain_state.h"
#endif

StaticAssertDecl(BLCKSZ == kScanPageBytes, "the nodes know only pages of 8 KiB");

// ---- planner.c

// NULL if the table cannot be scanned on the nodes, or should not be. With `wants_totals`, the nodes
// must test the whole condition, and send the totals of the columns in `target`.
CustomPath* NewScanPath(PlannerInfo* root, RelOptInfo* table, PathTarget* target,
                        bool wants_totals);

// ---- scan.c

extern const CustomScanMethods kScanPlanMethods;
// For ExecScan. Neither node is used where rows are locked or updated.
bool RecheckNothing(ScanState* node, TupleTableSlot* slot);
// hexad.parallel_query is `always`.
bool ScansAlways(void);
// Explains expressions of that node's plan, as a list.
void ExplainPushedDown(PlanState* node, List* expressions, List* ancestors, ExplainState* explain);
// Runs a scan whose path wants totals to its end, and returns its number of rows.
int64 RunScanForTotals(PlanState* scan);
const struct ScanTotals* TotalsOfColumn(PlanState* scan, AttrNumber column);

// ---- aggregates.c

extern const CustomScanMethods kAggregatePlanMethods;
void OfferAggregatePath(PlannerInfo* root, RelOptInfo* table, RelOptInfo* result, Node* having);
