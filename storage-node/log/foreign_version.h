// A version of a page that a peer gives, to a scrub or to a fill.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "quorum/messages.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

// INVALID_ARGUMENT if it has changed since ForPeer.
absl::Status CheckTransfer(const quorum::StoredVersion& version, PageNo page);
// Also INVALID_ARGUMENT unless a coalescing could have written it for this page.
absl::Status CheckVersion(const quorum::StoredVersion& version, PageNo page, uint32_t page_size);

quorum::StoredVersion ForPeer(PageVersion version, PageNo page);
VersionKind KindOf(const quorum::StoredVersion& version);

}  // namespace hexad::storage_node
