# PostgreSQL's functions for serve_script.h. docs/guides/postgres.md describes what they do.

data_files=PG_VERSION temporary_links=data/base/pgsql_tmp socket_name=.s.PGSQL.$port

default_programs() { printf '%s\n' /usr/lib/postgresql/*/bin/postgres | sed 's,/postgres$,,' | sort -rV; }

read_version() {
  case $programs in
    /usr/lib/postgresql/*/bin) [ ! -x "$programs/postgres" ] || { version=${programs%/bin} && version=${version##*/}; } ;;
    *) version=$(as_user "$programs/postgres" --version | sed -n 's/^postgres (PostgreSQL) \([0-9]*\).*/\1/p') ;;
  esac
}

find_programs() {
  data_version=''
  [ ! -f data/PG_VERSION ] || data_version=$(head -c 8 data/PG_VERSION | tr -cd 0-9.)
  find_version "$data_version" ||
    refuse "volume $volume holds data of PostgreSQL $data_version, which is not installed" \
           "apt-get install postgresql-$data_version (docs/guides/engines.md), or: $bin_advice"
  data_version=$version
  if [ -n "$upgrade" ] && [ "$upgrade" != "$version" ]; then
    (find_new_version; if wants_parallel_query; then find_module; fi)
  fi
}

setting() { as_user "$programs/postgres" -C "$1" -D "$PWD/data" -c config_file="$PWD/hexad.conf"; }
control() { as_user "$programs/pg_controldata" data | sed -n "s/^$1: *//p"; }
in_recovery() { [ -e data/standby.signal ] || [ -e data/recovery.signal ]; }
errors() {
  sed -E '/skipping missing/d; s/^.*(LOG|FATAL|ERROR|HINT|DETAIL):  //' "$recipe_dir/errors" |
    tail -n 3 | sed '$!s/$/;/' | paste -sd ' '
}

# comment_out 'NAME|NAME' [FILE_PATTERN]
comment_out() {
  as_user find data/ -maxdepth 2 -type f -name "${2-*.conf}" \
          -exec sed -Ei "s/^[[:space:]]*($1)[[:space:]=']/#&/I" {} +
}

# single_user SQL [OPTION...]: recovers the data and runs SQL, with no listener, archiver or worker.
# It uses $only_database if that is set. Either of the usual two may have been dropped.
single_user() {
  sql=$1
  shift
  [ -z "$(find data/pg_tblspc/ -mindepth 1 -maxdepth 1 -type d)" ] ||
    set -- "$@" -c allow_in_place_tablespaces=on
  for database in "${only_database:-template1}" "${only_database:-postgres}"; do
    if printf '%s\n' "$sql" | as_user "$programs/postgres" --single -D "$PWD/data" "$@" \
         -c config_file="$PWD/hexad.conf" -c exit_on_error=on -c fsync=on \
         -c full_page_writes=on -c synchronous_commit=local -c default_transaction_read_only=off \
         -c statement_timeout=0 -c search_path=pg_catalog -c log_destination=stderr -- "$database"; then
      return
    fi
  done
  return 1
}

forget_previous_data() { rm -f clone.conf inherited-subscriptions base-timeline full-pages.conf port superuser; }

# C.UTF-8 sorts the same on every machine, so indexes survive a new libc. With checksums a page is
# written from a private copy, which the kernel sends in one request.
make_data() {
  forget_previous_data
  as_user "$programs/initdb" --pgdata="$PWD/$1" --username=postgres --auth=trust \
          --encoding=UTF8 --locale=C.UTF-8 --data-checksums --no-sync
}

