// The module's setting and hooks, and when a scan on the nodes is possible and cheaper.

#include "servers/parallel_query/conditions.h"

#include <math.h>

#include "access/sysattr.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/visibilitymap.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/catalog.h"
#include "miscadmin.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "optimizer/plancat.h"
#include "optimizer/restrictinfo.h"
#include "parser/parsetree.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

PG_MODULE_MAGIC;

enum { kOff, kAuto, kAlways };
static int mode = kAuto;
static bool may_scroll;  // the statement that is being planned
static planner_hook_type next_planner_hook;
static set_rel_pathlist_hook_type next_table_hook;
static create_upper_paths_hook_type next_upper_hook;

bool ScansAlways(void) { return mode == kAlways; }

// As shares of seq_page_cost and cpu_operator_cost, from the elapsed time of scans on two cores.
static const double kNodePageShare = 0.5;
static const double kNodeTestShare = 0.25;
static const Cost kStartupCost = 1000;  // writes the table's dirty buffers

// Rows that are locked or changed need their system columns, and are checked again after a conflict.
static bool OnlyReadsForward(const PlannerInfo* root) {
  if (may_scroll) return false;
  for (; root != NULL; root = root->parent_root) {
    const CmdType command = root->parse->commandType;
    if ((command != CMD_SELECT && command != CMD_INSERT) || root->parse->rowMarks != NIL)
      return false;
  }
  return true;
}

// A temporary table's pages are in its session's memory. A standby's are not on the nodes.
static bool IsOnNodes(const RangeTblEntry* entry) {
  if (entry->rtekind != RTE_RELATION || entry->inh || entry->tablesample != NULL ||
      RecoveryInProgress())
    return false;
#if PG_VERSION_NUM < 170000
  if (old_snapshot_threshold >= 0)
    return false;  // VACUUM may then remove rows that a snapshot sees
#endif
  Relation table = table_open(entry->relid, NoLock);
  const char kind = table->rd_rel->relkind;
  const bool is_on_nodes = (kind == RELKIND_RELATION || kind == RELKIND_MATVIEW) &&
                           table->rd_tableam == GetHeapamTableAmRoutine() &&
                           !RelationUsesLocalBuffers(table) && !IsCatalogRelation(table);
  table_close(table, NoLock);
  return is_on_nodes;
}

// Under row security or a barrier view, only a leakproof condition may come before the others.
static List* PushableOf(List* restrictions, RelOptInfo* table) {
  List* pushable = NIL;
  ListCell* cell;
  foreach (cell, restrictions) {
    RestrictInfo* restriction = lfirst_node(RestrictInfo, cell);
    if (!restriction->pseudoconstant && restriction_is_securely_promotable(restriction, table) &&
        CanPushDown(restriction->clause, table->relid)) {
      pushable = lappend(pushable, restriction);
    }
  }
  return pushable;
}

// The bytes that a node sends for a row; -1 if the query needs a system column.
static int RowBytes(PlannerInfo* root, RelOptInfo* table, PathTarget* target) {
  Bitmapset* used = NULL;
  pull_varattnos((Node*)target->exprs, table->relid, &used);
  pull_varattnos((Node*)extract_actual_clauses(table->baserestrictinfo, false), table->relid,
                 &used);
  const Oid oid = planner_rt_fetch(table->relid, root)->relid;
  int bytes = sizeof(uint16);
  for (int member = -1; (member = bms_next_member(used, member)) >= 0;) {
    const AttrNumber column = member + FirstLowInvalidHeapAttributeNumber;
    if (column < 0) return -1;
    bytes += sizeof(uint16) + (column == 0 ? get_relation_data_width(oid, NULL)
                                           : Max(get_attavgwidth(oid, column), 4));
  }
  return bytes;
}

// The catalog has it only as of the last VACUUM or ANALYZE, and one UPDATE can clear it everywhere.
static double AllVisibleShare(PlannerInfo* root, RelOptInfo* table) {
  Relation opened = table_open(planner_rt_fetch(table->relid, root)->relid, NoLock);
  BlockNumber pages;
  visibilitymap_count(opened, &pages, NULL);
  table_close(opened, NoLock);
  return Min(1.0, (double)pages / Max(table->pages, 1));
}

static Cost LeastCostOnNodes(const RelOptInfo* table) {
  return kStartupCost + table->pages * seq_page_cost * kNodePageShare;
}

// It keeps the planning of a lookup short. The paths are in the order of their costs.
static bool MayBeCheapest(const RelOptInfo* table) {
  return table->pages > (BlockNumber)NBuffers && table->pathlist != NIL &&
         ((Path*)linitial(table->pathlist))->total_cost >= LeastCostOnNodes(table);
}

// `ordinary` is the cost of reading all pages here.
static Cost CostOnNodes(PlannerInfo* root, RelOptInfo* table, List* pushed, int row_bytes,
                        Cost ordinary) {
  const double selectivity = clauselist_selectivity(root, pushed, 0, JOIN_INNER, NULL);
  const double rows_per_page = table->tuples / Max(table->pages, 1);
  const double with_match = 1 - pow(1 - selectivity, rows_per_page);
  const double run_bytes = selectivity * rows_per_page * row_bytes * kScanMaxRunPages;
  const double fitting = run_bytes > kScanMaxRowBytes ? kScanMaxRowBytes / run_bytes : 1;
  const double read_here = with_match * (1 - AllVisibleShare(root, table) * fitting);
  const double rows_sent = row_bytes == 0 ? 0 : table->tuples * selectivity * (1 - read_here);
  QualCost tests;
  cost_qual_eval(&tests, pushed, root);
  return LeastCostOnNodes(table) +
         table->tuples * (cpu_operator_cost + tests.per_tuple) * kNodeTestShare +
         read_here * ordinary + rows_sent * (cpu_tuple_cost + table->baserestrictcost.per_tuple);
}

