// MariaDB, as Debian's mariadb-server or mariadb-server-core has it.
#include "absl/strings/str_cat.h"
#include "launcher/engines/engine.h"

namespace hexad::launcher {
namespace {

constexpr char kMariadbScript[] = R"sh(
find_programs() {
  version=$(/usr/sbin/mariadbd --no-defaults --version | sed 's/.* Ver \([0-9]*\.[0-9]*\).*/\1/')
  [ ! -f version ] || [ "$(cat version)" = "$version" ] ||
    refuse "volume $volume holds data of MariaDB $(cat version), and $version is installed" \
           "install MariaDB $(cat version) again; to change versions, dump there and load into a new volume"
}

make_data() {
  as_user mariadb-install-db --no-defaults --datadir="$PWD/$1" --tmpdir="$temporary" \
          --auth-root-authentication-method=normal --skip-test-db
}

leave_parent() {
  as_user rm -f data/master.info data/relay-log.info data/multi-master.info
}

prepare() {
  as_user rm -f "$temporary"/ibtmp1
}

serve() {
  # Its place is told from the data folder on.
  ln -sfn "$temporary" temporary
  give_way
  become /usr/sbin/mariadbd --no-defaults --datadir="$PWD/data" --tmpdir="$temporary" \
         --pid-file="$temporary/pid" --innodb-temp-data-file-path=../temporary/ibtmp1:12M:autoextend "$@"
}
)sh";

// The server begins: protocol 10 and its version, or an error.
Greeting UnderstandMariadb(std::string_view answer) {
  constexpr size_t kHeader = 4;
  if (answer.size() <= kHeader) return Greeting::kIsNoSuchServer;
  const auto first = static_cast<unsigned char>(answer[kHeader]);
  return first == 10 || first == 0xff ? Greeting::kServes : Greeting::kIsNoSuchServer;
}

}  // namespace

Engine Mariadb() {
  return {
      .name = "mariadb",
      .title = "MariaDB",
      .user = "mysql",
      .program = "/usr/sbin/mariadbd",
      .install = "apt-get install mariadb-server",
      .settings = {{"bind-address", "127.0.0.1",
                    "no password is required, so only local clients may connect"},
                   {"socket", "", "clients connect over TCP"},
                   {"innodb-doublewrite", "OFF", "page writes are atomic on a volume"},
                   {"innodb-flush-method", "O_DIRECT",
                    "each page is one write, and is cached only in the buffer pool"},
                   {"innodb-flush-neighbors", "0", "helps only on rotating disks"},
                   {"innodb-flush-log-at-trx-commit", "1", "acknowledged commits are durable"}},
      .words = [](const std::string& name, const std::string& value) -> std::vector<std::string> {
        return {absl::StrCat("--", name, "=", value)};
      },
      .script = kMariadbScript,
      .hello = "",
      .understand = UnderstandMariadb,
      .connect =
          [](int port) { return absl::StrCat("mariadb -h 127.0.0.1 -P ", port, " -u root"); },
      .check = [](int port) -> std::vector<std::string> {
        return {"mariadb-check", "--no-defaults", "--host=127.0.0.1", absl::StrCat("--port=", port),
                "--user=root",   "--check",       "--extended",       "--all-databases"};
      },
      .pauses_syncs = true,
  };
}

}  // namespace hexad::launcher
