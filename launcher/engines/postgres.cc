// PostgreSQL of any major version that Debian or apt.postgresql.org installs, several beside each
// other: data of one version is served by that version.
#include "absl/strings/str_cat.h"
#include "launcher/engines/engine.h"

namespace hexad::launcher {
namespace {

constexpr char kPostgresScript[] = R"sh(
find_programs() {
  if [ -f data/PG_VERSION ]; then
    version=$(cat data/PG_VERSION)
    [ -x "/usr/lib/postgresql/$version/bin/postgres" ] ||
      refuse "volume $volume holds data of PostgreSQL $version, which is not installed" \
             "apt-get install postgresql-$version"
  else
    version=$(ls -d /usr/lib/postgresql/*/bin/postgres | cut -d/ -f5 | sort -V | tail -n 1)
  fi
  programs=/usr/lib/postgresql/$version/bin
}

# The order of a C.UTF-8 text is the same on every machine: indexes outlive a new libc. With checksums
# a page is written from a private copy, which the kernel hands over in one piece.
make_data() {
  as_user "$programs/initdb" --pgdata="$PWD/$1" --username=postgres --auth=trust \
          --encoding=UTF8 --locale=C.UTF-8 --data-checksums --no-sync
}

# The parent's archive and replicas are none of the clone's business, and a slot that nobody reads
# would keep its WAL for ever.
leave_parent() {
  as_user sh -c 'rm -rf data/pg_replslot/*'
  printf '%s\n' "archive_mode = 'off'" "primary_conninfo = ''" |
    as_user tee -a data/postgresql.auto.conf >/dev/null
}

# postmaster.pid names a process of the server before, or of the parent. Only one mount writes to a
# volume: nobody else can be at work on these files.
prepare() {
  as_user rm -f data/postmaster.pid
  [ -L data/base/pgsql_tmp ] || as_user rm -rf data/base/pgsql_tmp
  as_user ln -sfn "$temporary" data/base/pgsql_tmp
}

# What a crash has left on a volume is durable: there is nothing to sync, file by file. The replay asks for
# as many pages at once as the mount takes. Data without checksums was made elsewhere, and the kernel may
# send its pages in parts.
serve() {
  if as_user env LC_ALL=C "$programs/pg_controldata" data | grep -q 'checksum version: *0$'; then
    set -- "$@" -c full_page_writes=on
  fi
  if [ "${version%%.*}" -ge 14 ]; then
    set -- -c recovery_init_sync_method=syncfs -c maintenance_io_concurrency=64 "$@"
  fi
  give_way
  become "$programs/postgres" -D "$PWD/data" "$@"
}
)sh";

// A client that asks for protocol 3.0 as postgres: answered by 'R' once the server takes logins.
std::string HelloPostgres() {
  const std::string words("\0\3\0\0user\0postgres\0database\0postgres\0\0", 37);
  return std::string("\0\0\0", 3) + static_cast<char>(words.size() + 4) + words;
}

Greeting UnderstandPostgres(std::string_view answer) {
  constexpr std::string_view kStartingUp = "C57P03";
  constexpr std::string_view kTooMany = "C53300";  // clients: it serves them
  if (answer.starts_with('R')) return Greeting::kServes;
  if (!answer.starts_with('E')) return Greeting::kIsNoSuchServer;
  if (answer.find(kTooMany) != answer.npos) return Greeting::kServes;
  return answer.find(kStartingUp) != answer.npos ? Greeting::kNotYet : Greeting::kServes;
}

}  // namespace

Engine Postgres() {
  return {
      .name = "postgres",
      .title = "PostgreSQL",
      .user = "postgres",
      .program = "/usr/lib/postgresql/*/bin/postgres",
      .install = "apt-get install postgresql",
      .settings = {{"listen_addresses", "127.0.0.1",
                    "no password is required, so only local clients may connect"},
                   {"unix_socket_directories", "", "clients connect over TCP"},
                   {"full_page_writes", "off", "page writes are atomic on a volume"},
                   {"wal_init_zero", "off",
                    "unwritten blocks are free, but zeros would be replicated"},
                   {"wal_recycle", "off", "a new file is cheaper than overwriting an old one"},
                   {"commit_delay", "700",
                    "group commit delay in microseconds; each fsync flushes six disks"},
                   {"commit_siblings", "1", "delay only if another transaction is active"},
                   {"checkpoint_timeout", "1min",
                    "limits WAL replay after a crash, clone or backtrack"},
                   {"max_wal_size", "1GB", "limits WAL replay under heavy writes"},
                   {"checkpoint_flush_after", "0", "the kernel holds no dirty pages to flush"},
                   {"bgwriter_flush_after", "0", "the kernel holds no dirty pages to flush"},
                   {"logging_collector", "off", "server output goes to the mount's log"}},
      .words = [](const std::string& name, const std::string& value) -> std::vector<std::string> {
        return {"-c", absl::StrCat(name, "=", value)};
      },
      .stop_signal = SIGINT,  // fast: clients are disconnected, not waited for
      .script = kPostgresScript,
      .hello = HelloPostgres(),
      .understand = UnderstandPostgres,
      .connect =
          [](int port) {
            return absl::StrCat("psql postgresql://postgres@127.0.0.1:", port, "/postgres");
          },
      .check = [](int port) -> std::vector<std::string> {
        return {LastOf("/usr/lib/postgresql/*/bin/pg_amcheck"),
                "--host=127.0.0.1",
                absl::StrCat("--port=", port),
                "--username=postgres",
                "--all",
                "--install-missing",
                "--heapallindexed"};
      },
      .in_a_clone = {{"archive_mode", "off", "the archive is the parent's"},
                     {"primary_conninfo", "", "so is the primary"},
                     {"synchronous_standby_names", "", "and so are the standbys"}},
  };
}

}  // namespace hexad::launcher
