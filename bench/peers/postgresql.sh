# PostgreSQL, always with data checksums. As `postgresql`, a primary and two standbys: a commit is answered when its log is on
# the primary's disk and on one standby's (2 of 3 copies). As `postgresql-4of6` with five standbys, three of which must have
# it. `postgresql-hexad` and `postgresql-2of3-hexad` make the same promises on volumes of Hexad. `postgresql-alone` promises
# its own disk, and `postgresql-floor` has its log on the floor. Sourced by run.
pg_find_newest() { pg_bin=${postgres_dir:-$(dirname "$(printf '%s\n' /usr/lib/postgresql/*/bin/postgres | sort -V | tail -n 1)")}; }
pg_find_newest
declare -A pg_ports=([postgresql]=17432 [postgresql-4of6]=17440 [postgresql-alone]=17450 [postgresql-hexad]=17460
  [postgresql-2of3-hexad]=17465 [postgresql-floor]=17470)
declare -A pg_standbys=([postgresql]=2 [postgresql-4of6]=5 [postgresql-alone]=0 [postgresql-hexad]=0
  [postgresql-2of3-hexad]=0 [postgresql-floor]=0)
declare -A pg_volumes=([postgresql-hexad]=postgres [postgresql-2of3-hexad]=postgres-2of3)
# The zones of the standbys; the primary is in a.
declare -A pg_zones=([postgresql]=bc [postgresql-4of6]=abbcc)
pg_user=$(server_user postgres)
pg_settings=(shared_buffers=512MB max_connections=200 max_wal_size=4GB)
pg_floor_settings=(full_page_writes=off commit_delay=700 commit_siblings=1) # as `hexad postgres` has them
# Those that bear on a recovery, for `postgresql-twin` of bench/peers/restart.
pg_twin_settings=(full_page_writes=off wal_init_zero=off wal_recycle=off recovery_init_sync_method=syncfs maintenance_io_concurrency=64)
pg_floor_log=000000010000000000000001 # the floor covers one file, so that one gets 1 GiB

postgresql_missing() {
  [[ -x $pg_bin/postgres ]] || echo postgresql
}

# SYSTEM SERVER PORT [--no-wait]: of what initdb or pg_basebackup left in its folder.
pg_launch() {
  as_server "$pg_user" env $(preloaded "$1") $(scheduled "$1") "$pg_bin/pg_ctl" -D "$work/$1/$2" -l "$work/$1/$2.log" "${4:---wait}" -s \
    -o "-p $3 -c cluster_name=$2" start
}

# SYSTEM STANDBY: its name as delays.sh wants it.
pg_member() { echo "${pg_zones[$1]:$2-1:1}$(($2 + 1))"; }

postgresql_start() {
  local home=$work/$1 port=${pg_ports[$1]} standbys=${pg_standbys[$1]} standby names=() option=
  need_ports "$port" $((standbys + 1))
  if [[ $1 == *-hexad ]]; then
    hexad_start
    if [[ $1 == *-2of3-* ]]; then hexad_do volume create "${pg_volumes[$1]}" --page-size 8192 --quorum 2/3 >/dev/null; fi
    hexad_engine postgres "${pg_volumes[$1]}" --port "$port" ${postgres_dir:+--bin "$postgres_dir"} -- "${pg_settings[@]/#/--}"
    pg_sql "$1" "CREATE ROLE bench SUPERUSER LOGIN" postgres >/dev/null
  else
    delays_start "$1" "$pg_user" < <(for ((standby = 1; standby <= standbys; ++standby)); do
      link_line "$(pg_member "$1" "$standby")" a1 "$port"
    done)
    server_folder "$home" "$pg_user"
    if [[ $1 == *-floor ]]; then option=--wal-segsize=1024; fi
    as_server "$pg_user" "$pg_bin/initdb" -D "$home/primary" -U bench --auth=trust --no-locale -E UTF8 --data-checksums $option \
      >"$home.initdb" 2>&1 || fail "initdb: $(tail -n 5 "$home.initdb")"
    printf '%s\n' "listen_addresses = '127.0.0.1'" "unix_socket_directories = ''" "${pg_settings[@]}" |
      as_server "$pg_user" tee -a "$home/primary/postgresql.conf" >/dev/null
    if [[ $1 == *-twin ]]; then printf '%s\n' "${pg_twin_settings[@]}" >>"$home/primary/postgresql.conf"; fi
    if [[ $1 == *-floor ]]; then
      printf '%s\n' "${pg_floor_settings[@]}" >>"$home/primary/postgresql.conf"
      floor_start "$1" "$home/primary/pg_wal/$pg_floor_log"
    fi
    pg_launch "$1" primary "$port"
  fi
  for ((standby = 1; standby <= standbys; ++standby)); do
    as_server "$pg_user" "$pg_bin/pg_basebackup" -D "$home/s$standby" -R -c fast \
      -d "host=$(via "$(pg_member "$1" "$standby")") port=$port user=bench application_name=s$standby"
    pg_launch "$1" "s$standby" $((port + standby))
    names+=("s$standby")
  done
  if ((standbys > 0)); then
    names=$(IFS=,; echo "${names[*]}")
    pg_sql "$1" "ALTER SYSTEM SET synchronous_standby_names = 'ANY $(((standbys + 1) / 2)) ($names)'" >/dev/null
    pg_sql "$1" "SELECT pg_reload_conf()" >/dev/null
    wait_until "PostgreSQL's standbys" \
      "[[ \$(pg_sql $1 \"SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'\") == $standbys ]]"
  fi
  pg_sql "$1" "CREATE DATABASE main" >/dev/null
}

