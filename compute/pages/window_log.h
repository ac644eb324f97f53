// What a window says of the log that it will take, before it is committed.
#pragma once

#include <cstddef>
#include <string_view>

#include "compute/pages/write_window.h"

namespace hexad::compute {

// The page as the transaction found it: `before`, or zeros if that is empty.
std::string_view PageBefore(const WriteWindow::Changed& changed);

// RESOURCE_EXHAUSTED if the window certainly is too large for one MTR: by its whole images alone, or
// because it has more pages than memory is for. To be asked whenever pages were added to it, before
// which it had `pages_before`; it counts only now and then, as that takes a look at every page.
absl::Status CheckWindow(const WriteWindow& window, size_t pages_before, size_t page_size);

}  // namespace hexad::compute