static Plan* PlanScan(PlannerInfo* root, RelOptInfo* table, CustomPath* path, List* targets,
                      List* clauses, List* children) {
  CustomScan* plan = makeNode(CustomScan);
  plan->scan.plan.targetlist = targets;
  plan->scan.plan.qual = extract_actual_clauses(clauses, false);
  plan->scan.scanrelid = table->relid;
  plan->flags = path->flags;
  plan->custom_exprs = copyObject(extract_actual_clauses(PushableOf(clauses, table), false));
  plan->custom_private = path->custom_private;
  plan->methods = &kScanPlanMethods;
  return &plan->scan.plan;
}

CustomPath* NewScanPath(PlannerInfo* root, RelOptInfo* table, PathTarget* target,
                        bool wants_totals) {
  static const CustomPathMethods kMethods = {"Hexad Parallel Query", PlanScan, NULL};
  if (mode == kOff || !enable_seqscan || (mode == kAuto && !MayBeCheapest(table))) return NULL;
  if (IS_DUMMY_REL(table) || !bms_is_empty(table->lateral_relids) || !OnlyReadsForward(root) ||
      IsolationIsSerializable() || !IsOnNodes(planner_rt_fetch(table->relid, root))) {
    return NULL;
  }
  List* pushed = PushableOf(table->baserestrictinfo, table);
  const int row_bytes = RowBytes(root, table, target);
  if (row_bytes < 0 || (wants_totals && list_length(pushed) < list_length(table->baserestrictinfo)))
    return NULL;
  CustomPath* path = makeNode(CustomPath);
  path->path = *create_seqscan_path(root, table, NULL, 0);
  path->path.type = T_CustomPath;
  path->path.pathtype = T_CustomScan;
  path->path.pathtarget = target;
  path->path.parallel_safe = false;
  path->flags = CUSTOMPATH_SUPPORT_PROJECTION;
  path->custom_private = list_make1(makeBoolean(wants_totals));
  path->methods = &kMethods;
  const Cost cost =
      CostOnNodes(root, table, pushed, wants_totals ? 0 : row_bytes, path->path.total_cost);
  if (mode == kAuto) {
    path->path.startup_cost += kStartupCost;
    path->path.total_cost = path->path.startup_cost - kStartupCost + cost;
  } else if (wants_totals) {
    path->path.total_cost = Min(path->path.total_cost, cost);
  }
  return path;
}

static List* WithoutSequentialScans(List* paths) {
  ListCell* cell;
  foreach (cell, paths) {
    if (((Path*)lfirst(cell))->pathtype == T_SeqScan) paths = foreach_delete_current(paths, cell);
  }
  return paths;
}

// With `always`, the scan takes the place of the sequential one at the same cost, so indexes keep theirs.
static void OfferScanPath(PlannerInfo* root, RelOptInfo* table, Index index, RangeTblEntry* entry) {
  if (next_table_hook != NULL) next_table_hook(root, table, index, entry);
  CustomPath* path = NewScanPath(root, table, table->reltarget, /*wants_totals=*/false);
  if (path == NULL) return;
  if (mode == kAlways) {
    table->pathlist = WithoutSequentialScans(table->pathlist);
    table->partial_pathlist = WithoutSequentialScans(table->partial_pathlist);
  }
  add_path(table, &path->path);
}

static void OfferUpperPath(PlannerInfo* root, UpperRelationKind stage, RelOptInfo* input,
                           RelOptInfo* result, void* extra) {
  if (next_upper_hook != NULL) next_upper_hook(root, stage, input, result, extra);
  if (stage == UPPERREL_GROUP_AGG)
    OfferAggregatePath(root, input, result, ((GroupPathExtraData*)extra)->havingQual);
}

// A cursor can move backwards over a sequential scan, even without SCROLL.
static PlannedStmt* PlanStatement(Query* query, const char* source, int options,
                                  ParamListInfo parameters) {
  const bool outer = may_scroll;
  may_scroll = (options & (CURSOR_OPT_SCROLL | CURSOR_OPT_FAST_PLAN)) != 0 &&
               (options & CURSOR_OPT_NO_SCROLL) == 0;
  PlannedStmt* plan;
  PG_TRY();
  plan = (next_planner_hook != NULL ? next_planner_hook : standard_planner)(query, source, options,
                                                                            parameters);
  PG_FINALLY();
  may_scroll = outer;
  PG_END_TRY();
  return plan;
}

PGDLLEXPORT void _PG_init(void);

void _PG_init(void) {
  static const struct config_enum_entry kModes[] = {
      {"off", kOff, false}, {"auto", kAuto, false}, {"always", kAlways, false}, {NULL, 0, false}};
  DefineCustomEnumVariable(
      "hexad.parallel_query", "Scans tables on Hexad's storage nodes.",
      "auto: where the planner finds that cheaper. always: instead of every sequential scan.",
      &mode, kAuto, kModes, PGC_USERSET, GUC_EXPLAIN, NULL, NULL, NULL);
  RegisterCustomScanMethods(&kScanPlanMethods);
  RegisterCustomScanMethods(&kAggregatePlanMethods);
  next_planner_hook = planner_hook;
  planner_hook = PlanStatement;
  next_table_hook = set_rel_pathlist_hook;
  set_rel_pathlist_hook = OfferScanPath;
  next_upper_hook = create_upper_paths_hook;
  create_upper_paths_hook = OfferUpperPath;
}
