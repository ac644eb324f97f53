# shellcheck shell=bash disable=SC2154 # run and options.sh set the variables
# The loads real-size and real-size-text: PostgreSQL with data far larger than its memory. Sourced by run.
#
# The kernel could cache all of the data, and would then hide the storage. So before each step, it drops its cache
# of the server's files. It may keep Hexad's cache file, which is compressed, and the nodes' files.

real_size_sql() { psql -XqAt -v ON_ERROR_STOP=1 "host=127.0.0.1 port=${pg_ports[$1]} user=bench dbname=main" -c "$2"; }

# SYSTEM: the server does it, because only it sees a volume's files.
real_size_drop_kernel_cache() {
  real_size_sql "$1" CHECKPOINT
  real_size_sql "$1" "COPY (SELECT WHERE false) TO PROGRAM
    'find base -type f -size +1M -exec dd if={} iflag=nocache count=0 status=none \\;'"
}

# SYSTEM
real_size_restart() {
  real_size_drop_kernel_cache "$1"
  if [[ $1 == *-hexad ]]; then
    hexad_engine postgres "${pg_volumes[$1]}" --stop
    hexad_engine postgres "${pg_volumes[$1]}"
  else
    as_server "$pg_user" "$pg_bin/pg_ctl" -D "$work/$1/primary" -s -m fast stop
    pg_launch "$1" primary "${pg_ports[$1]}"
  fi
  on "$1" settle
}

# SYSTEM: prints the pages that its mount has read from the nodes, and the bytes of log that it has sealed.
real_size_counters() {
  local address
  if [[ $1 != *-hexad ]]; then return; fi
  address=$(hexad_do status --json |
    awk -F '"' -v volume="${pg_volumes[$1]}" '$2 == "name" { name = $4 } $2 == "writer_metrics" && name == volume { print $4 }')
  echo "$(hexad_counter compute_cache_misses_total "$address") $(hexad_counter compute_boxcar_bytes_sum "$address")"
}

# SYSTEM: prints the clock ticks so far of the machine, of this shell's clients, and of the primary with its mount; then the
# sectors that the disk has written.
real_size_usage() {
  local server pids disk sectors=0
  server=$(real_size_sql "$1" "SELECT split_part(pg_read_file('postmaster.pid'), E'\n', 1)")
  mapfile -t pids < <(
    echo "$server"
    pgrep -P "$server"
    if [[ $1 == *-hexad ]]; then pgrep -f -- "hexad-mount .*$work/.* --volume ${pg_volumes[$1]} "; fi
  )
  disk=/sys/dev/block/$(stat -c '%Hd:%Ld' "$work")/stat
  if [[ -e $disk ]]; then sectors=$(awk '{ print $7 }' "$disk"); fi # Btrfs and ZFS have no single device
  echo "$(awk '$1 == "cpu" { print $2 + $3 + $4 + $7 + $8 }' /proc/stat) $(ticks 16 $$)" \
    "$(($(ticks 14 "${pids[@]}") + $(ticks 16 "${pids[@]}"))) $sectors"
}

# SYSTEM: finishes the work that a cell has left behind.
real_size_settle() {
  real_size_sql "$1" CHECKPOINT
  on "$1" settle
  sync -f "$work"
}

# CELL-FUNCTION SYSTEM ROW ARGUMENT...: also notes what the cell and its leftovers have cost.
real_size_write() {
  local before cell
  before=$(real_size_usage "$2")
  "$@" >"$work/cell"
  cell=$(<"$work/cell")
  real_size_settle "$2"
  echo "$cell $before $(real_size_usage "$2")" >>"$work/real-size-usage"
  echo "$cell"
}

# SYSTEM ROW COMMAND...: a cell in rows (or `items`) per second, with the total time as both percentiles.
real_size_time() {
  local began=${EPOCHREALTIME/[.,]/} ms
  "${@:3}" >/dev/null
  ms=$(((${EPOCHREALTIME/[.,]/} - began) / 1000 + 1))
  echo "$2 1 $1 $((${items:-scale * 100000} * 1000 / ms)) $ms $ms 0"
}