adopt_data() {
  for file in PG_VERSION global/pg_control base pg_wal; do
    [ -e "data/$file" ] ||
      refuse "postgres/data in volume $volume is not a complete data directory: $file is missing" \
             "copy it again: $(suggest run "$volume") -- sh"
  done
  [ ! -e data/postmaster.pid ] || [ -e data/backup_label ] ||
    refuse "postgres/data was copied from a running or crashed server, so it may be inconsistent" \
           "stop that server and copy again; if the source did not change during the copy: $(suggest run "$volume") -- rm postgres/data/postmaster.pid"
  [ ! -s data/tablespace_map ] ||
    refuse "postgres/data/tablespace_map names tablespaces outside volume $volume" \
           "import with pg_basebackup --format=plain"
  [ -e data/postgresql.conf ] || [ -n "$(option_lines config_file)" ] ||
    refuse "postgres/data has no postgresql.conf; Debian keeps it in /etc/postgresql" \
           "$(suggest run "$volume") -- cp -RL /etc/postgresql/$version/main/. postgres/data"
  forget_previous_data
  comment_out 'data_directory|external_pid_file|stats_temp_directory'
  comment_out 'port|listen_addresses|unix_socket_directories|logging_collector' postgresql.auto.conf
  configure
  adopt_access_rules hba_file pg_hba.conf
  adopt_access_rules ident_file pg_ident.conf
  if [ -n "$access" ]; then
    notice "imported PostgreSQL $version data; its roles still apply, but not its pg_hba.conf"
  else
    notice "imported PostgreSQL $version data; its roles, passwords and pg_hba.conf still apply"
  fi
  report_synchronous_standbys
}

# A different file in data/ may be a leftover that trusts everybody, so it never replaces the one in use.
adopt_access_rules() {
  file=$(setting "$1")
  if [ -n "$(option_lines "$1")" ] || inside_volume "$file"; then return; fi
  if [ ! -e "data/$2" ] && as_user test -r "$file"; then as_user cp "$file" "data/$2"; fi
  if ! as_user test -r "$file"; then
    notice "$1: cannot read $file; using postgres/data/$2"
  elif ! as_user cmp -s "$file" "data/$2"; then
    notice "$1 remains $file, because postgres/data/$2 differs from it"
    return
  fi
  comment_out "$1"
}

report_synchronous_standbys() {
  [ -z "$(setting synchronous_standby_names)" ] || in_recovery ||
    notice "commits wait until a standby of synchronous_standby_names follows this server"
}

drop_slots() {
  slots=$(find data/pg_replslot/ -mindepth 1 -maxdepth 1 ! -name 'hexad_replica_*' -printf ' %f')
  [ -z "$slots" ] || notice "dropped replication slots, $1:$slots"
  as_user find data/pg_replslot/ -mindepth 1 -delete
}

# Later lines win, and postgresql.auto.conf is read last. The file is outside data/, so that
# pg_basebackup does not carry full_page_writes=off to an ordinary disk.
print_configuration() {
  main_file=$(option_lines config_file | tail -n 1)
  printf '%s\n' '# Generated at each start. Use ALTER SYSTEM or data/postgresql.conf.' "$defaults"
  [ "${version%%.*}" -lt 14 ] ||
    printf '%s\n' 'recovery_init_sync_method = syncfs' 'maintenance_io_concurrency = 64'
  [ -z "$replicas" ] || [ "${version%%.*}" -lt 13 ] || echo 'max_slot_wal_keep_size = 4GB'
  # Replicas read this file. A conflicting query must be cancelled before --max-lag closes all sessions.
  [ -z "$replicas" ] || echo 'max_standby_streaming_delay = 10s'
  [ ! -f full-pages.conf ] || echo "include_if_exists 'full-pages.conf'"
  printf '%s\n' "${main_file:-include 'data/postgresql.conf'}"
  printf '%s\n' "$defaults" | grep -E '^(listen_addresses|unix_socket_directories|logging_collector) '
  [ ! -f clone.conf ] || echo "include 'clone.conf'"
  option_lines | sed "/^include '/d"
  echo "port = $port"
}

configure() {
  store hexad.conf "$(print_configuration)"
  if $resumed; then return; fi
  directory=$(setting data_directory 2>"$recipe_dir/errors") ||
    refuse "its configuration is invalid: $(errors)" \
           "correct the file in postgres/data: $(suggest run "$volume") -- sh"
  [ "$(realpath -m "$directory")" = "$(realpath data)" ] ||
    refuse "data_directory is $directory instead of postgres/data in volume $volume" \
           "import that directory into a new volume, or remove the setting: $(suggest run "$volume") -- sh"
}

