#include "servers/parallel_query/frames.h"

#include <fcntl.h>

#include "common/relpath.h"
#include "files/mount/scan/ioctls.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "storage/fd.h"
#include "utils/rel.h"
#include "utils/wait_event.h"

// Once the server has scattered blocks to read, it asks for those of so many frames at a time.
enum { kFramesAhead = 16 };
// If the nodes leave the server more than a tenth of a sample, reading all blocks in a row is faster.
// It then does that for a stretch, and takes another sample. Stretches grow while samples stay bad.
enum { kSampleBlocks = 1024, kMostLeftInSample = kSampleBlocks / 10, kLongestStretch = 32768 };

struct FrameReader {
  Relation table;
  const char* refusal;
  BlockNumber next_block;  // the first one of the next frame
  BlockNumber end_block;
  struct ScanStartRequest start;
  File file;     // the segment of `next_block`, or -1
  int32_t scan;  // in that file, or 0
  union ScanReadRequest received;
  int received_bytes;
  int taken_bytes;            // of those
  Frame queue[kFramesAhead];  // a ring of the received frames; each place keeps its `result`
  int first_queued;
  int queued;
  bool is_prefetching;
  BlockNumber sampled;         // by the nodes
  BlockNumber left_in_sample;  // of those, for the server
  BlockNumber stretch;         // after the last sample; 0 if that was good
  bool begins_stretch;         // with the next frame
  MemoryContextCallback at_reset;
};

static char* PathOfTable(Relation table) {
#if PG_VERSION_NUM >= 180000
  return pstrdup(relpathperm(table->rd_locator, MAIN_FORKNUM).str);
#elif PG_VERSION_NUM >= 160000
  return relpathperm(table->rd_locator, MAIN_FORKNUM);
#else
  return relpathperm(table->rd_node, MAIN_FORKNUM);
#endif
}

// PostgreSQL may have closed the file to open others. FileSize opens it again.
static int AskMount(FrameReader* reader, unsigned long command, void* argument) {
  if (FileGetRawDesc(reader->file) < 0 && FileSize(reader->file) < 0) return -1;
  pgstat_report_wait_start(PG_WAIT_EXTENSION);
  const int result = ioctl(FileGetRawDesc(reader->file), command, argument);
  pgstat_report_wait_end();
  return result;
}

// If the mount does not get the request, it forgets the scan by itself.
static void EndScan(void* argument) {
  FrameReader* reader = argument;
  if (reader->scan > 0) (void)AskMount(reader, HEXAD_SCAN_END, &reader->scan);
  if (reader->file >= 0) FileClose(reader->file);
  reader->file = -1;
  reader->scan = reader->received_bytes = reader->taken_bytes = 0;
}

static BlockNumber BlocksLeftInSegment(const FrameReader* reader) {
  return Min(reader->end_block - reader->next_block,
             RELSEG_SIZE - reader->next_block % RELSEG_SIZE);
}

// Returns NULL, or why the mount does not scan the rest of this segment.
static const char* StartScan(FrameReader* reader) {
  if (reader->refusal != NULL) return reader->refusal;
  const BlockNumber segment = reader->next_block / RELSEG_SIZE;
  char* path = PathOfTable(reader->table);
  if (segment > 0) path = psprintf("%s.%u", path, segment);
  reader->file = PathNameOpenFile(path, O_RDONLY);
  if (reader->file < 0) {
    ereport(ERROR, errcode_for_file_access(), errmsg("could not open file \"%s\": %m", path));
  }
  reader->start.first_block = reader->next_block % RELSEG_SIZE;
  reader->start.blocks = BlocksLeftInSegment(reader);
  reader->scan = AskMount(reader, HEXAD_SCAN_START, &reader->start);
  if (reader->scan > 0) return NULL;
  if (errno == EBUSY) return "too many scans are running";
  if (errno == ENOTTY || errno == EOPNOTSUPP)
    return "the table is not on a volume with pages of 8 KiB";
  ereport(ERROR, errcode_for_file_access(), errmsg("could not scan file \"%s\": %m", path));
}

// Replaces `result` with the next bytes. False if the mount has forgotten the scan.
static bool ReadBytes(FrameReader* reader, uint32 count, StringInfo result) {
  resetStringInfo(result);
  while (count > 0) {
    if (reader->taken_bytes == reader->received_bytes) {
      CHECK_FOR_INTERRUPTS();
      reader->received.scan = reader->scan;
      const int received = AskMount(reader, HEXAD_SCAN_READ, &reader->received);
      if (received < 0 && errno == ESTALE) return false;
      if (received == 0) errno = ENODATA;
      if (received <= 0) {
        ereport(ERROR, errcode_for_file_access(),
                errmsg("could not scan file \"%s\": %m", FilePathName(reader->file)));
      }
      reader->received_bytes = received;
      reader->taken_bytes = 0;
    }
    const int part = Min(count, (uint32)(reader->received_bytes - reader->taken_bytes));
    appendBinaryStringInfo(result, reader->received.bytes + reader->taken_bytes, part);
    reader->taken_bytes += part;
    count -= part;
  }
  return true;
}

