# What the recipes of MariaDB and MySQL share. Each sets $daemon and $client, and defines read_data_version.

default_programs() { echo /usr/sbin; }

# Prints the path of another program of this installation.
tool() {
  for path in "$programs/$1" "${programs%/*}/scripts/$1" "${programs%/*}/bin/$1"; do
    [ ! -x "$path" ] || break
  done
  printf '%s' "$path"
}

find_programs() {
  data_version=''
  read_data_version
  [ ! -e upgrade ] || read -r data_version undo_lsn <upgrade
  if [ -n "$upgrade" ] && [ "$upgrade" != "${data_version:-$upgrade}" ]; then
    find_new_version
  elif ! find_version "$data_version"; then
    find_version
    advice="install $title $data_version (docs/guides/engines.md), then: $bin_advice"
    if is_newer "$version" "$data_version"; then advice=$(suggest "$engine" "$volume" --upgrade "$version"); fi
    refuse "volume $volume holds data of $title $data_version, and $version is installed" "$advice"
  fi
  data_version=${data_version:-$version}
  export TMPDIR="$temporary"
}

setting() { printf '%s\n' "$settings" | sed -n "s/(No default value)\$//; s/^$1  *//p"; }

# Of hexad.cnf. The server itself reports them, because a setting has many spellings.
read_settings() {
  # The server would skip such a file without an error.
  [ ! -e data/my.cnf ] || { as_user test -r data/my.cnf && [ -z "$(find -L data/my.cnf -perm -o=w)" ]; } ||
    refuse "$engine/data/my.cnf is unreadable or world-writable" \
           "$(suggest run "$volume") -- chmod 644 $engine/data/my.cnf"
  as_user mkdir -p "$temporary/probe"
  # The exit code is ignored: options of the plugins in mysql.plugin are unknown without the data.
  settings=$(as_user "$programs/$daemon" --defaults-file=./hexad.cnf --datadir="$temporary/probe" \
                     --help --verbose 2>"$recipe_dir/errors" | sed -n '/^Variables (/,$p')
  [ -n "$(setting innodb-page-size)" ] ||
    refuse "its configuration is invalid: $(sed -n 's/.*\[ERROR\] //p; /^error: /p' "$recipe_dir/errors" | head -n 1)" \
           "correct the option, or $engine/data/my.cnf: $(suggest run "$volume") -- sh"
  [ "$(setting skip-networking)" != TRUE ] ||
    refuse "skip-networking is set, but the server must accept TCP connections" \
           "$(suggest "$engine" "$volume") -- --skip-networking=OFF"
  check_path_settings
}

in_data() { case $1 in /*) printf '%s' "$1" ;; '~'*) printf '/%s' "$1" ;; *) printf 'data/%s' "$1" ;; esac; }

check_path_settings() {
  names='log-bin(-index)?|relay-log(-index|-info-file)?|master-info-file|log-tc|log-ddl-recovery'
  names="$names|innodb-(data-home-dir|data-file-path|log-group-home-dir|undo-directory|buffer-pool-filename)"
  names="$names|aria-log-dir-path|rocksdb-(datadir|wal-dir)|binlog-directory|innodb-temp-data-file-path"
  printf '%s\n' "$settings" | grep -E "^($names) .*(/|\.\.)" | while read -r name paths; do
    [ "$paths" != "$temporary/probe/" ] || continue
    printf '%s\n' "$paths" | tr ';' '\n' | while IFS= read -r path; do
      inside_volume "$(in_data "$path")" ||
        refuse "$name is $path, which is outside volume $volume" \
               "copy any such files to $engine/data, then: $(suggest "$engine" "$volume") -- --$name=RELATIVE_PATH"
    done
  done
}

# A copied index may list the source's binary or relay logs, which PURGE would delete.
check_log_indexes() {
  find data/ -maxdepth 2 -type f -name '*.index' | while IFS= read -r index; do
    as_user grep -E '^(/|\.\./)' "$index" | while IFS= read -r path; do
      inside_volume "$(in_data "$path")" ||
        refuse "$engine/$index lists $path, which is outside volume $volume" \
               "copy those logs to $engine/data, then: $(suggest run "$volume") -- sed -i 's,.*/,./,' $(quoted "$engine/$index")"
    done
  done
}