# SYSTEM ROW CLIENTS BUILTIN SECONDS: a cell of one of pgbench's scripts.
real_size_pgbench() {
  local before costs figures
  before=$(real_size_counters "$1")
  costs=$(costs_now "$1")
  figures=$(seconds=$5 pgbench_cell "$1" pgbench-prepared "$3" "--builtin=$4")
  costs_note "$1" "$3" "$costs"
  echo "$2 $3 $1 $figures"
  if [[ -z $before ]]; then return; fi
  awk '{ n = $4 * $5; printf "  %-22s %7s %-22s %12.3f %10.0f\n", $1, $2, $3, ($8 - $6) / n, ($9 - $7) / n }' \
    <<<"$2 $3 $1 $5 ${figures%% *} $before $(real_size_counters "$1")" >>"$work/real-size"
}

# SYSTEM PROGRAM ARGUMENT...: one of PostgreSQL's clients.
real_size_client() { "$pg_bin/$2" -h 127.0.0.1 -p "${pg_ports[$1]}" -U bench "${@:3}"; }

# SYSTEM: 200 tables for each unit of the scale, each with a key and a row.
real_size_create_tables() {
  seq $((scale * 200)) | sed 's/.*/CREATE TABLE t& (id int PRIMARY KEY); INSERT INTO t& VALUES (1);/; 1~100s/^/BEGIN;/; 0~100s/$/COMMIT;/' |
    real_size_client "$1" psql -Xq -v ON_ERROR_STOP=1 other
}

# SYSTEM LOAD: real-size-text fills each row with hex digits, which LZ4 cannot compress.
real_size_load() {
  if [[ $2 == real-size ]]; then
    pgbench_init "$1" -s "$scale"
    return
  fi
  pgbench_init "$1" -I dt
  real_size_sql "$1" "INSERT INTO pgbench_branches SELECT i, 0 FROM generate_series(1, $scale) i;
    INSERT INTO pgbench_tellers SELECT i, (i - 1) / 10 + 1, 0 FROM generate_series(1, $scale * 10) i;
    INSERT INTO pgbench_accounts SELECT i, (i - 1) / 100000 + 1, 0, left(encode(sha384(int4send(i)), 'hex'), 84)
      FROM (SELECT generate_series(1, $scale * 100000) AS i) AS ids"
  pgbench_init "$1" -I vp
}

# SYSTEM ROW: scans with parallel query and without, which is the same unless the server is on a volume.
real_size_reports() {
  local mode query scans
  local -A queries=([count]="count(*) FROM pgbench_accounts WHERE bid > 0" [sum]="sum(abalance) FROM pgbench_accounts"
    [filter]="aid, bid FROM pgbench_accounts WHERE abalance = -1")
  if [[ $1 == *-hexad ]]; then hexad_engine postgres "${pg_volumes[$1]}" --parallel-query; fi
  real_size_sql "$1" "UPDATE pgbench_accounts SET abalance = -1 WHERE aid % 1000 = 0"
  real_size_sql "$1" "VACUUM (ANALYZE, INDEX_CLEANUP on) pgbench_accounts"
  for query in count sum filter; do
    for mode in auto off; do
      real_size_restart "$1"
      real_size_write real_size_time "$1" "$2/$query-$mode" real_size_sql "$1" "SET hexad.parallel_query = $mode; SELECT ${queries[$query]}"
    done
  done
  for mode in auto off; do
    touch "$work/scans"
    while [[ -e $work/scans ]]; do real_size_sql "$1" "SET hexad.parallel_query = $mode; SELECT ${queries[filter]}"; done >/dev/null &
    scans=$!
    real_size_pgbench "$1" "$2/commit-$mode" 4 simple-update "$seconds"
    rm "$work/scans"
    wait "$scans"
  done
  real_size_sql "$1" "ALTER TABLE pgbench_accounts SET (autovacuum_enabled = off);
    UPDATE pgbench_accounts SET abalance = 1 WHERE aid % 150 = 0" # two pages in five
  # Otherwise the first mode would pay for pruning those pages, and for writing them.
  real_size_sql "$1" "SET hexad.parallel_query = off; SELECT ${queries[sum]}; CHECKPOINT" >/dev/null
  for mode in auto off; do
    real_size_drop_kernel_cache "$1"
    real_size_time "$1" "$2/changed-$mode" real_size_sql "$1" "SET hexad.parallel_query = $mode; SELECT ${queries[sum]}"
  done
  if [[ $1 == *-hexad ]]; then hexad_engine postgres "${pg_volumes[$1]}" --no-parallel-query; fi
}

