// Aggregates without GROUP BY that follow from a column's count, sum, minimum and maximum. Floats are left
// to PostgreSQL, because their sum depends on the order.

#include "servers/parallel_query/conditions.h"

#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/tlist.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/numeric.h"

typedef enum Aggregate {
  kUnsupported,
  kRows,
  kCount,
  kSum,
  kAverage,
  kMinimum,
  kMaximum
} Aggregate;

static Aggregate KindOf(const Aggref* call) {
  if (call->aggdistinct != NIL || call->aggorder != NIL || call->aggfilter != NULL)
    return kUnsupported;
  switch (call->aggfnoid) {
    case F_COUNT_:
      return kRows;
    case F_COUNT_ANY:
      return kCount;
    case F_SUM_INT2:
    case F_SUM_INT4:
    case F_SUM_INT8:
      return kSum;
    case F_AVG_INT2:
    case F_AVG_INT4:
    case F_AVG_INT8:
      return kAverage;
    case F_MIN_INT2:
    case F_MIN_INT4:
    case F_MIN_INT8:
    case F_MIN_DATE:
    case F_MIN_TIME:
    case F_MIN_TIMESTAMP:
    case F_MIN_TIMESTAMPTZ:
      return kMinimum;
    case F_MAX_INT2:
    case F_MAX_INT4:
    case F_MAX_INT8:
    case F_MAX_DATE:
    case F_MAX_TIME:
    case F_MAX_TIMESTAMP:
    case F_MAX_TIMESTAMPTZ:
      return kMaximum;
    default:
      return kUnsupported;
  }
}

static Expr* ArgumentOf(const Aggref* call) { return linitial_node(TargetEntry, call->args)->expr; }

// ---- the planner

// The path's private list has the aggregates, and then the clauses of HAVING.
static Plan* PlanAggregates(PlannerInfo* root, RelOptInfo* result, CustomPath* path, List* targets,
                            List* clauses, List* children) {
  CustomScan* plan = makeNode(CustomScan);
  plan->scan.plan.targetlist = targets;
  plan->scan.plan.qual = lsecond(path->custom_private);
  plan->flags = path->flags;
  plan->custom_plans = children;
  plan->custom_scan_tlist = add_to_flat_tlist(NIL, linitial(path->custom_private));
  plan->methods = &kAggregatePlanMethods;
  return &plan->scan.plan;
}

void OfferAggregatePath(PlannerInfo* root, RelOptInfo* table, RelOptInfo* result, Node* having) {
  static const CustomPathMethods kMethods = {"Hexad Aggregate", PlanAggregates, NULL};
  const Query* query = root->parse;
  if (table->reloptkind != RELOPT_BASEREL || !query->hasAggs || query->groupClause != NIL ||
      query->groupingSets != NIL)
    return;
  List* calls = pull_var_clause((Node*)list_make2(result->reltarget->exprs, having),
                                PVC_INCLUDE_AGGREGATES | PVC_INCLUDE_PLACEHOLDERS);
  if (calls == NIL) return;
  PathTarget* columns = create_empty_pathtarget();
  ListCell* cell;
  foreach (cell, calls) {
    const Aggref* call = lfirst(cell);
    if (!IsA(call, Aggref) || KindOf(call) == kUnsupported) return;
    if (KindOf(call) == kRows) continue;
    if (ColumnOf((Node*)ArgumentOf(call), table->relid) == 0) return;
    add_new_column_to_pathtarget(columns, ArgumentOf(call));
  }
  CustomPath* scan = NewScanPath(root, table, columns, /*wants_totals=*/true);
  if (scan == NULL) return;
  CustomPath* path = makeNode(CustomPath);
  path->path = scan->path;
  path->path.parent = result;
  path->path.pathtarget = result->reltarget;
  path->path.rows = 1;
  path->path.startup_cost = path->path.total_cost;
  path->flags = CUSTOMPATH_SUPPORT_PROJECTION;
  path->custom_paths = list_make1(scan);
  path->custom_private = list_make2(calls, having);
  path->methods = &kMethods;
  add_path(result, &path->path);
}

// ---- the executor

typedef struct AggregateNode {
  CustomScanState base;
  bool is_done;
} AggregateNode;

