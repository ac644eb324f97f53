# Work on the data before any client connects: a major upgrade, and a branch's SQL scripts.
#
# A recipe that supports them defines upgrade_data and recover_upgrade, and run_sql_file. While the
# entry `upgrade` exists beside data/, an upgrade is unfinished.

# A server that only this script can reach. The path is short enough for a socket, and needs no quoting.
private=/proc/self/fd/8
open_private() {
  as_user mkdir -p "$temporary/private"
  exec 8<"$temporary/private"
}
# await_private COMMAND...: until the command can connect to the last background job.
await_private() {
  private_pid=$!
  until "$@" >/dev/null 2>&1; do
    kill -0 "$private_pid" 2>/dev/null || return 1
    sleep 0.1
  done
}
# stop_private SIGNAL
stop_private() { kill -s "$1" "$private_pid" && wait "$private_pid"; }

# with_progress WHAT COMMAND...: the supervisor takes a start that logs nothing for hung.
with_progress() {
  (cd / && while echo "hexad: $1" && sleep 10; do :; done) >&2 &
  ticker=$!
  trap 'kill "$ticker"' EXIT
  shift
  "$@"
  trap - EXIT
  kill "$ticker"
  wait "$ticker" 2>/dev/null || [ $? = 143 ]
}

# Sets $programs and $version to those of --upgrade.
find_new_version() {
  is_newer "$upgrade" "$data_version" ||
    refuse "volume $volume holds data of $title $data_version, which is newer than $upgrade" \
           "to undo an upgrade, backtrack: $(suggest history "$volume")"
  find_version "$upgrade" ||
    refuse "$title $upgrade is not installed where user ${user:-$(id -u)} can run it" \
           "install it (docs/guides/engines.md), or: $bin_advice"
}

# Other hosts try next, and report the stored reason. Without space, they report an interruption.
fail_upgrade() {
  printf '%s\n' "$upgrade_lsn $1" >upgrade-attempt || echo 'hexad: the reason was not stored' >&2
  refuse "the upgrade to $upgrade $1" "repeat it when the cause is gone; if the server is down, $(suggest "$engine" "$volume") starts $data_version"
}

# Each request gets one attempt.
run_upgrade() {
  preferred=${program_dirs%%"$newline"*}
  [ -n "$upgrade$access" ] || [ "${preferred:-$programs}" = "$programs" ] ||
    notice "the data is of $title $version, so it runs from $programs, and not from $preferred"
  [ -n "$upgrade" ] || return 0
  if [ "$upgrade" = "$data_version" ]; then
    notice "the data was already of $title $upgrade"
    return
  fi
  if grep -qs "^$upgrade_lsn " upgrade-attempt; then fail_upgrade "$(cut -d ' ' -f 2- upgrade-attempt)"; fi
  store upgrade-attempt "$upgrade_lsn was interrupted"
  with_progress "upgrading $title $data_version to $upgrade" upgrade_data
  rm upgrade-attempt
}

# A script has run if the volume has its marker, which a backtrack or an earlier clone loses with its
# effects. An older release also kept the markers of the texts that it replaced.
has_run() {
  [ -e "$1" ] || return 1
  # shellcheck disable=SC3013 # dash, bash and BusyBox have it
  for marker in "${1%-*}"-*; do [ ! "$marker" -nt "$1" ] || return 1; done
}

# A script may undo what another text or a later script did, even if it fails. So their markers go first.
run_init_scripts() {
  finished_scripts=' '
  for init_script in $init_scripts; do
    if ! has_run "$init_script"; then
      for marker in init-*; do
        case $finished_scripts in *" $marker "*) ;; *) rm -f "$marker" ;; esac
      done
      with_progress 'running the file of --init-sql' run_sql_file "$recipe_dir/$init_script"
      store "$init_script" ''
      sync "$init_script"
      [ "$backtracks" = 0 ] ||
        notice "the target is from before its --init-sql, so the current text ran again; what only an earlier text masked may be visible"
    fi
    finished_scripts="$finished_scripts$init_script "
  done
}
fail_init_script() {
  before=''
  [ ! -f first-notices ] || before="; this first start also reports: $(paste -sd ';' first-notices | sed 's/;\([^ ]\)/; \1/g')"
  refuse "its --init-sql failed: $(tail -n 1 "$recipe_dir/errors")$before" \
         "it may have run in part before; correct the file if needed, then: $(suggest clone PARENT "$volume" --reset --serve --init-sql FILE)"
}