# SYSTEM LOAD STEP: prints the step's cells.
real_size_step() {
  local row=${2/real-size/real} count scan="SELECT sum(abalance) FROM pgbench_accounts"
  case $3 in
    load) real_size_write real_size_time "$1" "$row/load" real_size_load "$1" "$2" ;;
    scan)
      real_size_restart "$1"
      real_size_time "$1" "$row/scan-cold" real_size_sql "$1" "$scan"
      real_size_drop_kernel_cache "$1"
      real_size_time "$1" "$row/scan-warm" real_size_sql "$1" "$scan" ;;
    restart)
      real_size_restart "$1"
      real_size_pgbench "$1" "$row/read-0-${seconds}s" 16 select-only "$seconds"
      real_size_pgbench "$1" "$row/read-$seconds-$((3 * seconds))s" 16 select-only $((2 * seconds))
      real_size_pgbench "$1" "$row/read-$((3 * seconds))-$((4 * seconds))s" 16 select-only "$seconds" ;;
    read)
      real_size_sql "$1" "CREATE EXTENSION IF NOT EXISTS pg_prewarm;
        SELECT pg_prewarm('pgbench_accounts', 'read'), pg_prewarm('pgbench_accounts_pkey', 'read')" >/dev/null
      for count in 1 16; do
        real_size_drop_kernel_cache "$1"
        real_size_pgbench "$1" "$row/read-warm" "$count" select-only "$seconds"
      done ;;
    index)
      real_size_drop_kernel_cache "$1"
      real_size_write real_size_time "$1" "$row/create-index" real_size_sql "$1" "CREATE INDEX by_branch ON pgbench_accounts (bid)"
      real_size_sql "$1" "DROP INDEX by_branch" ;;
    tpc-b)
      real_size_drop_kernel_cache "$1"
      for count in 16 64; do
        real_size_write real_size_pgbench "$1" "$row/tpc-b" "$count" tpcb-like $((4 * seconds))
      done
      real_size_write real_size_pgbench "$1" "$row/read-after-tpc-b" 16 select-only "$seconds" ;;
    vacuum)
      real_size_sql "$1" "ALTER TABLE pgbench_accounts SET (autovacuum_enabled = off);
        UPDATE pgbench_accounts SET abalance = 1 WHERE aid % 50 = 0"
      real_size_settle "$1"
      real_size_write real_size_time "$1" "$row/vacuum" real_size_sql "$1" "VACUUM pgbench_accounts" ;;
    copy-database)
      real_size_write real_size_time "$1" "$row/copy-database" pg_sql "$1" "CREATE DATABASE other TEMPLATE main" ;;
    restore)
      if [[ ! -e $work/$2.dump ]]; then real_size_client "$1" pg_dump -Fd -Z0 -f "$work/$2.dump" main; fi
      pg_sql "$1" "CREATE DATABASE other"
      real_size_write real_size_time "$1" "$row/restore" real_size_client "$1" pg_restore -j 4 -d other "$work/$2.dump" ;;
    tables)
      pg_sql "$1" "CREATE DATABASE other"
      items=$((scale * 200)) real_size_write real_size_time "$1" "$row/create-tables" real_size_create_tables "$1" ;;
    reports) real_size_reports "$1" "$row" ;;
    drop) pgbench_init "$1" -I d ;;
  esac
  PGOPTIONS=--client_min_messages=warning pg_sql "$1" "DROP DATABASE IF EXISTS other"
  real_size_settle "$1"
}

# LOAD SYSTEM...: the systems take turns at each step.
real_size_measure() {
  local load=$1 round step system
  shift
  for ((round = 1; round <= rounds; ++round)); do
    for step in load $steps drop; do
      echo "$load, round $round of $rounds: $step" >&2
      for system in "$@"; do real_size_step "$system" "$load" "$step"; done
    done
    set -- "${@:2}" "$1"
  done
}

real_size_report() {
  if [[ ! -e $work/real-size-usage ]]; then return; fi
  printf "\nCPU seconds and disk writes of each cell, until its checkpoint has ended. The host is the primary and its mount:\n"
  sort -s -k 1,1 -k 2,2n "$work/real-size-usage" | awk -v tick="$(getconf CLK_TCK)" -f "$here/usage.awk"
  if [[ ! -e $work/real-size ]]; then return; fi
  printf '\nPer transaction on a volume, in each round:\n  %-22s %7s %-22s %12s %10s\n' load clients system "node pages" "log bytes"
  cat "$work/real-size"
}
