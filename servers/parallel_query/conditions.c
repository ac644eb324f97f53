#include "servers/parallel_query/conditions.h"

#include "access/stratnum.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

enum { kUnequal = kScanLess | kScanGreater, kNotNull = kUnequal | kScanEqual };
// The nodes try a list's elements in turn, where PostgreSQL would hash them.
enum { kMaxListElements = 128 };

AttrNumber ColumnOf(Node* expression, Index table) {
  while (IsA(expression, RelabelType)) expression = (Node*)((RelabelType*)expression)->arg;
  if (!IsA(expression, Var)) return 0;
  const Var* var = (Var*)expression;
  return var->varno == (int)table && var->varlevelsup == 0 && var->varattno > 0 ? var->varattno : 0;
}

static bool IsFixed(Node* expression) {
  return !contain_var_clause(expression) && !contain_subplans(expression) &&
         !contain_volatile_functions(expression);
}

static bool IsIntegerType(Oid type) {
  return type == INT2OID || type == INT4OID || type == INT8OID;
}
static bool IsFloatType(Oid type) { return type == FLOAT4OID || type == FLOAT8OID; }

// kScanNoOperand if the nodes cannot compare these. A date and a timestamp would need the time zone.
static uint8 HowToCompare(Oid column, Oid operand) {
  if (IsIntegerType(column) && IsIntegerType(operand)) return kScanInteger;
  if (IsFloatType(column) && IsFloatType(operand)) return kScanFloat;
  if (column != operand) return kScanNoOperand;
  if (column == UUIDOID || column == TEXTOID) return kScanBytes;
  const bool is_stored_as_integer = column == BOOLOID || column == DATEOID || column == TIMEOID ||
                                    column == TIMESTAMPOID || column == TIMESTAMPTZOID;
  return is_stored_as_integer ? kScanInteger : kScanNoOperand;
}

// 0 unless the operator is one of the type's default order, or its <>.
static uint8 OutcomesOf(Oid op, Oid type) {
  static const uint8 kOfStrategy[] = {[BTLessStrategyNumber] = kScanLess,
                                      [BTLessEqualStrategyNumber] = kScanLess | kScanEqual,
                                      [BTEqualStrategyNumber] = kScanEqual,
                                      [BTGreaterEqualStrategyNumber] = kScanGreater | kScanEqual,
                                      [BTGreaterStrategyNumber] = kScanGreater};
  const Oid family = lookup_type_cache(type, TYPECACHE_BTREE_OPFAMILY)->btree_opf;
  const bool is_unequal =
      get_op_opfamily_strategy(get_negator(op), family) == BTEqualStrategyNumber;
  return is_unequal ? kUnequal : kOfStrategy[get_op_opfamily_strategy(op, family)];
}

// Patterns of the forms abc, abc%, %abc and %abc%.
static bool ParseLike(Comparison* out) {
  const Const* constant = (Const*)out->operand;
  if (out->quantifier != kOneOperand || !IsA(constant, Const) || constant->constisnull)
    return false;
  // In other encodings, one character's bytes can appear inside others.
  if (GetDatabaseEncoding() != PG_UTF8 && pg_database_encoding_max_length() > 1) return false;
  char* pattern = TextDatumGetCString(constant->constvalue);
  const bool is_open_at_start = pattern[0] == '%';
  pattern += is_open_at_start;
  const size_t length = strcspn(pattern, "%_\\");
  const bool is_open_at_end = strcmp(pattern + length, "%") == 0;
  if (pattern[length] != '\0' && !is_open_at_end) return false;
  out->how = is_open_at_start ? (is_open_at_end ? kScanSubstring : kScanSuffix)
                              : (is_open_at_end ? kScanPrefix : kScanBytes);
  out->operand = (Expr*)makeConst(TEXTOID, -1, constant->constcollid, -1,
                                  PointerGetDatum(cstring_to_text_with_len(pattern, (int)length)),
                                  false, false);
  return true;
}

