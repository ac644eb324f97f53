# PostgreSQL's functions for maintenance.sh.

# Sets $superuser, and $private_options for a server that trusts its private socket and has no peers.
# This also finishes any crash recovery.
prepare_private() {
  ! in_recovery || refuse "a server in recovery is read-only" "promote it first"
  open_private
  echo 'local all all trust' | as_user tee "$private/hba.conf" >/dev/null
  rows=$(single_user 'SELECT rolname FROM pg_authid WHERE oid = 10')
  superuser=$(printf '%s\n' "$rows" | sed -n 's/.*rolname = "\(.*\)".*/\1/p')
  private_options=$(printf ' -c %s' listen_addresses= "unix_socket_directories=$private" "hba_file=$private/hba.conf" \
    ssl=off synchronous_standby_names= max_logical_replication_workers=0 logging_collector=off log_destination=stderr \
    statement_timeout=0 default_transaction_read_only=off log_statement=none log_min_duration_statement=-1)
}

await_postgres() {
  await_private as_user "$programs/pg_isready" --host="$private" --port="$port" --username="$superuser" --dbname=postgres
}

# pg_upgrade links the old files into upgrade/new, and disables the old directory by a rename. Neither
# changes them, so all can be undone until a client has connected.
recover_upgrade() {
  rm -rf upgrade/new
  if [ -e upgrade/old ]; then
    rm -rf data
    [ ! -e upgrade/lineage ] || mv upgrade/lineage lineage
    mv -T upgrade/old data
  fi
  imported=false
  own_data
  [ -e data/global/pg_control ] || as_user mv data/global/pg_control.old data/global/pg_control
  rm -r upgrade
}

# The reason is at the end of the output. Failed checks list the objects in files.
abandon_upgrade() {
  cat "$recipe_dir/errors" >&2
  reason=$({
    grep -Ev 'ok$|^-*$|^Failure, exiting|^Performing |^Consult the|^the probable|pg_upgrade_output' "$recipe_dir/errors" | tail -n 7
    as_user find upgrade/new -path '*/pg_upgrade_output.d/*' \( -name '*.txt' -exec head -qn 4 {} + \
            -o -name '*.log' -exec grep -hE 'ERROR|FATAL|PANIC' {} + \) | head -n 6
  } | tr -s ' \n' ' ')
  recover_upgrade
  fail_upgrade "failed: $reason"
}

# The entries of a data directory that belong to one version or one run of PostgreSQL.
postgres_entries='PG_VERSION|base|global|postmaster[.](pid|opts)|current_logfiles|backup_manifest'
postgres_entries="$postgres_entries|(backup_label|tablespace_map)([.]old)?|pg_upgrade_output[.]d|pg_(commit_ts|dynshmem"
postgres_entries="$postgres_entries|logical|multixact|notify|replslot|serial|snapshots|stat|stat_tmp|subtrans|tblspc|twophase|wal|xact)"

# make_new_data INITDB_OPTION...: with all other entries, such as settings and logs, which pg_upgrade leaves behind.
make_new_data() {
  as_user "$programs/initdb" --pgdata="$PWD/upgrade/new" --username="$superuser" --auth=trust --encoding=UTF8 \
          --locale=C.UTF-8 --no-sync "$@" >/dev/null &&
    as_user find data/ -mindepth 1 -maxdepth 1 -regextype egrep ! -regex "data/($postgres_entries)" \
            -exec cp -RPp -t upgrade/new {} +
}

# continue_timeline WAL_FILE: pg_upgrade continues the numbers of the WAL segments, but on the timeline of
# the new data. On timeline 1, a later backtrack would reuse names that are in the archive.
continue_timeline() { as_user "$programs/pg_resetwal" -l "$1" upgrade/new >/dev/null; }

# After pg_upgrade, because until then the new data's WAL may be before the start of its timeline.
copy_history() {
  as_user find data/pg_wal/ -maxdepth 1 \( -name '*.history' -o -path "$backup_marker" \) \
          -exec cp -p -t upgrade/new/pg_wal {} +
}

# pg_upgrade would keep them, but not the states of their tables, and so their workers would apply nothing.
refuse_subscriptions() {
  rows=$(single_user 'SELECT subname FROM pg_subscription')
  names=$(printf '%s\n' "$rows" | sed -n 's/.*subname = "\(.*\)".*/\1/p' | paste -sd ' ')
  [ -z "$names" ] ||
    fail_upgrade "would make these subscriptions skip all rows: $names; drop them first, and afterwards empty their tables and create them anew"
}

