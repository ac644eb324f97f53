#include "process/log_rotation.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <utility>

#include "process/write_file.h"
#include "spdlog/sinks/base_sink.h"
#include "spdlog/spdlog.h"

namespace hexad::process {
namespace {

class RotatingSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit RotatingSink(std::string log) : log_(std::move(log)) {}

 private:
  static constexpr size_t kMessagesPerCheck = 1024;

  // The first message checks too, for a process that keeps restarting.
  void sink_it_(const spdlog::details::log_msg& /*message*/) override {
    if (messages_++ % kMessagesPerCheck != 0) return;
    const absl::Status rotated = RotateLog(log_);
    if (!rotated.ok()) std::fprintf(stderr, "%s\n", rotated.ToString().c_str());
  }
  void flush_() override {}

  const std::string log_;
  size_t messages_ = 0;  // base_sink locks
};

}  // namespace

absl::Status RotateLog(const std::string& log) {
  constexpr size_t kMaxBytes = size_t{32} << 20;
  constexpr std::streamsize kKeptBytes = std::streamsize{8} << 20;
  std::error_code absent;
  if (std::filesystem::file_size(log, absent) <= kMaxBytes || absent) return absl::OkStatus();
  std::string tail(kKeptBytes, '\0');
  std::ifstream in(log, std::ios::binary);
  in.seekg(-kKeptBytes, std::ios::end).read(tail.data(), kKeptBytes);
  tail.resize(static_cast<size_t>(in.gcount()));
  // First, so that it also works on a full disk.
  if (truncate(log.c_str(), 0) != 0) return absl::ErrnoToStatus(errno, "cannot truncate " + log);
  return WriteFileAtomically(log + ".1", tail, 0600);
}

void RotateWhileLogging(std::string log) {
  auto& sinks = spdlog::default_logger()->sinks();
  sinks.insert(sinks.begin(), std::make_shared<RotatingSink>(std::move(log)));
}

}  // namespace hexad::process
