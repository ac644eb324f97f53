// "did you mean": the known word nearest to a mistyped one.
#pragma once

#include <string>
#include <vector>

namespace hexad::cli {

// Single-letter edits (insert, delete, replace, swap neighbours) between two words.
int EditDistance(const std::string& a, const std::string& b);

// The nearest of `known`, or "" if none is near enough to be meant.
std::string Nearest(const std::string& word, const std::vector<std::string>& known);

// What a user who typed the unknown subcommand `word` after `parent` (empty, or "volume") probably
// wants: "down" for stop. Empty if it is no known synonym.
std::string SubcommandFor(const std::string& parent, const std::string& word);

// The nearest of `flags`, but never one that overrides a safeguard.
std::string NearestFlag(const std::string& word, std::vector<std::string> flags);

}  // namespace hexad::cli
