// The executor's node. It walks through the table's blocks in order, and for each does what its verdict
// says: nothing, return the rows that a node has sent, or read the block as an ordinary scan does. The
// executor then checks the whole condition on every row.

#include "servers/parallel_query/frames.h"
#include "servers/parallel_query/program.h"

#include "access/tableam.h"
#include "access/xact.h"
#include "executor/executor.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "pgstat.h"
#include "storage/bufmgr.h"
#include "storage/predicate.h"
#include "utils/memutils.h"
#include "utils/ruleutils.h"

typedef struct ScanNode {
  CustomScanState base;
  bool wants_totals;
  Bitmapset* used_columns;    // by the plan; the others stay NULL
  Bitmapset* wanted_columns;  // from the nodes
  TableScanDesc heap;         // NULL until the first pass
  TupleTableSlot* heap_slot;

  // Of one pass through the table, in `pass_memory`.
  MemoryContext pass_memory;
  FrameReader* frames;  // NULL until it starts
  Frame frame;
  const char* verdicts;    // of the frame's blocks; NULL: all are kScanReadHere
  BlockNumber next_block;  // in the frame
  int rows_left;           // in the frame's result, of the block before that one
  bool is_reading_heap;
  int64 total_rows;
  struct ScanTotals* totals;  // by column number

  // For EXPLAIN ANALYZE.
  uint64 node_pages;
  uint64 pages_read_here;
  uint64 result_bytes;
  Bitmapset* nodes;
  const char* refusal;
} ScanNode;

static Bitmapset* ColumnsIn(List* expressions, const ScanNode* scan) {
  Bitmapset* found = NULL;
  pull_varattnos((Node*)expressions, ((Scan*)scan->base.ss.ps.plan)->scanrelid, &found);
  const bool has_whole_row = bms_is_member(-FirstLowInvalidHeapAttributeNumber, found);
  TupleDesc table = RelationGetDescr(scan->base.ss.ss_currentRelation);
  Bitmapset* columns = NULL;
  for (int column = 1; column <= table->natts; ++column) {
    const bool is_used =
        has_whole_row || bms_is_member(column - FirstLowInvalidHeapAttributeNumber, found);
    if (is_used && !TupleDescAttr(table, column - 1)->attisdropped)
      columns = bms_add_member(columns, column);
  }
  return columns;
}

static void BeginScan(CustomScanState* node, EState* state, int flags) {
  ScanNode* scan = (ScanNode*)node;
  const CustomScan* plan = (CustomScan*)node->ss.ps.plan;
  scan->wants_totals = boolVal(linitial(plan->custom_private));
  Bitmapset* output = ColumnsIn(plan->scan.plan.targetlist, scan);
  scan->used_columns = bms_union(output, ColumnsIn(plan->scan.plan.qual, scan));
  scan->wanted_columns = scan->wants_totals ? output : scan->used_columns;
  scan->heap_slot = table_slot_create(node->ss.ss_currentRelation, &state->es_tupleTable);
  scan->pass_memory =
      AllocSetContextCreate(CurrentMemoryContext, "parallel query", ALLOCSET_DEFAULT_SIZES);
  ExecStoreAllNullTuple(node->ss.ss_ScanTupleSlot);
  ExecClearTuple(node->ss.ss_ScanTupleSlot);
}

// NULL, or why this snapshot needs an ordinary scan. A plan may be older than the snapshot.
static const char* RefusalOfSnapshot(Snapshot snapshot) {
  // A writer looks for predicate locks before it dirties its buffer, and relies on a reader locking that.
  if (IsolationIsSerializable()) return "the transaction is serializable";
  const bool is_ordinary =
      snapshot->snapshot_type == SNAPSHOT_MVCC && !snapshot->takenDuringRecovery;
  return is_ordinary ? NULL : "the snapshot cannot trust all-visible pages";
}

// Afterwards the table's files have every row that the snapshot can see.
static void PrepareTable(ScanNode* scan) {
  Relation table = scan->base.ss.ss_currentRelation;
  Snapshot snapshot = scan->base.ss.ps.state->es_snapshot;
  PredicateLockRelation(table, snapshot);
  FlushRelationBuffers(table);
  // table_beginscan_tidrange would let a large scan evict all shared buffers.
  scan->heap = table->rd_tableam->scan_begin(
      table, snapshot, 0, NULL, NULL, SO_TYPE_TIDRANGESCAN | SO_ALLOW_PAGEMODE | SO_ALLOW_STRAT);
}

static void StartPass(ScanNode* scan) {
  Relation table = scan->base.ss.ss_currentRelation;
  if (scan->heap == NULL) PrepareTable(scan);
  pgstat_count_heap_scan(table);
  MemoryContext outer = MemoryContextSwitchTo(scan->pass_memory);
  StringInfo program = BuildProgram(&scan->base, scan->wanted_columns, scan->wants_totals);
  const char* refusal = program->len > kScanMaxProgramBytes
                            ? "the conditions are too long"
                            : RefusalOfSnapshot(scan->base.ss.ps.state->es_snapshot);
  scan->frames = NewFrameReader(table, program, refusal);
  // palloc aligns less than an __int128 needs.
  char* totals = palloc0((RelationGetNumberOfAttributes(table) + 2) * sizeof *scan->totals);
  scan->totals = (struct ScanTotals*)TYPEALIGN(_Alignof(struct ScanTotals), totals);
  MemoryContextSwitchTo(outer);
}