# choose_binlog_range BASENAME: sets $range. base-binlog makes a retry choose the same.
choose_binlog_range() {
  if ! grep -qs "^$timeline/$known_backtrack " base-binlog; then
    newest=$(printf '%s\n' "$1".* | sed -En 's/.*\.([1-9][0-9]*)[0-9]{5}$/\1/p' | sort -n | tail -n 1)
    store base-binlog "$timeline/$known_backtrack ${newest:-0}"
  fi
  range=$(($(cut -d ' ' -f 2 base-binlog) + backtracks))
}

check_passwords_apply() {
  [ "$(setting skip-grant-tables)" != TRUE ] ||
    refuse "skip-grant-tables is set, but this server requires a password" \
           "$(suggest "$engine" "$volume") -- --skip-grant-tables=OFF"
  [ -z "$(setting init-file)" ] ||
    refuse "an init-file could change the passwords that this server requires" \
           "$(suggest "$engine" "$volume") -- --init-file="
}

report_durability() {
  for name in sync-binlog innodb-flush-log-at-trx-commit; do
    [ "$(setting "$name")" = 1 ] || warn_not_durable "$name=$(setting "$name")"
  done
}

report_exposure() {
  address=$(setting bind-address)
  warn_bypassed bind-address "${address:-*}"
  if [ "$(setting require-secure-transport)$(setting skip-grant-tables)" != TRUEFALSE ]; then
    warn_exposed bind-address "${address:-*}"
  fi
}

record_version() { store version "$data_version"; }

# A newer server converts the files as soon as it opens them, so only a backtrack undoes that.
mark_upgrade() { [ "$version" = "$data_version" ] || [ -e upgrade ] || store upgrade "$data_version $upgrade_lsn"; }

recover_upgrade() {
  read -r data_version undo_lsn <upgrade
  [ "${upgrade:-$data_version}" != "$data_version" ] ||
    refuse "an upgrade from $title $data_version did not finish" \
           "repeat it, or undo it: $(suggest backtrack "$volume" --to "$undo_lsn")"
}

private_client() { as_user "$(tool "$client")" --no-defaults --socket="$private/socket" --user=root --default-character-set=utf8mb4 "$@"; }

# with_private_server COMMAND...: the server checks no passwords, and runs no events or replication.
with_private_server() {
  [ -x "$(tool "$client")" ] ||
    refuse "this step needs the client $(tool "$client")" "install the client's package beside the server"
  open_private
  as_user truncate -s 0 "$temporary/init.sql"
  run_server become --skip-networking --skip-grant-tables --socket="$private/socket" --event-scheduler=DISABLED \
             --loose-skip-slave-start --loose-skip-replica-start &
  echo "the server exited; see $(suggest logs "$volume")" >"$recipe_dir/errors"
  await_private private_client -e 'DO 1' || return 1
  result=0
  "$@" >/dev/null 2>"$recipe_dir/errors" || result=1
  stop_private TERM || result=1
  exec 8<&-
  return "$result"
}

upgrade_data() {
  with_private_server upgrade_tables || fail_upgrade "failed: $(tail -n 3 "$recipe_dir/errors" | paste -sd ' ')"
  data_version=$version
  record_version
  rm upgrade
}

# Loading the privileges enables statements for accounts. The client would roll back an open transaction
# without an error, but SET TRANSACTION fails in one.
feed_sql_file() {
  { cat "$1" && printf '\n;\nSET TRANSACTION READ WRITE;\n'; } |
    private_client --init-command='FLUSH LOCAL PRIVILEGES' --skip-reconnect
}
run_sql_file() { with_private_server feed_sql_file "$1" || fail_init_script; }
