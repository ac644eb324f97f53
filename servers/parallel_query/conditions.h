// The conditions that the nodes can test: comparisons of a column with a value that is fixed during the
// scan, joined by AND and OR. The planner has moved each NOT into a comparison, so NULL can count as false.
#pragma once

#include "servers/parallel_query/module.h"

typedef struct Comparison {
  AttrNumber column;
  Oid column_type;
  uint8 how;       // ScanTest::comparison
  uint8 outcomes;  // for which it is true
  Expr* operand;   // NULL with kScanNoOperand
  Oid operand_type;
  enum { kOneOperand, kAnyElement, kAllElements } quantifier;
} Comparison;

// The table's column that the expression is, perhaps under another type's name; otherwise 0.
AttrNumber ColumnOf(Node* expression, Index table);
// False if the clause is no comparison that the nodes can test.
bool ParseComparison(Expr* clause, Index table, Comparison* out);
bool CanPushDown(Expr* clause, Index table);
