// PostgreSQL's protocol as bytes, for what libpq neither sends nor shows.
#pragma once

#include <poll.h>
#include <unistd.h>

#include <string>
#include <string_view>

#include "tests/unit/pq_client.h"

namespace hexad::unit {

// A message of fewer than 250 bytes.
inline std::string Frame(char type, std::string_view body) {
  std::string frame{type, '\0', '\0', '\0', static_cast<char>(body.size() + 4)};
  return frame.append(body);
}

// Parse, and Bind without values: `sql` is the portal `name`.
inline std::string PortalOf(std::string_view sql, std::string_view name = "") {
  using namespace std::string_literals;
  return Frame('P', "\0"s.append(sql) + "\0\0\0"s) +
         Frame('B', std::string(name) + "\0\0\0\0\0\0\0\0"s);
}

// Up to so many rows of it; 0: all.
inline std::string Execute(uint32_t rows, std::string_view name = "") {
  std::string body(name);
  body += '\0';
  for (int shift = 24; shift >= 0; shift -= 8) body += static_cast<char>(rows >> shift);
  return Frame('E', body);
}

inline std::string Sync() { return Frame('S', ""); }
inline std::string Flush() { return Frame('H', ""); }

inline void Send(const PqClient& client, std::string_view frames) {
  EXPECT_EQ(write(PQsocket(client.raw()), frames.data(), frames.size()),
            static_cast<ssize_t>(frames.size()));
}

inline bool AnswersWithin(const PqClient& client, int within_ms) {
  pollfd readable{PQsocket(client.raw()), POLLIN, 0};
  return poll(&readable, 1, within_ms) == 1;
}

// What came up to ReadyForQuery: the types of its messages, one letter each, and all their text.
struct RawAnswers {
  std::string types;
  std::string text;
  // How many rows, "s" for a portal that has more, "C" for one that is done, "E" for an error.
  std::string Runs() const {
    std::string runs;
    int rows = 0;
    for (const char type : types) {
      if (type == 'D') ++rows;
      if (type != 's' && type != 'C' && type != 'E') continue;
      runs += (runs.empty() ? "" : " ") + std::to_string(rows) + type;
      rows = 0;
    }
    return runs;
  }
};

inline RawAnswers TakeAnswers(const PqClient& client) {
  RawAnswers answers;
  std::string bytes;
  char piece[65536];
  while (answers.types.empty() || answers.types.back() != 'Z') {
    const ssize_t got =
        AnswersWithin(client, 30'000) ? read(PQsocket(client.raw()), piece, sizeof piece) : 0;
    if (got <= 0) return answers;  // whoever looks for the Z misses it
    bytes.append(piece, static_cast<size_t>(got));
    size_t at = 0;
    while (bytes.size() - at >= 5) {
      size_t length = 0;
      for (size_t i = 1; i < 5; ++i) length = length << 8 | static_cast<uint8_t>(bytes[at + i]);
      if (bytes.size() - at <= length) break;
      answers.types += bytes[at];
      answers.text.append(bytes, at + 5, length - 4);
      at += length + 1;
    }
    bytes.erase(0, at);
  }
  return answers;
}

}  // namespace hexad::unit
