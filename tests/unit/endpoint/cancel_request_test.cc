#include "servers/endpoint/cancel_request.h"

#include <gtest/gtest.h>

#include <string>

namespace hexad::endpoint {
namespace {

std::string StartupPacket(char code, size_t body_bytes) {
  const size_t size = body_bytes + 8;
  return std::string{0,    0,   static_cast<char>(size >> 8), static_cast<char>(size), 4, '\xd2',
                     0x16, code} +
         std::string(body_bytes, 'k');
}

TEST(CancelRequestReader, FindsEveryFormWhereverItIsSplit) {
  const std::string tls = StartupPacket(0x2f, 0);
  for (const std::string& before : {std::string(), tls, StartupPacket(0x30, 0) + tls}) {
    for (const size_t key_bytes : {4, 32, 256}) {
      const std::string request = StartupPacket(0x2e, 4 + key_bytes);
      const std::string stream = before + request;
      for (size_t split = 0; split < stream.size(); ++split) {
        CancelRequestReader reader;
        ASSERT_FALSE(reader.Feed(stream.substr(0, split)));
        ASSERT_TRUE(reader.Feed(stream.substr(split)));
        ASSERT_FALSE(reader.Feed(request));
        ASSERT_EQ(reader.request(), request);
      }
    }
  }
}

TEST(CancelRequestReader, IgnoresOtherStreams) {
  for (const std::string& start : {StartupPacket(0x2e, 7), StartupPacket(0x2e, 261),
                                   StartupPacket(0x2f, 8), StartupPacket(0, 0)})
    EXPECT_FALSE(CancelRequestReader().Feed(start + StartupPacket(0x2e, 8)));
}

}  // namespace
}  // namespace hexad::endpoint
