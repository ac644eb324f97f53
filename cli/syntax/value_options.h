// Options that take a duration, a size or a point in time, in the syntax that all subcommands share.
#pragma once

#include <CLI/App.hpp>
#include <CLI/Validators.hpp>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace hexad::cli {

// Transformations for numeric options. A bare number keeps its meaning.
CLI::Validator InBytes();      // 8KiB becomes 8192
CLI::Validator InMegabytes();  // 1GB and 1GB/s become 1000

// Takes a duration from `least` to `most` seconds; a bare number is seconds.
CLI::Option* AddSecondsOption(CLI::App& verb, const std::string& flag, double& seconds,
                              std::pair<double, double> least_and_most, const std::string& help);

// Takes a list of numbers. `each` converts and checks one item.
void AddNumberListOption(CLI::App& verb, const std::string& flag, std::vector<uint64_t>& numbers,
                         const CLI::Validator& each, const std::string& help);

// Adds --at and --to for `when`, and lets the positional VOLUME, which must exist, set it as
// VOLUME@WHEN. `flags` has the preferred spelling first.
void AddTimeOption(CLI::App& verb, std::string& when, const std::string& help,
                   const std::string& flags = "--at,--to");

}  // namespace hexad::cli
