// Makes the page of a segment's answer, whichever PageForm that has.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "quorum/messages.h"

namespace hexad::quorum {

// The answer in PageForm::kWhole. INVALID_ARGUMENT if its bytes do not make this page.
absl::StatusOr<PageRead> WholePage(PageRead answer, PageNo page, uint32_t page_size);

}  // namespace hexad::quorum