// REQUIRES: the column and the operand are set, in the operator's order.
static bool ParseOperator(Oid op, Oid collation, Comparison* out) {
  if (out->column == 0 || !OidIsValid(op) || !IsFixed((Node*)out->operand)) return false;
  op_input_types(op, &out->column_type, &out->operand_type);
  out->how = HowToCompare(out->column_type, out->operand_type);
  if (out->how == kScanNoOperand) return false;
  out->outcomes = OutcomesOf(op, out->column_type);
  if (out->column_type != TEXTOID) return out->outcomes != 0;
  if (!OidIsValid(collation) || !get_collation_isdeterministic(collation)) return false;
  if (op == OID_TEXT_LIKE_OP || op == get_negator(OID_TEXT_LIKE_OP)) {
    out->outcomes = op == OID_TEXT_LIKE_OP ? kScanEqual : kUnequal;
    return ParseLike(out);
  }
  return out->outcomes == kScanEqual || out->outcomes == kUnequal;
}

static bool ParseBinary(const OpExpr* clause, Index table, Comparison* out) {
  if (list_length(clause->args) != 2) return false;
  const int side = ColumnOf(linitial(clause->args), table) != 0 ? 0 : 1;
  out->column = ColumnOf(list_nth(clause->args, side), table);
  out->operand = list_nth(clause->args, 1 - side);
  return ParseOperator(side == 0 ? clause->opno : get_commutator(clause->opno), clause->inputcollid,
                       out);
}

static bool ParseList(const ScalarArrayOpExpr* clause, Index table, Comparison* out) {
  out->column = ColumnOf(linitial(clause->args), table);
  out->operand = lsecond(clause->args);
  out->quantifier = clause->useOr ? kAnyElement : kAllElements;
  const Const* list = (Const*)out->operand;
  if (IsA(list, Const) && !list->constisnull) {
    ArrayType* array = DatumGetArrayTypeP(list->constvalue);
    if (ArrayGetNItems(ARR_NDIM(array), ARR_DIMS(array)) > kMaxListElements) return false;
  }
  return ParseOperator(clause->opno, clause->inputcollid, out);
}

// As a comparison with false.
static bool ParseBoolean(Expr* argument, BoolTestType test, Index table, Comparison* out) {
  static const uint8 kOutcomes[] = {
      [IS_TRUE] = kUnequal,     [IS_NOT_TRUE] = kScanEqual | kScanNull,
      [IS_FALSE] = kScanEqual,  [IS_NOT_FALSE] = kUnequal | kScanNull,
      [IS_UNKNOWN] = kScanNull, [IS_NOT_UNKNOWN] = kNotNull};
  *out = (Comparison){.column = ColumnOf((Node*)argument, table),
                      .column_type = BOOLOID,
                      .how = kScanInteger,
                      .outcomes = kOutcomes[test],
                      .operand = (Expr*)makeBoolConst(false, false),
                      .operand_type = BOOLOID};
  return out->column != 0;
}

bool ParseComparison(Expr* clause, Index table, Comparison* out) {
  *out = (Comparison){.how = kScanNoOperand, .quantifier = kOneOperand};
  if (IsA(clause, OpExpr)) return ParseBinary((OpExpr*)clause, table, out);
  if (IsA(clause, ScalarArrayOpExpr)) return ParseList((ScalarArrayOpExpr*)clause, table, out);
  if (IsA(clause, NullTest)) {
    const NullTest* test = (NullTest*)clause;
    out->column = ColumnOf((Node*)test->arg, table);
    out->outcomes = test->nulltesttype == IS_NULL ? kScanNull : kNotNull;
    return out->column != 0 && !test->argisrow;
  }
  if (IsA(clause, BooleanTest)) {
    const BooleanTest* test = (BooleanTest*)clause;
    return ParseBoolean(test->arg, test->booltesttype, table, out);
  }
  if (is_notclause(clause)) return ParseBoolean(get_notclausearg(clause), IS_FALSE, table, out);
  return ParseBoolean(clause, IS_TRUE, table, out);
}

bool CanPushDown(Expr* clause, Index table) {
  check_stack_depth();
  Comparison comparison;
  if (!is_andclause(clause) && !is_orclause(clause))
    return ParseComparison(clause, table, &comparison);
  ListCell* cell;
  foreach (cell, ((BoolExpr*)clause)->args) {
    if (!CanPushDown(lfirst(cell), table)) return false;
  }
  return true;
}
