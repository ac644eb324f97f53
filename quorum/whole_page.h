// Makes the page of a segment's answer, whichever PageForm that has.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "absl/status/statusor.h"
#include "quorum/messages.h"

namespace hexad::quorum {

// The answer in PageForm::kWhole. INVALID_ARGUMENT if its bytes do not make this page.
absl::StatusOr<PageRead> WholePage(PageRead answer, PageNo page, uint32_t page_size);
// The same into `image`, which is one page long. After an error it holds anything.
absl::Status WritePage(const PageRead& answer, PageNo page, std::span<char> image);

// Tells whether two pages are equal without sending either. 0 for a page of zeros, and for no other.
uint64_t PageChecksum(std::string_view page);
// The answer in PageForm::kDigest. REQUIRES: it is in PageForm::kWhole.
PageRead DigestOf(PageRead answer);
// The answer itself. INVALID_ARGUMENT unless it is in PageForm::kDigest.
absl::StatusOr<PageRead> CheckDigest(PageRead answer);

}  // namespace hexad::quorum
