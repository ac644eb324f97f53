// From two images of a page to what a log record must say.
#pragma once

#include <string_view>

#include "compute/core/mtr.h"

namespace hexad::compute {

// Adds to `mtr` what turns `before` into `after`: byte ranges, or the whole image once more than
// half of the page differs; nothing if they are equal. A page that was put to another use, and holds
// little so far, is cleared first: its old bytes are not worth telling. Ranges that lie closer
// together than a range's header are one. REQUIRES: both are one page long.
void WriteDifference(PageNo page, std::string_view before, std::string_view after, Mtr& mtr);
// WriteDifference would write the whole image: a page of log, whatever the page was before.
bool TakesAnImage(std::string_view before, std::string_view after);

}  // namespace hexad::compute
