#include "process/users/refusals.h"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <ctime>

#include "process/users/peer_user.h"

namespace hexad::process {
namespace {

constexpr size_t kUsersWithRefusals = 64;
constexpr int64_t kRefusalLogIntervalS = 60;
static_assert(sizeof(Refusal) == 16);

void LogRefusal(const Refusal& refusal) {
  const time_t seconds = refusal.time_s;
  tm utc{};
  std::array<char, 32> time{};
  strftime(time.data(), time.size(), "%Y-%m-%dT%H:%M:%S.000Z", gmtime_r(&seconds, &utc));
  const std::string place =
      refusal.port == 0 ? "a Unix socket" : "port " + std::to_string(refusal.port);
  dprintf(STDERR_FILENO, "%s hexad: refused a connection of %s to %s; see hexad status\n",
          time.data(), DescribeUser(refusal.user).c_str(), place.c_str());
}

}  // namespace

void RecordRefusal(int file, const Refusal& refusal) {
  const size_t index = refusal.user % kUsersWithRefusals * 2 + static_cast<size_t>(refusal.service);
  const auto offset = static_cast<off_t>(index * sizeof refusal);
  Refusal last;
  if (pread(file, &last, sizeof last, offset) == sizeof last && last.time_s <= refusal.time_s &&
      last.time_s > refusal.time_s - kRefusalLogIntervalS) {
    return;
  }
  // Without the entry, as on a full disk, nothing would limit the log.
  if (pwrite(file, &refusal, sizeof refusal, offset) == sizeof refusal) LogRefusal(refusal);
}

std::vector<Refusal> ReadRefusals(int file) {
  std::vector<Refusal> refusals(2 * kUsersWithRefusals);
  if (pread(file, refusals.data(), refusals.size() * sizeof(Refusal), 0) < 0) return {};
  std::erase_if(refusals, [](const Refusal& refusal) { return refusal.time_s == 0; });
  return refusals;
}

std::string DescribeUser(uid_t user) {
  if (user == kUnknownUser) return "an unidentified user";
  std::string name = std::to_string(user);
  if (FILE* file = fopen("/etc/passwd", "re")) {
    passwd entry{};
    std::array<char, 4'096> strings{};
    passwd* found = nullptr;
    while (fgetpwent_r(file, &entry, strings.data(), strings.size(), &found) == 0 &&
           entry.pw_uid != user) {
    }
    if (found != nullptr) name = entry.pw_name;
    fclose(file);
  }
  return "user " + name;
}

}  // namespace hexad::process