static void TakeTotals(ScanNode* scan) {
  int64 rows;
  pq_copymsgbytes(scan->frame.result, (char*)&rows, sizeof rows);
  scan->total_rows += rows;
  for (int column = 0; (column = bms_next_member(scan->wanted_columns, column)) > 0;) {
    struct ScanTotals totals;
    pq_copymsgbytes(scan->frame.result, (char*)&totals, sizeof totals);
    ScanAddTotals(&scan->totals[column], &totals);
  }
}

static bool StartFrame(ScanNode* scan) {
  if (scan->verdicts != NULL) pq_getmsgend(scan->frame.result);
  scan->verdicts = NULL;
  Frame* frame = &scan->frame;
  if (!ReadFrame(scan->frames, frame)) return false;
  scan->next_block = 0;
  if (frame->refusal != NULL) scan->refusal = frame->refusal;
  if (frame->node == kScanNoNode) return true;
  scan->nodes = bms_add_member(scan->nodes, frame->node);
  scan->result_bytes += frame->result->len;
  scan->verdicts = pq_getmsgbytes(frame->result, (int)frame->blocks);
  if (scan->wants_totals) TakeTotals(scan);
  return true;
}

static int VerdictOf(const ScanNode* scan, BlockNumber block) {
  return scan->verdicts == NULL ? kScanReadHere : scan->verdicts[block];
}

static uint16 TakeNumber(ScanNode* scan) {
  uint16 number;
  pq_copymsgbytes(scan->frame.result, (char*)&number, sizeof number);
  return number;
}

// Moves on to the next block, or to the next run of blocks that are read here.
static void StartBlock(ScanNode* scan) {
  const BlockNumber first = scan->next_block++;
  const int verdict = VerdictOf(scan, first);
  if (verdict == kScanNoMatch || verdict == kScanComplete) {
    ++scan->node_pages;
    if (verdict == kScanComplete && !scan->wants_totals) scan->rows_left = TakeNumber(scan);
    return;
  }
  while (scan->next_block < scan->frame.blocks &&
         VerdictOf(scan, scan->next_block) == kScanReadHere) {
    ++scan->next_block;
  }
  scan->pages_read_here += scan->next_block - first;
  ItemPointerData from;
  ItemPointerData to;
  ItemPointerSet(&from, scan->frame.first_block + first, FirstOffsetNumber);
  ItemPointerSet(&to, scan->frame.first_block + scan->next_block - 1, MaxOffsetNumber);
  table_rescan_tidrange(scan->heap, &from, &to);
  scan->is_reading_heap = true;
}

// The copy is aligned, and lasts until the next row.
static Datum TakeValue(ScanNode* scan, Form_pg_attribute column, int bytes) {
  char* copy = MemoryContextAlloc(scan->base.ss.ps.ps_ExprContext->ecxt_per_tuple_memory,
                                  Max(bytes, VARHDRSZ));
  pq_copymsgbytes(scan->frame.result, copy, bytes);
  if (bytes != (column->attlen > 0 ? column->attlen : (int)VARSIZE_ANY(copy))) {
    elog(ERROR, "a node sent %d bytes for column %d", bytes, column->attnum);
  }
  return fetch_att(copy, column->attbyval, column->attlen);
}

static void TakeNodeRow(ScanNode* scan, TupleTableSlot* slot) {
  --scan->rows_left;
  ItemPointerSet(&slot->tts_tid, scan->frame.first_block + scan->next_block - 1, TakeNumber(scan));
  for (int column = 0; (column = bms_next_member(scan->wanted_columns, column)) > 0;) {
    const int bytes = TakeNumber(scan);
    slot->tts_isnull[column - 1] = bytes == kScanNullLength;
    if (bytes == kScanNullLength) continue;
    slot->tts_values[column - 1] =
        TakeValue(scan, TupleDescAttr(slot->tts_tupleDescriptor, column - 1), bytes);
  }
  pgstat_count_heap_getnext(scan->base.ss.ss_currentRelation);
}

static bool TakeHeapRow(ScanNode* scan, TupleTableSlot* slot) {
  scan->is_reading_heap =
      table_scan_getnextslot_tidrange(scan->heap, ForwardScanDirection, scan->heap_slot);
  if (!scan->is_reading_heap) return false;
  slot->tts_tid = scan->heap_slot->tts_tid;
  slot_getsomeattrs(scan->heap_slot, Max(bms_prev_member(scan->used_columns, -1), 0));
  for (int column = 0; (column = bms_next_member(scan->used_columns, column)) > 0;) {
    slot->tts_values[column - 1] = scan->heap_slot->tts_values[column - 1];
    slot->tts_isnull[column - 1] = scan->heap_slot->tts_isnull[column - 1];
  }
  return true;
}

