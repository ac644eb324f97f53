// Makes a scan's program (quorum/scan/format.h), with the values that its parameters have now.
#pragma once

#include "servers/parallel_query/module.h"

// The plan's custom_exprs are the conditions. The result may be longer than kScanMaxProgramBytes.
StringInfo BuildProgram(CustomScanState* scan, const Bitmapset* wanted_columns, bool wants_totals);
