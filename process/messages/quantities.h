// Counts, sizes and times, rounded for people. JSON never goes through here.
#pragma once

#include <cstdint>
#include <string>

namespace hexad::process {

std::string Thousands(uint64_t value);           // 118204 -> "118,204"
std::string Count(uint64_t n, const char* one);  // 1 -> "1 node"; 2 -> "2 nodes"
std::string Bytes(uint64_t bytes);               // 12582912 -> "13 MB" (powers of 1,000 above 1 kB)
std::string Micros(uint64_t micros);             // 900 -> "0.9 ms"; 2'500'000 -> "2.5 s"
std::string Seconds(double seconds);             // 7.25 -> "7.3 s"; 95 -> "1 min 35 s"
std::string Roughly(uint64_t ms);                // "40 s", "4 min", "3 h"

}  // namespace hexad::process
