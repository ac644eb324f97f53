# The loads and their clients: sysbench for Hexad, PostgreSQL and MariaDB, pgbench for the two that speak PostgreSQL's
# protocol, and hexad-bench-peers (programs/) for etcd, dqlite and DynamoDB. Sourced by run.
hexad_page_size=4096
mount_page_size=8192

rotated() {
  shift_first=$1
  shift
  echo "$@" "$shift_first"
}

has_own_client() { [[ $1 == etcd || $1 == dqlite || $1 == dyna* ]]; }

systems_of() {
  local system
  for system in $systems; do
    if [[ $1 == get && $system != dyna* ]]; then continue; fi
    if has_own_client "$system" && [[ $1 != upsert && $1 != get ]]; then continue; fi
    if [[ $1 == real-size* && ($system != postgresql* || $system == *-floor) ]]; then continue; fi
    if [[ $1 != pgbench-* || $system != mariadb* ]]; then echo "$system"; fi
  done
}

clients_of() { if [[ $1 == pgbench-init ]]; then echo 1; else echo "$clients"; fi; }

script_of() {
  case $1 in
    upsert | pgbench-*) echo "$here/upsert.lua" ;;
    *) echo "$1" ;;
  esac
}

check_loads() {
  local load
  for load in $loads; do
    case $load in
      upsert | get | pgbench-simple | pgbench-extended | pgbench-prepared | pgbench-init | real-size | real-size-text) ;;
      *) [[ $load != pgbench-* ]] && sysbench "$load" help >/dev/null 2>&1 || refuse "unknown load $load" "bench/peers/run --help" ;;
    esac
  done
}

# SYSTEM LOAD COMMAND OPTION...
sysbench_on() {
  local system=$1 load=$2 command=$3 said
  shift 3
  said=$(sysbench "$(script_of "$load")" $(on "$system" sysbench) --table-size=$rows ${is_large:+--rand-type=uniform} "$@" "$command" 2>&1) ||
    fail "sysbench $load $command on $system: $said"
  printf '%s\n' "$said"
}

load_prepare() {
  if has_own_client "$1"; then
    on "$1" prepare
  elif [[ -n $is_large ]]; then
    items=$rows real_size_time "$1" "$2/load" sysbench_on "$1" "$2" prepare >>"$cells"
  else
    sysbench_on "$1" "$2" prepare >/dev/null
  fi
  on "$1" settle
}
load_clean() { if has_own_client "$1"; then on "$1" clean; else sysbench_on "$1" "$2" cleanup >/dev/null; fi; }

# SYSTEM LOAD: a second with the most clients, not counted.
load_warm_up() {
  seconds=1 scale=1 load_cell "$1" "$2" "$(printf '%s\n' $clients | sort -n | tail -n 1)" >/dev/null
  on "$1" settle
}

# SYSTEM LOAD CLIENTS: prints tps p50 p99 errors/s. A transaction that failed is in none of the first three.
load_cell() {
  if has_own_client "$1"; then
    own_client_cell "$@"
  elif [[ $2 == pgbench-init ]]; then
    pgbench_init_cell "$1"
  elif [[ $2 == pgbench-* ]]; then
    pgbench_cell "$@"
  else
    sysbench_cell "$@"
  fi || fail "$2 with $3 clients on $1 gave no result"
}

own_client_cell() { "$programs/hexad-bench-peers" "$2" "$1" "$(on "$1" address)" "$rows" "$3" "$seconds" ${rate:+"$rate"} | sed 's/$/ 0/'; }

# SYSTEM LOAD CLIENTS: one cell, as load clients system tps p50 p99 errors/s.
load_measure() {
  local system=$1 load=$2 count=$3 figures before counters=
  if [[ -n $bytes && $system == *hexad ]]; then counters=$(hexad_log_counters "$system"); fi
  before=$(costs_now "$system")
  figures=$(load_cell "$@")
  costs_note "$system" "$count" "$before"
  if [[ -n $counters ]]; then note_log_bytes "$@" "$figures" $counters; fi
  echo "$load $count $system $figures"
  on "$system" settle
}

# sysbench gives one percentile; its histogram has them all (buckets of 1.6 %).
sysbench_cell() {
  sysbench_on "$1" "$2" run --threads="$3" --time="$seconds" ${rate:+"--rate=$rate"} --histogram=on --rand-seed=0 | awk '
    $2 ~ /^\|/ && $NF ~ /^[0-9]+$/ { ++buckets; limit[buckets] = $1; count[buckets] = $NF; all += $NF }
    $1 == "transactions:" { gsub(/\(/, ""); tps = $3 }
    /ignored errors:/ { gsub(/\(/, ""); errors = $4 }
    function percentile(share,   i, seen) {
      for (i = 1; i <= buckets; ++i) { seen += count[i]; if (seen >= share * all) return limit[i] }
    }
    END { if (!all) exit 1; print tps, percentile(0.5), percentile(0.99), errors + 0 }'
}

# SYSTEM LOAD CLIENTS [SCRIPT-OPTION]
pgbench_cell() {
  local system=$1 mode=${2#pgbench-} count=$3 address said
  address=($(on "$system" address))
  rm -f "$work"/pgbench_log.*
  said=$(cd "$work" && PGSSLMODE=disable pgbench -n -M "$mode" -c "$count" -j 1 -T "$seconds" ${rate:+"--rate=$rate"} -l "${4:---file=$here/upsert.pgbench}" \
    -h "${address[0]}" -p "${address[1]}" -U bench main 2>&1) || fail "pgbench on $system: $said"
  printf '%s ' "$(sed -n 's/^tps = \([0-9.]*\).*/\1/p' <<<"$said")"  # one line with what follows
  cut -d ' ' -f 3 "$work"/pgbench_log.* | sort -n | awk -v seconds="$seconds" '
    /^[0-9]+$/ { us[++done] = $1 } # the others say how they failed
    END { if (!done) exit 1; print us[int((done + 1) / 2)] / 1000, us[int(done * 0.99 + 0.5)] / 1000, (NR - done) / seconds }'
}

# SYSTEM OPTION...
pgbench_init() {
  local address output
  address=($(on "$1" address))
  output=$(PGSSLMODE=disable pgbench -i -q "${@:2}" -h "${address[0]}" -p "${address[1]}" -U bench main 2>&1) ||
    fail "pgbench -i on $1: $output"
}

# SYSTEM: rows per second, with the total time as both percentiles. The cleanup is not timed.
pgbench_init_cell() {
  local began=${EPOCHREALTIME/[.,]/} ms
  pgbench_init "$1" -s "$scale"
  ms=$(((${EPOCHREALTIME/[.,]/} - began) / 1000))
  pgbench_init "$1" -I d
  if [[ $1 == postgresql* ]]; then pg_sql "$1" CHECKPOINT >/dev/null || return; fi
  on "$1" settle
  sync -f "$work"
  echo "$((scale * 100000 * 1000 / ms)) $ms $ms 0"
}

# SYSTEM LOAD CLIENTS FIGURES COUNTER...: a line for bytes.awk, from the counters before the cell.
note_log_bytes() {
  local before=("${@:5}") after transactions page=$hexad_page_size
  after=($(hexad_log_counters "$1"))
  transactions=$((after[0] - before[0]))
  if [[ $1 != hexad ]]; then
    transactions=$(awk -v seconds="$seconds" '{ print $1 * seconds; exit }' <<<"$4")
    page=$mount_page_size
  fi
  echo "$1 $2 $3 $transactions $((after[1] - before[1])) $((after[2] - before[2])) $page" >>"$work/bytes"
}
