# What the recipes of MariaDB and MySQL share. Each sets $daemon and $client, and defines read_data_version.

# Their tables are in other servers, or in files outside the volume.
remote_engines='federated|spider|connect|sphinx|s3'
private_config='' private_options=''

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
  names="$names|innodb-(directories|doublewrite-dir)"
  printf '%s\n' "$settings" | grep -E "^($names) .*(/|\.\.)" | while read -r name paths; do
    [ "$paths" != "$temporary/probe/" ] || continue
    printf '%s\n' "$paths" | tr ';' '\n' | while IFS= read -r path; do
      inside_volume "$(in_data "$path")" ||
        refuse "$name is $path, which is outside volume $volume" \
               "copy any such files to $engine/data, then: $(suggest "$engine" "$volume") -- --$name=RELATIVE_PATH"
    done
  done
}

# check_import PROGRAM: the program prepares this engine's backups.
check_import() {
  if grep -qsE '^backup_type = (full-backuped|incremental)' data/*backup_checkpoints; then
    refuse "$engine/data is a backup that has not been prepared" \
           "$(suggest run "$volume") -- $1 --prepare --target-dir=$engine/data"
  fi
  [ ! -e data/ibtmp1 ] ||
    refuse "$engine/data was copied from a running or crashed server, so it may be inconsistent" \
           "stop that server and copy again; if it is a prepared backup, or the source did not change during the copy: $(suggest run "$volume") -- rm $engine/data/ibtmp1"
}

# Prints the end of the configuration. A copy's log and address have no neutral value.
clone_and_option_lines() {
  if $is_clone || [ -e detached ]; then
    printf '%s\n' "$clone_settings" | sed -E '/^(log-error|admin-address)=/d; s/^/loose-/'
  fi
  option_lines
  [ ! -e detached ] || sed -En "s/^($remote_engines)\$/loose-plugin-&=OFF/p" detached
}

# attach_engine OPTION: a saved option does not count. It is the parent's, or from before a reset or
# backtrack, which has pointed the tables at the parent's servers again.
attach_engine() {
  if $cloned || [ -z "$(option_lines "$1")" ] || ! grep -qsxF -- "${1#plugin-}" detached; then return; fi
  if [ "$backtracks" = 0 ]; then store detached "$(grep -vxF -- "${1#plugin-}" detached)"; else report_engines ''; fi
}

# report_engines DETAILS: an option that is saved already would change nothing, hence FORCE.
report_engines() {
  flags=''
  while read -r name; do
    if option_lines "plugin-$name" | grep -q '="ON"$'; then state=FORCE; else state=ON; fi
    [ -z "$name" ] || flags="$flags --plugin-$name=$state"
  done <detached
  [ -z "$flags" ] ||
    notice "turned off the storage engines that reach outside the volume$1; check where they point, then attach them: $(suggest "$engine" "$volume") --$flags"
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
  keep_addresses bind-address "${address:-*}"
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

# Prints the configuration so that the server skips the options that it does not know.
loose_config() {
  # shellcheck disable=SC2016 # a program of awk
  as_user awk 'function loosen() { sub(/^[ \t]+/, ""); print ($0 ~ /^[A-Za-z]/ ? "loose-" : "") $0 }
    /^!include / { while ((getline <"data/my.cnf") > 0) loosen(); next }
    { loosen() }' hexad.cnf
}

# with_private_server COMMAND...: the server checks no passwords, and runs no events or replication. It
# also lacks the plugins of mysql.plugin, and so their options; but an unknown option must fail an upgrade.
with_private_server() {
  [ -x "$(tool "$client")" ] ||
    refuse "this step needs the client $(tool "$client")" "install the client's package beside the server"
  open_private
  as_user truncate -s 0 "$temporary/init.sql"
  if [ "$version" = "$data_version" ]; then
    private_config=$temporary/private/my.cnf
    loose_config | (umask 077 && as_user tee "$private_config" >/dev/null)
  fi
  # shellcheck disable=SC2086 # one argument per option
  run_server become --skip-networking --skip-grant-tables --socket="$private/socket" --event-scheduler=DISABLED \
             --loose-skip-slave-start --loose-skip-replica-start $private_options &
  private_config=''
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

# Hexad's own statements work under any global settings, and stay out of the binary log.
own_session="SET sql_log_bin = 0, sql_mode = '', sql_safe_updates = 0, sql_big_selects = 1, autocommit = 1,
  sql_select_limit = 18446744073709551615; SET SESSION TRANSACTION READ WRITE;"
query() { printf '%s\n' "$own_session $1" | private_client --batch --skip-column-names --raw --binary-mode; }
# run_generated SQL: runs the statements that a query returns.
run_generated() { generated=$(query "$1") && query "$generated"; }
# sql_name EXPRESSION: prints the arguments of CONCAT that quote it as an identifier.
sql_name() { printf "'\`', REPLACE(%s, '\`', '\`\`'), '\`'" "$1"; }

# A private server's findings are files in $results, with a name on each line.
clear_results() {
  results=$recipe_dir/results
  rm -rf "$results"
  mkdir "$results"
}
list_results() {
  awk 'NR <= 20 { printf "%s%s", (NR > 1 ? ", " : ""), $0 } END { if (NR > 20) printf " and %d more", NR - 20 }' "$results/$1"
}
# report FILE WHAT [NEXT]: says nothing if the file is empty.
report() { [ ! -s "$results/$1" ] || notice "$2: $(list_results "$1")${3:+; $3}"; }

# The end of leave_parent.
finish_detaching() {
  store detached "$(cat "$results/engines")"
  report events 'disabled scheduled events' 'to run one here: ALTER EVENT name ENABLE'
  [ -s "$results/engines" ] || return 0
  tables=$(list_results tables) servers=$(list_results servers)
  report_engines "${tables:+, for the tables $tables}${servers:+, with the servers $servers}"
}
