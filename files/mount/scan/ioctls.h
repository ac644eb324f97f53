// How PostgreSQL's module asks the mount for a scan: with ioctls on the table's file, so whoever may
// open the file may scan it. C, like quorum/scan/format.h.
#pragma once

#include <stdint.h>
#include <sys/ioctl.h>

#include "quorum/scan/format.h"

struct ScanStartRequest {
  uint32_t first_block;
  uint32_t blocks;
  uint32_t program_bytes;
  char program[kScanMaxProgramBytes];
};

// An ioctl's argument has less than 16 KiB.
union ScanReadRequest {
  int32_t scan;
  char bytes[16376];
};

// Returns the scan's number. EBUSY: there are too many. EOPNOTSUPP: this volume cannot scan.
#define HEXAD_SCAN_START _IOW('H', 0xe1, struct ScanStartRequest)
// Waits for the next bytes of the frames, and returns their count: 0 at the end. ESTALE: the mount has
// forgotten an idle scan; start another at the first frame that is not complete.
#define HEXAD_SCAN_READ _IOWR('H', 0xe2, union ScanReadRequest)
#define HEXAD_SCAN_END _IOW('H', 0xe3, int32_t)
