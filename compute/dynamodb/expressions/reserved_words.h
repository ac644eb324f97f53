// The names that an expression must spell with a placeholder. Hexad needs few of them, but a program
// that works here should work on AWS.
#pragma once

#include <string_view>

namespace hexad::dynamodb {

bool IsReservedWord(std::string_view word);

}  // namespace hexad::dynamodb