# pg_upgrade keeps only logical slots, and only from version 17 on.
report_dropped_slots() {
  slots=''
  for path in data/pg_replslot/*; do
    name=${path##*/}
    case $name in hexad_replica_*) continue ;; esac
    [ ! -e "$path" ] || [ -e "upgrade/new/pg_replslot/$name" ] || slots="$slots $name"
  done
  [ -z "$slots" ] || notice "dropped replication slots, which pg_upgrade does not keep:$slots"
}

# While it is empty. pg_upgrade would not notice rules or certificates that the new version rejects.
try_new_data() {
  set -- -c listen_addresses= -c unix_socket_directories="$private" -c archive_mode=off -c logging_collector=off
  [ -z "$access" ] || set -- "$@" -c ssl=off -c hba_file="$private/hba.conf" # on hosts, both are Hexad's
  become "$programs/postgres" -D "$PWD/upgrade/new" -c config_file="$PWD/hexad.conf" -c port="$port" "$@" &
  await_postgres && stop_private INT
}

link_data() (
  exec 7<.
  here=$PWD
  cd "$temporary"
  server_options="$private_options -c config_file=/proc/self/fd/7/hexad.conf -c archive_mode=off -c max_slot_wal_keep_size=-1"
  as_user "$programs/pg_upgrade" --link --username="$superuser" --socketdir="$private" \
    --old-bindir="$old_programs" --old-datadir="$here/data" --old-port="$port" --old-options="$server_options" \
    --new-bindir="$programs" --new-datadir="$here/upgrade/new" --new-port="$port" --new-options="$server_options"
)

upgrade_data() {
  if [ -L data ] || [ -n "$(find data/pg_tblspc/ -mindepth 1 -print -quit)" ]; then
    fail_upgrade "is not possible with tablespaces; move their tables to pg_default, and drop them"
  fi
  unarchived=$(find data/pg_wal/archive_status/ -name '*.ready' | wc -l)
  prepare_private
  [ "${data_version%%.*}" -ge 17 ] || refuse_subscriptions
  wal_file=$(control "Latest checkpoint's REDO WAL file")
  set -- --wal-segsize=$(($(control 'Bytes per WAL segment') >> 20))
  if [ "$(control 'Data page checksum version')" != 0 ]; then
    set -- "$@" --data-checksums
  elif [ "$upgrade" -ge 18 ]; then
    set -- "$@" --no-data-checksums
  fi
  old_programs=$programs
  find_new_version
  [ ! -f clone.conf ] || store_clone_settings "$(cat clone.conf)"
  mkdir upgrade
  install -d -m 700 ${user:+-o "$user" -g "$group"} upgrade/new
  { make_new_data "$@" && continue_timeline "$wal_file" && try_new_data; } >"$recipe_dir/errors" 2>&1 ||
    abandon_upgrade
  { link_data && copy_history; } >"$recipe_dir/errors" 2>&1 || abandon_upgrade
  report_dropped_slots
  [ "$unarchived" = 0 ] || notice "dropped WAL files that were not archived yet: $unarchived"
  cp -p lineage upgrade/lineage
  mv -T data upgrade/old
  mv -T upgrade/new data
  store lineage "$timeline $last_backtrack $(stat -c %i data)"
  mv -T upgrade upgraded
  rm -r upgraded
  record_version
  prepare
  [ "$(setting archive_mode)" = off ] ||
    notice "the WAL archive continues with a new database system, which earlier base backups cannot replay; take a new one"
  exec 8<&-
}

# Errors are terse, and stay out of the log, because their details would show rows and passwords.
run_sql_file() {
  prepare_private
  if has_prepared_transactions; then
    take_inventory
    roll_back_prepared "whose rows --init-sql could not mask"
  fi
  # shellcheck disable=SC2086 # one argument per word
  become "$programs/postgres" -D "$PWD/data" -c config_file="$PWD/hexad.conf" -c port="$port" $private_options \
         -c log_min_messages=log -c log_min_error_statement=panic -c full_page_writes=on -c autovacuum=off &
  await_postgres
  result=0
  as_user env PGCLIENTENCODING=UTF8 "$programs/psql" --host="$private" --port="$port" --username="$superuser" \
          --dbname=postgres -Xq -v ON_ERROR_STOP=1 -v VERBOSITY=terse --file=- --command="$no_open_transaction" \
          <"$1" >/dev/null 2>"$recipe_dir/errors" || result=1
  stop_private INT
  exec 8<&-
  [ "$result" = 0 ] || fail_init_script
  if has_prepared_transactions; then
    echo 'it lacks a COMMIT PREPARED' >"$recipe_dir/errors"
    fail_init_script
  fi
  replace_statistics
}
# psql would roll it back without an error.
no_open_transaction="DO 'BEGIN IF txid_current_if_assigned() IS NOT NULL THEN RAISE ''it lacks a COMMIT''; END IF; END'"
