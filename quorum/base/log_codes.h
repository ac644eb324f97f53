// Codes that one program writes to its log and another looks for. They never change, so the message
// around them can.
#pragma once

namespace hexad {

// A node refuses to start because its directory holds less than it acknowledged.
inline constexpr char kLostSyncedWritesCode[] = "[LOST_SYNCED_WRITES]";

}  // namespace hexad
