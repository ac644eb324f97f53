// Has the mount run a program over a table, one segment file after the other, and reads the frames.
#pragma once

#include "servers/parallel_query/module.h"

typedef struct Frame {
  BlockNumber first_block;
  BlockNumber blocks;
  uint16 node;  // kScanNoNode: the server reads all of the blocks
  // As in quorum/scan/format.h, from its cursor on. Valid until the next frame.
  StringInfo result;
  const char* refusal;  // why the mount did not scan the blocks; otherwise NULL
} Frame;

typedef struct FrameReader FrameReader;

// It is in the current memory context, and ends its scan when that is reset, also after an error.
// With a refusal, it leaves all blocks to the server. REQUIRES: otherwise the program is not too long.
FrameReader* NewFrameReader(Relation table, const StringInfoData* program, const char* refusal);
// False after the table's last block.
bool ReadFrame(FrameReader* reader, Frame* out);