# SYSTEM STATEMENT [USER]
pg_sql() { psql -XqAt "host=127.0.0.1 port=${pg_ports[$1]} user=${3:-bench} dbname=postgres" -c "$2"; }

postgresql_version() { pg_sql "$1" "SHOW server_version"; }

postgresql_describe() {
  local standbys=${pg_standbys[$1]}
  if [[ $1 == *-2of3-hexad ]]; then
    echo "promise: a commit is on the disks of 2 of 3 nodes, one in each zone"
  elif [[ $1 == *-hexad ]]; then
    hexad_describe
  elif [[ $1 == *-floor ]]; then
    floor_describe
  elif ((standbys == 0)); then
    echo "promise: a commit is on one disk"
  else
    echo "promise: a commit is on the disks of $(((standbys + 1) / 2 + 1)) of $((standbys + 1)) servers, the primary's among them; no failover is set up"
    echo "zones: the primary in a; standbys in$(sed 's/./ &/g' <<<"${pg_zones[$1]}")"
  fi
  pg_sql "$1" "SELECT 'settings: ' || string_agg(name || '=' || current_setting(name), ', ' ORDER BY name) FROM pg_settings
    WHERE name IN ('fsync', 'wal_sync_method', 'synchronous_commit', 'synchronous_standby_names', 'commit_delay',
                   'full_page_writes', 'data_checksums', 'shared_buffers', 'max_wal_size') AND setting <> ''"
}

postgresql_delay() { if [[ $1 == *-hexad ]]; then hexad_delay "$@"; else delays_set "$@"; fi; }

# The primary syncs its log before it sends it, and a standby before it answers.
postgresql_waits() {
  case $1 in
    *-hexad) hexad_waits ;;
    *-alone) echo 1 0 ;;
    *) echo 2 1 ;;
  esac
}

postgresql_sysbench() {
  echo --db-driver=pgsql --pgsql-host=127.0.0.1 --pgsql-port="${pg_ports[$1]}" --pgsql-user=bench --pgsql-db=main
}

postgresql_address() { echo "127.0.0.1 ${pg_ports[$1]}"; }

# Nothing of the last round is left to do when another system's begins.
postgresql_settle() {
  local log
  if [[ $1 == *-hexad ]]; then hexad_settle; fi
  if [[ $1 == *-floor ]]; then
    log=$(pg_sql "$1" 'SELECT pg_walfile_name(pg_current_wal_lsn())') || fail "$1 does not answer: $(tail -n 3 "$work/$1.floor.log")"
    [[ $log == "$pg_floor_log" ]] || fail "the log of $1 has outgrown the file that the floor covers
  next: fewer --rounds, --seconds or --loads"
  fi
  wait_until "PostgreSQL's standbys to catch up" \
    "[[ \$(pg_sql $1 'SELECT count(*) FROM pg_stat_replication WHERE replay_lsn >= pg_current_wal_lsn()') == ${pg_standbys[$1]} ]]"
}

postgresql_stop() {
  local folder
  if [[ $1 == *-hexad ]]; then return 0; fi # it ends with its cluster
  for folder in "$work/$1"/{s?,primary}; do
    if [[ -f $folder/postmaster.pid ]]; then
      as_server "$pg_user" "$pg_bin/pg_ctl" -D "$folder" -s -m immediate stop || true
    fi
  done
  if [[ $1 == *-floor ]]; then floor_stop "$1"; fi
}