static Datum NumericOf(__int128 value) {
  const int64 base = INT64CONST(1000000000000000000);
  const Datum low = NumericGetDatum(int64_to_numeric((int64)(value % base)));
  if (value / base == 0) return low;
  const Datum high = DirectFunctionCall2(numeric_mul, NumericOf(value / base),
                                         NumericGetDatum(int64_to_numeric(base)));
  return DirectFunctionCall2(numeric_add, high, low);
}

// A Datum of a narrower integer has the same bits as one of an int8.
static Datum ValueOf(const Aggref* call, const struct ScanTotals* totals) {
  switch (KindOf(call)) {
    case kSum:
      return call->aggtype == NUMERICOID ? NumericOf(totals->sum)
                                         : Int64GetDatum((int64)totals->sum);
    case kAverage:
      return DirectFunctionCall2(numeric_div, NumericOf(totals->sum), NumericOf(totals->count));
    case kMinimum:
      return Int64GetDatum(totals->min);
    case kMaximum:
      return Int64GetDatum(totals->max);
    default:
      return Int64GetDatum(totals->count);
  }
}

static TupleTableSlot* NextRow(ScanState* node) {
  AggregateNode* aggregates = (AggregateNode*)node;
  TupleTableSlot* slot = ExecClearTuple(node->ss_ScanTupleSlot);
  if (aggregates->is_done) return slot;
  aggregates->is_done = true;
  PlanState* scan = linitial(aggregates->base.custom_ps);
  const struct ScanTotals rows = {.count = RunScanForTotals(scan)};
  MemoryContext outer = MemoryContextSwitchTo(node->ps.ps_ExprContext->ecxt_per_tuple_memory);
  ListCell* cell;
  foreach (cell, ((CustomScan*)node->ps.plan)->custom_scan_tlist) {
    const Aggref* call = castNode(Aggref, lfirst_node(TargetEntry, cell)->expr);
    const struct ScanTotals* totals =
        KindOf(call) == kRows ? &rows
                              : TotalsOfColumn(scan, ColumnOf((Node*)ArgumentOf(call),
                                                              ((Scan*)scan->plan)->scanrelid));
    const bool is_null = totals->count == 0 && KindOf(call) != kRows && KindOf(call) != kCount;
    slot->tts_isnull[foreach_current_index(cell)] = is_null;
    slot->tts_values[foreach_current_index(cell)] = is_null ? 0 : ValueOf(call, totals);
  }
  MemoryContextSwitchTo(outer);
  return ExecStoreVirtualTuple(slot);
}

static void BeginAggregates(CustomScanState* node, EState* state, int flags) {
  Plan* scan = linitial(((CustomScan*)node->ss.ps.plan)->custom_plans);
  node->custom_ps = list_make1(ExecInitNode(scan, state, flags));
}

static TupleTableSlot* ExecuteAggregates(CustomScanState* node) {
  return ExecScan(&node->ss, NextRow, RecheckNothing);
}

static void EndAggregates(CustomScanState* node) { ExecEndNode(linitial(node->custom_ps)); }

static void RestartAggregates(CustomScanState* node) {
  PlanState* scan = linitial(node->custom_ps);
  ((AggregateNode*)node)->is_done = false;
  if (node->ss.ps.chgParam != NULL) UpdateChangedParamSet(scan, node->ss.ps.chgParam);
  ExecReScan(scan);
}

static void ExplainAggregates(CustomScanState* node, List* ancestors, ExplainState* explain) {
  List* calls = get_tlist_exprs(((CustomScan*)node->ss.ps.plan)->custom_scan_tlist, true);
  ExplainPushedDown(&node->ss.ps, calls, ancestors, explain);
}

static Node* NewAggregateNode(CustomScan* plan) {
  static const CustomExecMethods kMethods = {.CustomName = "Hexad Aggregate",
                                             .BeginCustomScan = BeginAggregates,
                                             .ExecCustomScan = ExecuteAggregates,
                                             .EndCustomScan = EndAggregates,
                                             .ReScanCustomScan = RestartAggregates,
                                             .ExplainCustomScan = ExplainAggregates};
  AggregateNode* node = (AggregateNode*)newNode(sizeof(AggregateNode), T_CustomScanState);
  node->base.methods = &kMethods;
  return (Node*)node;
}

const CustomScanMethods kAggregatePlanMethods = {"Hexad Aggregate", NewAggregateNode};
