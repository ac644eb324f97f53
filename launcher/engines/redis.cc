// Redis 7, whose append-only file is the database.
#include "absl/strings/str_cat.h"
#include "launcher/engines/engine.h"

namespace hexad::launcher {
namespace {

constexpr char kRedisScript[] = R"sh(
# A newer server reads what an older one wrote, not the other way round.
find_programs() {
  version=$(redis-server --version | sed 's/.* v=\([0-9]*\).*/\1/')
  [ ! -f version ] || [ "$(cat version)" -le "$version" ] ||
    refuse "volume $volume holds data of Redis $(cat version), and $version is installed" \
           "install Redis $(cat version)"
}

make_data() { :; }

leave_parent() { :; }

# Of rewrites that were cut short.
prepare() {
  as_user sh -c 'rm -f data/temp-* data/appendonlydir/temp-*'
}

serve() {
  become redis-server --dir "$PWD/data" "$@"
}
)sh";

Greeting UnderstandRedis(std::string_view answer) {
  if (answer.starts_with("-LOADING")) return Greeting::kNotYet;
  const bool talks = answer.starts_with("+PONG") || answer.starts_with("-NOAUTH");
  return talks ? Greeting::kServes : Greeting::kIsNoSuchServer;
}

}  // namespace

Engine Redis() {
  return {
      .name = "redis",
      .title = "Redis",
      .user = "redis",
      .program = "/usr/bin/redis-server",
      .install = "apt-get install redis-server",
      .settings = {{"bind", "127.0.0.1",
                    "no password is required, so only local clients may connect"},
                   {"appendonly", "yes", "each write is logged before the reply"},
                   {"appendfsync", "always",
                    "acknowledged writes are durable; concurrent clients share an fsync"},
                   {"save", "", "the append-only file makes snapshots redundant"}},
      .words = [](const std::string& name, const std::string& value) -> std::vector<std::string> {
        return {absl::StrCat("--", name), value};
      },
      .script = kRedisScript,
      .hello = "PING\r\n",
      .understand = UnderstandRedis,
      .connect = [](int port) { return absl::StrCat("redis-cli -p ", port); },
      .check = [](int /*port*/) -> std::vector<std::string> {
        return {"redis-check-aof", "redis/data/appendonlydir/appendonly.aof.manifest"};
      },
      .checks_files = true,
  };
}

}  // namespace hexad::launcher