static bool ReadFromMount(FrameReader* reader, Frame* out) {
  struct ScanFrame header;
  if (!ReadBytes(reader, sizeof header, out->result)) return false;
  memcpy(&header, out->result->data, sizeof header);
  if (header.blocks == 0 || header.blocks > out->blocks)
    elog(ERROR, "the mount sent a frame of %u blocks", header.blocks);
  if (!ReadBytes(reader, header.result_bytes, out->result)) return false;
  out->blocks = header.blocks;
  out->node = header.node;
  return true;
}

FrameReader* NewFrameReader(Relation table, const StringInfoData* program, const char* refusal) {
  FrameReader* reader = palloc0(sizeof *reader);
  reader->table = table;
  reader->refusal = refusal;
  reader->end_block = RelationGetNumberOfBlocks(table);
  reader->start.program_bytes = refusal == NULL ? program->len : 0;
  memcpy(reader->start.program, program->data, reader->start.program_bytes);
  reader->file = -1;
  for (int i = 0; i < kFramesAhead; ++i) reader->queue[i].result = makeStringInfo();
  reader->at_reset = (MemoryContextCallback){.func = EndScan, .arg = reader};
  MemoryContextRegisterResetCallback(CurrentMemoryContext, &reader->at_reset);
  return reader;
}

static bool ReceiveFrame(FrameReader* reader, Frame* out) {
  const BlockNumber left = BlocksLeftInSegment(reader);
  if (left == 0) return false;
  *out = (Frame){reader->next_block, left, kScanNoNode, out->result, NULL};
  if (reader->begins_stretch) {
    EndScan(reader);
    reader->begins_stretch = false;
    out->blocks = Min(left, reader->stretch);
    out->refusal = "the nodes left too many pages to the server";
  }
  while (out->refusal == NULL) {
    if (reader->scan == 0) out->refusal = StartScan(reader);
    if (out->refusal != NULL || ReadFromMount(reader, out)) break;
    EndScan(reader);
  }
  reader->next_block += out->blocks;
  if (out->blocks == left) EndScan(reader);
  return true;
}

static void AddToSample(FrameReader* reader, BlockNumber blocks, BlockNumber left) {
  reader->sampled += blocks;
  reader->left_in_sample += left;
  if (reader->sampled < kSampleBlocks) return;
  reader->begins_stretch = reader->left_in_sample > kMostLeftInSample && !ScansAlways();
  const BlockNumber longer = Min(Max(4 * reader->stretch, kSampleBlocks), kLongestStretch);
  reader->stretch = reader->begins_stretch ? longer : 0;
  reader->sampled = reader->left_in_sample = 0;
}

// Scattered blocks would each wait for a round trip. The kernel reads dense ones ahead by itself.
static void PrefetchScattered(FrameReader* reader, const Frame* frame, BlockNumber wanted) {
  const char* verdicts = frame->result->data;
  if (wanted == 0 || wanted > frame->blocks / 2) return;
  reader->is_prefetching = true;
  for (BlockNumber i = 0; i < frame->blocks; ++i) {
    if (verdicts[i] == kScanReadHere)
      PrefetchBuffer(reader->table, MAIN_FORKNUM, frame->first_block + i);
  }
}

bool ReadFrame(FrameReader* reader, Frame* out) {
  while (reader->queued < (reader->is_prefetching ? kFramesAhead : 1)) {
    Frame* frame = &reader->queue[(reader->first_queued + reader->queued) % kFramesAhead];
    if (!ReceiveFrame(reader, frame)) break;
    ++reader->queued;
    if (frame->node == kScanNoNode || (BlockNumber)frame->result->len < frame->blocks) continue;
    BlockNumber left = 0;
    for (BlockNumber i = 0; i < frame->blocks; ++i) left += frame->result->data[i] == kScanReadHere;
    AddToSample(reader, frame->blocks, left);
    PrefetchScattered(reader, frame, left);
  }
  if (reader->queued == 0) return false;
  *out = reader->queue[reader->first_queued];
  reader->first_queued = (reader->first_queued + 1) % kFramesAhead;
  --reader->queued;
  return true;
}
