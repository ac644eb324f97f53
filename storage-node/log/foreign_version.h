// A version of a page that a peer gives, to a scrub or to a fill.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "quorum/messages.h"

namespace hexad::storage_node {

// INVALID_ARGUMENT unless a coalescing could have written it for this page.
absl::Status CheckVersion(const quorum::StoredVersion& version, PageNo page, uint32_t page_size);

}  // namespace hexad::storage_node
