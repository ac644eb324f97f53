// The short form of a boxcar: its headers as differences and varints. A commit that travels alone has
// 144 bytes of headers in the plain form, and about 64 in this one. docs/reference/log-format.md has the grammar.
//
// The short form carries the plain form's checksum. DecodeBoxcar restores the plain form first, so both
// pass the same checks, and nothing behind it sees a short one.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "quorum/base/bytes.h"
#include "quorum/log/boxcar.h"

namespace hexad::quorum {

// The short form, or the plain one if its headers are less than an eighth of it.
BytesRef Shorten(const Boxcar& boxcar);

bool IsShortBoxcar(std::string_view bytes);

// These take bytes from outside, and verify only their grammar. REQUIRES: IsShortBoxcar(bytes).
std::optional<BoxcarHeader> HeaderOfShort(std::string_view bytes);
// Nothing as well if the plain form would exceed kMaxBoxcarBytes.
std::optional<std::string> PlainOfShort(std::string_view bytes);

}  // namespace hexad::quorum