static TupleTableSlot* NextRow(ScanState* node) {
  ScanNode* scan = (ScanNode*)node;
  if (scan->frames == NULL) StartPass(scan);
  TupleTableSlot* slot = ExecClearTuple(node->ss_ScanTupleSlot);
  slot->tts_tableOid = RelationGetRelid(node->ss_currentRelation);
  for (;;) {
    if (scan->rows_left > 0) {
      TakeNodeRow(scan, slot);
      return ExecStoreVirtualTuple(slot);
    }
    if (scan->is_reading_heap && TakeHeapRow(scan, slot)) return ExecStoreVirtualTuple(slot);
    CHECK_FOR_INTERRUPTS();
    if (scan->next_block == scan->frame.blocks && !StartFrame(scan)) return slot;
    StartBlock(scan);
  }
}

bool RecheckNothing(ScanState* node, TupleTableSlot* slot) { return true; }

static TupleTableSlot* ExecuteScan(CustomScanState* node) {
  return ExecScan(&node->ss, NextRow, RecheckNothing);
}

static void RestartScan(CustomScanState* node) {
  ScanNode* scan = (ScanNode*)node;
  ExecScanReScan(&node->ss);
  MemoryContextReset(scan->pass_memory);
  scan->frames = NULL;
  scan->verdicts = NULL;
  scan->frame.blocks = scan->next_block = 0;
  scan->rows_left = 0;
  scan->is_reading_heap = false;
  scan->total_rows = 0;
}

static void EndScan(CustomScanState* node) {
  ScanNode* scan = (ScanNode*)node;
  MemoryContextReset(scan->pass_memory);
  if (scan->heap != NULL) table_endscan(scan->heap);
}

static int64 IntegerOf(Datum value, int bytes) {
  return bytes == 2   ? DatumGetInt16(value)
         : bytes == 4 ? DatumGetInt32(value)
         : bytes == 8 ? DatumGetInt64(value)
                      : 0;
}

// The node returns only the rows that it has read here.
int64 RunScanForTotals(PlanState* node) {
  ScanNode* scan = (ScanNode*)node;
  const TupleTableSlot* row = scan->base.ss.ss_ScanTupleSlot;
  for (;;) {
    const TupleTableSlot* result = ExecProcNode(node);
    if (TupIsNull(result)) return scan->total_rows;
    ++scan->total_rows;
    for (int column = 0; (column = bms_next_member(scan->wanted_columns, column)) > 0;) {
      if (row->tts_isnull[column - 1]) continue;
      const int bytes = TupleDescAttr(row->tts_tupleDescriptor, column - 1)->attlen;
      ScanAddValue(&scan->totals[column], IntegerOf(row->tts_values[column - 1], bytes));
    }
  }
}

const struct ScanTotals* TotalsOfColumn(PlanState* scan, AttrNumber column) {
  return &((ScanNode*)scan)->totals[column];
}

void ExplainPushedDown(PlanState* node, List* expressions, List* ancestors, ExplainState* explain) {
  if (expressions == NIL) return;
  List* context = set_deparse_context_plan(explain->deparse_cxt, node->plan, ancestors);
  ExplainPropertyText("Pushed down",
                      deparse_expression((Node*)expressions, context, explain->verbose, false),
                      explain);
}

static void ExplainScan(CustomScanState* node, List* ancestors, ExplainState* explain) {
  const ScanNode* scan = (ScanNode*)node;
  ExplainPushedDown(&node->ss.ps, ((CustomScan*)node->ss.ps.plan)->custom_exprs, ancestors,
                    explain);
  if (!explain->analyze) return;
  const int nodes = bms_num_members(scan->nodes);
  if (explain->format == EXPLAIN_FORMAT_TEXT) {
    ExplainPropertyText(
        "Pages",
        psprintf(UINT64_FORMAT " on %d node%s, " UINT64_FORMAT " read here", scan->node_pages,
                 nodes, nodes == 1 ? "" : "s", scan->pages_read_here),
        explain);
  } else {
    ExplainPropertyUInteger("Pages on Nodes", NULL, scan->node_pages, explain);
    ExplainPropertyInteger("Nodes", NULL, nodes, explain);
    ExplainPropertyUInteger("Pages Read Here", NULL, scan->pages_read_here, explain);
  }
  ExplainPropertyUInteger("Received", "kB", (scan->result_bytes + 1023) / 1024, explain);
  if (scan->refusal != NULL) ExplainPropertyText("Read here because", scan->refusal, explain);
}

static Node* NewScanNode(CustomScan* plan) {
  static const CustomExecMethods kMethods = {.CustomName = "Hexad Parallel Query",
                                             .BeginCustomScan = BeginScan,
                                             .ExecCustomScan = ExecuteScan,
                                             .EndCustomScan = EndScan,
                                             .ReScanCustomScan = RestartScan,
                                             .ExplainCustomScan = ExplainScan};
  ScanNode* scan = (ScanNode*)newNode(sizeof(ScanNode), T_CustomScanState);
  scan->base.methods = &kMethods;
  return (Node*)scan;
}

const CustomScanMethods kScanPlanMethods = {"Hexad Parallel Query", NewScanNode};
