// Answers a read without building the page (quorum::PageForm). Most pages of files were last written
// whole, so their last record says everything, and is often compressed; many others are zeros.
//
// Both functions give nothing if the page has to be built (page_builder.h), which also reports damage.
#pragma once

#include <optional>
#include <vector>

#include "storage-node/log/page_builder.h"

namespace hexad::storage_node {

// From the hot log alone: the store need not be read.
std::optional<quorum::PageRead> ShortHotPage(const ReadPlan& plan);
// `versions` as for BuildPage.
std::optional<quorum::PageRead> ShortStoredPage(const ReadPlan& plan,
                                                const std::vector<PageVersion>& versions);

}  // namespace hexad::storage_node