# The slots of replicas that still exist must survive a crash of the primary.
drop_surplus_slots() {
  for path in data/pg_replslot/hexad_replica_[1-9]_[ab] data/pg_replslot/hexad_replica_1[0-9]_[ab]; do
    number=${path##*replica_}
    [ ! -e "$path" ] || [ "${number%_*}" -le "${replicas:-0}" ] || as_user rm -r "$path"
  done
}

# A volume has one writer, so postmaster.pid is always stale.
prepare() {
  [ -f port ] || find_last_port
  [ -f full-pages.conf ] || watch_for_backups
  drop_surplus_slots
  as_user rm -rf data/postmaster.pid data/base/pgsql_tmp
  as_user ln -sr "$temporary" data/base/pgsql_tmp
  if grep -qsx hexad data/recovery.signal; then as_user rm data/recovery.signal; fi
  configure
  if in_recovery; then return; fi
  if $imported || [ ! -f lineage ]; then replay_tablespaces; fi
  if [ -e inherited-subscriptions ]; then detach_databases; fi
}

# Prints "OID LOCATION" for each CREATE TABLESPACE that recovery will replay, outer directories first.
# pg_waldump always ends with an error, at the end of the WAL.
pending_tablespaces() {
  as_user "$programs/pg_waldump" --path=data/pg_wal --rmgr=Tablespace \
          --timeline="$(control "Latest checkpoint's TimeLineID")" \
          --start="$(control "Latest checkpoint's REDO location")" 2>"$recipe_dir/errors" |
    sed -n 's,.* desc: CREATE \([0-9]*\) "\(/.*\)"$,\1 \2,p' | sort -s -k 2
}

# Replaying CREATE TABLESPACE replaces the link to the volume's copy with one to the old location, which
# the mount refuses. So recovery runs in a mount namespace where pg_tblspc is a scratch directory and
# each location shows its copy. The real links and the files outside the volume do not change.
replay_tablespaces() (
  pending=$(pending_tablespaces)
  [ -n "$pending" ] || return 0
  links=$(as_user mktemp -d -p "$temporary")
  add_mount() { printf 'mount -n --rbind %s %s\n' "$(quoted "$1")" "$(quoted "$2")"; }
  {
    printf '%s\n' "$pending" | while read -r oid location; do
      as_user test -O "$location" ||
        refuse "WAL replay needs the directory $location, which may be empty" \
               "install -d -o $(as_user id -u) $(quoted "$location")"
      copy=data/pg_tblspc/$oid
      [ -e "$copy" ] || copy=$(as_user mktemp -d -p "$temporary") # it was dropped again
      add_mount "$copy" "$location"
    done
    for entry in data/pg_tblspc/*; do
      if [ -L "$entry" ]; then
        as_user cp -P "$entry" "$links"
      elif [ -d "$entry" ]; then # an in-place tablespace
        as_user mkdir "$links/${entry##*/}"
        add_mount "$entry" "$links/${entry##*/}"
      fi
    done
    add_mount "$links" data/pg_tblspc
    echo "exec ${user:+setpriv --reuid=$user --regid=$group --init-groups}" '"$@"'
  } >"$recipe_dir/replay.sh"
  flags=--mount
  [ -n "$user" ] || flags='--mount --map-current-user --keep-caps'
  # shellcheck disable=SC2086 # one argument per flag
  as_user() { unshare $flags sh -e "$recipe_dir/replay.sh" "$@"; }
  single_user CHECKPOINT >&2
)

# update_subscriptions 'SET ...' MESSAGE [OPTION...]: one shared catalog holds those of all databases.
update_subscriptions() {
  update="UPDATE pg_subscription $1 RETURNING subname" message=$2
  shift 2
  rows=$(single_user "$update" "$@")
  names=$(printf '%s\n' "$rows" | sed -n 's/.*subname = "\(.*\)".*/\1/p' | paste -sd ' ')
  [ -z "$names" ] || notice "$message: $names"
}

