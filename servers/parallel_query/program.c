#include "servers/parallel_query/conditions.h"
#include "servers/parallel_query/program.h"

#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/uuid.h"

// A test can lead only to earlier ones, so conditions are added from the last to the first. Each
// function takes the targets that follow its condition, and returns the target at which that starts.
typedef struct Builder {
  CustomScanState* scan;
  Bitmapset* tested_columns;
  StringInfoData tests;
  StringInfoData operands;
} Builder;

typedef struct Targets {
  uint16 if_true;
  uint16 if_false;
} Targets;

// A float4 column is compared with the nearest float4. If the operand differs from that, no value is
// equal to it, and the nearest one is on one of its sides.
static void AddFloat(Builder* builder, const Comparison* comparison, Datum operand,
                     struct ScanTest* test) {
  const float8 wide =
      comparison->operand_type == FLOAT4OID ? DatumGetFloat4(operand) : DatumGetFloat8(operand);
  if (comparison->column_type == FLOAT8OID) {
    appendBinaryStringInfo(&builder->operands, (const char*)&wide, sizeof wide);
    return;
  }
  const float4 nearest = (float4)wide;
  appendBinaryStringInfo(&builder->operands, (const char*)&nearest, sizeof nearest);
  const int side = nearest < wide ? kScanLess : nearest > wide ? kScanGreater : kScanEqual;
  test->outcomes = (test->outcomes & ~kScanEqual) | ((test->outcomes & side) != 0 ? kScanEqual : 0);
}

static void AddOperand(Builder* builder, const Comparison* comparison, Datum operand,
                       struct ScanTest* test) {
  StringInfo bytes = &builder->operands;
  if (comparison->how == kScanFloat) {
    AddFloat(builder, comparison, operand, test);
  } else if (comparison->how == kScanInteger) {  // its low bytes come first
    appendBinaryStringInfo(bytes, (const char*)&operand, get_typlen(comparison->operand_type));
  } else if (comparison->operand_type == UUIDOID) {
    appendBinaryStringInfo(bytes, DatumGetPointer(operand), UUID_LEN);
  } else if (comparison->how != kScanNoOperand) {
    const text* value = DatumGetTextPP(operand);
    appendBinaryStringInfo(bytes, VARDATA_ANY(value),
                           Min(VARSIZE_ANY_EXHDR(value), kScanMaxProgramBytes));
  }
}

static uint16 AddTest(Builder* builder, const Comparison* comparison, Datum operand,
                      Targets targets) {
  if (builder->tests.len + builder->operands.len > kScanMaxProgramBytes)
    return kScanAccept;  // it is not sent
  struct ScanTest test = {.column = comparison->column - 1,
                          .comparison = comparison->how,
                          .outcomes = comparison->outcomes,
                          .if_true = targets.if_true,
                          .if_false = targets.if_false,
                          .operand_offset = builder->operands.len};
  AddOperand(builder, comparison, operand, &test);
  test.operand_bytes = builder->operands.len - test.operand_offset;
  builder->tested_columns = bms_add_member(builder->tested_columns, comparison->column);
  appendBinaryStringInfo(&builder->tests, (const char*)&test, sizeof test);
  return kScanFirstTest + builder->tests.len / sizeof test - 1;
}

static uint16 AddList(Builder* builder, const Comparison* comparison, ArrayType* list,
                      Targets targets) {
  int16 length;
  bool is_by_value;
  char alignment;
  Datum* elements;
  bool* is_null;
  int count;
  get_typlenbyvalalign(ARR_ELEMTYPE(list), &length, &is_by_value, &alignment);
  deconstruct_array(list, ARR_ELEMTYPE(list), length, is_by_value, alignment, &elements, &is_null,
                    &count);
  uint16* rest = comparison->quantifier == kAnyElement ? &targets.if_false : &targets.if_true;
  while (count-- > 0) {
    *rest =
        is_null[count] ? targets.if_false : AddTest(builder, comparison, elements[count], targets);
  }
  return *rest;
}

static uint16 AddComparison(Builder* builder, Expr* clause, Targets targets) {
  PlanState* node = &builder->scan->ss.ps;
  Comparison comparison;
  if (!ParseComparison(clause, ((Scan*)node->plan)->scanrelid, &comparison)) {
    elog(ERROR, "the plan has a condition that cannot be pushed down");
  }
  Datum operand = 0;
  bool is_null = false;
  if (comparison.operand != NULL) {
    // With the node as its parent, each operand of each pass would be compiled by the JIT.
    ExprState* expression =
        ExecInitExprWithParams(comparison.operand, node->state->es_param_list_info);
    operand = ExecEvalExprSwitchContext(expression, node->ps_ExprContext, &is_null);
  }
  if (is_null) return targets.if_false;
  if (comparison.quantifier == kOneOperand) return AddTest(builder, &comparison, operand, targets);
  return AddList(builder, &comparison, DatumGetArrayTypeP(operand), targets);
}

static uint16 AddClauses(Builder* builder, List* clauses, BoolExprType joined_by, Targets targets) {
  check_stack_depth();
  uint16* rest = joined_by == OR_EXPR ? &targets.if_false : &targets.if_true;
  for (int i = list_length(clauses) - 1; i >= 0; --i) {
    BoolExpr* clause = list_nth(clauses, i);
    *rest = is_andclause(clause) || is_orclause(clause)
                ? AddClauses(builder, clause->args, clause->boolop, targets)
                : AddComparison(builder, (Expr*)clause, targets);
  }
  return *rest;
}

static struct ScanColumn DescribeColumn(Form_pg_attribute column, const Bitmapset* tested,
                                        const Bitmapset* wanted) {
  return (struct ScanColumn){.length = column->attlen,
                             .alignment = att_align_nominal(1, column->attalign),
                             .flags = (bms_is_member(column->attnum, tested) ? kScanTested : 0) |
                                      (bms_is_member(column->attnum, wanted) ? kScanWanted : 0) |
                                      (column->atthasmissing ? kScanHasDefault : 0)};
}

StringInfo BuildProgram(CustomScanState* scan, const Bitmapset* wanted_columns, bool wants_totals) {
  Builder builder = {.scan = scan};
  initStringInfo(&builder.tests);
  initStringInfo(&builder.operands);
  List* conditions = ((CustomScan*)scan->ss.ps.plan)->custom_exprs;
  const uint16 entry =
      AddClauses(&builder, conditions, AND_EXPR, (Targets){kScanAccept, kScanReject});
  const int last_column = bms_prev_member(bms_union(builder.tested_columns, wanted_columns), -1);
  const struct ScanProgramHeader header = {.version = kScanVersion,
                                           .columns = Max(last_column, 0),
                                           .tests = builder.tests.len / sizeof(struct ScanTest),
                                           .entry = entry,
                                           .totals = wants_totals};
  StringInfo program = makeStringInfo();
  appendBinaryStringInfo(program, (const char*)&header, sizeof header);
  TupleDesc table = RelationGetDescr(scan->ss.ss_currentRelation);
  for (int i = 0; i < header.columns; ++i) {
    const struct ScanColumn column =
        DescribeColumn(TupleDescAttr(table, i), builder.tested_columns, wanted_columns);
    appendBinaryStringInfo(program, (const char*)&column, sizeof column);
  }
  appendBinaryStringInfo(program, builder.tests.data, builder.tests.len);
  appendBinaryStringInfo(program, builder.operands.data, builder.operands.len);
  return program;
}