# Logical replication ignores timelines: both directions would skip changes without an error.
# A server in recovery writes no WAL of its own, and with wal_level=minimal nobody reads it.
leave_history() {
  if in_recovery; then return; fi
  drop_slots "whose readers may be ahead of the backtrack"
  set --
  if [ "$(control 'wal_level setting')" != minimal ] && [ "$(setting wal_level)" != minimal ]; then
    request_timeline
    set -- -c restore_command=false -c recovery_target_timeline=current -c hot_standby=off \
           -c recovery_end_command= -c archive_cleanup_command= -c recovery_min_apply_delay=0
    for kind in '' _lsn _name _time _xid; do set -- "$@" -c "recovery_target$kind="; done
  fi
  update_subscriptions "SET subenabled = false WHERE subenabled" \
    "disabled subscriptions, whose publishers will not resend what the backtrack removed" "$@"
  [ $# = 0 ] || finish_timeline
  ! has_prepared_transactions ||
    notice "the transactions in pg_prepared_xacts were open at the target, and hold their locks until you finish them"
  report_synchronous_standbys
}

# Archive recovery ends on the first timeline that has no history file. Each backtrack that this data
# missed has used one, so empty files stand in for theirs. base-timeline makes a retry choose the same.
request_timeline() {
  current=$(control "Latest checkpoint's TimeLineID")
  if ! grep -qs "^$timeline/$known_backtrack " base-timeline; then
    newest=$(find data/pg_wal/ -maxdepth 1 -name '????????.history' -printf '%.8f\n' | sort | tail -n 1)
    newest=$((0x${newest:-1}))
    store base-timeline "$timeline/$known_backtrack $((newest > current ? newest : current))"
  fi
  wanted=$(($(cut -d ' ' -f 2 base-timeline) + backtracks))
  prefix=$(printf %08X "$wanted")
  if [ "$current" -ge "$wanted" ]; then return; fi
  as_user find data/pg_wal/ -name "$prefix*" -delete
  for used in $(seq $((current + 1)) $((wanted - 1))); do
    printf 'data/pg_wal/%08X.history\n' "$used"
  done | as_user xargs -r touch
  echo hexad | as_user tee data/recovery.new >/dev/null
  as_user mv data/recovery.new data/recovery.signal
}

# The old timeline's last segment must not be archived, even as .partial: the abandoned history or
# another backtrack may have used the name. The new timeline's first segment has the same records.
finish_timeline() {
  as_user find data/pg_wal/ \( -name '*.history' -empty -o -name '*.partial*' \) -delete
  for new in data/pg_wal/"$prefix"????????????????; do
    for old in data/pg_wal/????????"${new#*/"$prefix"}"; do
      status=data/pg_wal/archive_status/${old##*/}
      [ "$old" = "$new" ] || [ ! -e "$old" ] || [ -e "$status.ready" ] || as_user touch "$status.done"
    done
  done
  [ "$(setting archive_mode)" = off ] || notice "the WAL archive continues on timeline $wanted"
}

# This runs at each start, because the WAL may hold a change of the password. Imported data may have
# another name for the superuser, whose OID is always 10.
set_password() {
  if in_recovery; then
    notice "a server in recovery keeps the passwords of its source; restart it after its promotion"
    return
  fi
  rows=$(single_user "UPDATE pg_authid SET rolpassword = '$password_hash', rolvaliduntil = NULL, \
                      rolcanlogin = true WHERE oid = 10 OR rolname = 'postgres' RETURNING rolname" \
                     -c log_statement=none -c log_min_duration_statement=-1 \
                     -c log_min_error_statement=panic)
  names=$(printf '%s\n' "$rows" | sed -n 's/.*rolname = "\(.*\)".*/\1/p' | paste -sd ' ')
  [ "$names" = postgres ] || notice "the password applies to these roles: $names"
}

# The socket is for the supervisor's probes, which do not log in.
require_tls() {
  own_rules=$(option_lines hexad.hba | cut -d "'" -f 2 | tr ';' '\n') # postgres.cc has checked them
  store_access pg_hba.conf "$own_rules$newline"'hostssl all all all scram-sha-256
hostssl replication all all scram-sha-256
local postgres postgres scram-sha-256'
  pins="listen_addresses=* hba_file=$access/pg_hba.conf password_encryption=scram-sha-256 ssl=on
        ssl_cert_file=$access/tls.pem ssl_key_file=$access/tls.pem ssl_ca_file= ssl_crl_file=
        ssl_min_protocol_version=TLSv1.2 ssl_ciphers=HIGH:!aNULL
        unix_socket_directories=$access/run unix_socket_group= unix_socket_permissions=0700"
  report_pinned "$(printf '%s\n' "$pins" | grep -o '[a-z_]*=' | tr -d = | paste -sd '|')"
}

# Only a rule for loopback may do without TLS or a password.
report_exposure() {
  if [ -z "$(option_lines listen_addresses)" ] && ! grep -qsi '^listen_addresses' data/postgresql.auto.conf; then
    keep_addresses listen_addresses 127.0.0.1
    return
  fi
  [ "$public_port" = 0 ] || keep_addresses listen_addresses "$(setting listen_addresses)"
  if as_user grep -E '^[[:space:]]*host' "$(setting hba_file)" |
     grep -Ev '[[:space:]](127\.[0-9./]+|::1/128|localhost|reject)([[:space:]]|$)' |
     grep -Eq '^[[:space:]]*host(nossl|nogssenc)?[[:space:]]|[[:space:]]trust([[:space:]]|$)'; then
    warn_exposed listen_addresses "$(setting listen_addresses)"
  fi
}

# Without checksums PostgreSQL writes pages from shared memory, which the kernel may send in parts.
# Versions after 18 may always do so.
serve() {
  set -- -c port="$port"
  if [ "$(control 'Data page checksum version')" = 0 ] || [ "${version%%.*}" -gt 18 ]; then
    set -- "$@" -c full_page_writes=on
  fi
  if $resumed; then set -- "$@" -c data_directory="$PWD/data"; fi
  for name in fsync synchronous_commit; do
    $resumed || [ "$(setting "$name")" != off ] || warn_not_durable "$name=off"
  done
  if grep -qsi '^port[ =]' data/postgresql.auto.conf; then
    notice "ALTER SYSTEM SET port is ignored; use $(suggest postgres "$volume" --port PORT)"
  fi
  if [ -e inherited-subscriptions ]; then
    notice "this clone is in recovery, and runs no subscriptions or jobs; after promoting it, restart it to detach them"
    set -- "$@" -c max_logical_replication_workers=0 -c cron.max_running_jobs=0
    if [ -z "$(setting primary_conninfo)" ]; then
      notice "it opens no connections until then, or until it is restarted with a primary_conninfo"
      export PGSERVICE=hexad-detached
    fi
    # Archive recovery requires a command. The parent's is gone, so it ends at the clone's own WAL.
    if [ ! -e data/standby.signal ] && [ -z "$(setting restore_command)" ]; then
      set -- "$@" -c restore_command=false
    fi
  fi
  if wants_parallel_query; then
    open_module
    set -- "$@" -c shared_preload_libraries="$libraries"
  fi
  choose_full_page_writes
  choose_superuser
  move_cron_jobs
  prepare_pool
  if [ -n "$access" ]; then
    set_password
    require_tls
    set -f
    for pin in $pins; do set -- "$@" -c "$pin"; done # the command line overrides ALTER SYSTEM
    # A reload logs an error if the file contradicts a setting that needs a restart.
    # shellcheck disable=SC2086 # one line per pin
    printf '%s\n' $pins | sed -nE "s/^(listen_addresses|unix_socket_directories)=(.*)/\1 = '\2'/p" >>hexad.conf
  else
    case $options in *"hexad.hba$tab"*) notice "hexad.hba applies only on hosts; here, set hba_file" ;; esac
    report_exposure
    link_postgres_sockets
  fi
  give_way
  become "$programs/postgres" -D "$PWD/data" -c config_file="$PWD/hexad.conf" "$@"
}
