# The options of run: their defaults, the help, and the refusals. Sourced by run.
known_systems="hexad postgresql postgresql-4of6 postgresql-alone postgresql-hexad postgresql-2of3-hexad postgresql-floor mariadb mariadb-hexad mariadb-floor etcd dqlite dynamodb-hexad dynalite dynalite-hexad"
systems="hexad postgresql mariadb"
loads="upsert pgbench-prepared oltp_insert oltp_update_non_index oltp_write_only oltp_point_select"
clients="1 16 64"
seconds=2
rounds=2
scale=50
known_steps="scan restart read index tpc-b vacuum copy-database restore tables reports"
steps="scan read index tpc-b"
install=
keep=
rate=
bytes=
rows=10000
is_large=
postgres_dir=

usage() {
  cat <<TEXT
bench/peers/run [OPTIONS]: Hexad and other replicated databases side by side; about five minutes
  --loads "LOAD ..."      of: upsert pgbench-simple pgbench-extended pgbench-prepared oltp_insert
                          oltp_update_non_index oltp_update_index oltp_write_only oltp_read_write
                          oltp_point_select, or another of sysbench's ($loads);
                          pgbench-init times pgbench -i with one client, and counts rows as transactions;
                          real-size and real-size-text run PostgreSQL with 1.5 GB and shared_buffers=256MB, on volumes
                          and with standbys, for about fifteen minutes a round. Their defaults are --scale 100 and
                          --seconds 10; TPC-B runs four times as long
  --steps "STEP ..."      of real-size, after its load ($steps); also restart vacuum copy-database restore tables,
                          and reports, which times scans with parallel query (auto) and without (off)
  --scale N               of pgbench-init and real-size, in 100,000 rows ($scale)
  --postgres DIR          PostgreSQL's programs (Debian's newest)
  --rows N                of sysbench's table ($rows). It also times the table's load, makes the accesses uniform, and
                          gives MariaDB a buffer pool of 64 MB, which 300,000 rows exceed
  --clients "N ..."       connections at once ($clients)
  --rate N                an open loop: N transactions a second arrive at random, and wait for a free connection.
                          Latencies count from the arrival. Not for dqlite, DynamoDB, pgbench-init and real-size
  --systems "SYSTEM ..."  ($systems), also postgresql-4of6 (five standbys, three of which must have a commit),
                          etcd and dqlite (five members; they run upsert only),
                          dynamodb-hexad, dynalite (unsynced) and dynalite-hexad (syncing, on a mount), which run upsert and get,
                          postgresql-alone; postgresql-hexad, postgresql-2of3-hexad and mariadb-hexad (on volumes of Hexad),
                          postgresql-floor and mariadb-floor (the limits of those two: FUSE and six nodes without any logic)
  --distance TIME         added to every link between zones, each way: 0.5ms, 500us; at most 100ms
  --disk TIME             added to every fsync: 1ms. With either option every system runs through a relay,
                          and the run measures what each waits for; 0ms shows what the delaying itself costs
  --seconds N             of each cell ($seconds)
  --rounds N              of all systems; a cell's figures are the medians ($rounds)
  --long                  10 seconds, 5 rounds
  --bytes                 log bytes for each transaction of hexad, postgresql-hexad and mariadb-hexad
  --programs FOLDER       Hexad's programs (build/bin)
  --install               installs the Debian packages that are missing (root or sudo)
  --keep FILE             every single cell: load clients system tps p50 p99 errors/s
TEXT
}

# WHAT NEXT
refuse() {
  printf 'peers: %s\n  next: %s\n' "$1" "$2" >&2
  exit 2
}

# OPTION VALUE
check_count() {
  [[ $2 =~ ^[1-9][0-9]{0,5}$ ]] || refuse "$1 $2 is not a whole number from 1 to 999999" "$1 16"
}

# OPTION WORD...
check_list() {
  local option=$1 twice
  shift
  (($#)) || refuse "$option is empty" "bench/peers/run --help"
  twice=$(printf '%s\n' "$@" | sort | uniq -d | head -n 1)
  [[ -z $twice ]] || refuse "$option names $twice twice" "name it once"
}

# OPTION TIME: prints microseconds. The limit keeps a round trip well below the peers' election timeouts.
microseconds() {
  local fraction us=
  if [[ $2 =~ ^([0-9]{1,6})(\.([0-9]{1,3}))?ms$ ]]; then
    fraction=${BASH_REMATCH[3]}000
    us=$((10#${BASH_REMATCH[1]} * 1000 + 10#${fraction:0:3}))
  elif [[ $2 =~ ^([0-9]{1,9})us$ ]]; then
    us=$((10#${BASH_REMATCH[1]}))
  fi
  [[ -n $us && $us -le 100000 ]] || refuse "$1 $2 is not a time from 0ms to 100ms, in whole microseconds" "$1 0.5ms, or $1 500us"
  echo "$us"
}

# OPTION VALUE
take_value() {
  case $1 in
    --loads) loads=$2 ;;
    --clients) clients=$2 ;;
    --systems) systems=$2 ;;
    --steps) steps=$2 ;;
    --seconds) check_count "$@"; seconds=$2 ;;
    --rounds) check_count "$@"; rounds=$2 ;;
    --rate) check_count "$@"; rate=$2 ;;
    --scale) check_count "$@"; scale=$2 ;;
    --rows) check_count "$@"; rows=$2 is_large=1 my_settings+=(--innodb-buffer-pool-size=64M) ;;
    --postgres)
      [[ -x $2/postgres ]] || refuse "--postgres $2 has no program postgres" "--postgres /usr/lib/postgresql/17/bin"
      postgres_dir=$(realpath -- "$2") pg_bin=$postgres_dir ;;
    --distance) distance_us=$(microseconds "$@"); delayed=1 ;;
    --disk) disk_us=$(microseconds "$@"); delayed=1 ;;
    --programs)
      [[ -d $2 ]] || refuse "--programs $2 is not a folder" "--programs build/bin"
      programs=$(realpath -- "$2") ;;
    --keep)
      [[ -f $2 && -w $2 || ! -e $2 && -d $(dirname -- "$2") && -w $(dirname -- "$2") ]] ||
        refuse "--keep $2 cannot be written" "name a file in a folder that exists"
      keep=$(realpath -- "$2") ;;
  esac
}

read_options() {
  local word
  if [[ " $*" =~ \ --loads\ ([a-z][a-z_-]*\ +)*real-size ]]; then
    systems="postgresql-4of6 postgresql-hexad postgresql postgresql-2of3-hexad postgresql-alone" scale=100 seconds=10
    pg_settings=("${pg_settings[@]/shared_buffers=*/shared_buffers=256MB}")
  fi
  while (($#)); do
    case $1 in
      --loads | --clients | --rate | --systems | --steps | --seconds | --rounds | --scale | --rows | --distance | --disk | --postgres | --programs | --keep)
        [[ $# -gt 1 && -n $2 && $2 != --* ]] || refuse "$1 needs a value" "bench/peers/run --help"
        take_value "$1" "$2"
        shift ;;
      --long) seconds=10 rounds=5 ;;
      --bytes) bytes=1 ;;
      --install) install=1 ;;
      --help) usage; exit 0 ;;
      *) refuse "unknown option $1" "bench/peers/run --help" ;;
    esac
    shift
  done
  check_list --systems $systems
  check_list --loads $loads
  check_list --clients $clients
  check_list --steps $steps
  for word in $steps; do
    [[ " $known_steps " == *" $word "* ]] || refuse "unknown step $word" "choose of: $known_steps"
  done
  for word in $clients; do check_count --clients "$word"; done
  for word in $systems; do
    [[ " $known_systems " == *" $word "* ]] || refuse "unknown system $word" "choose of: $known_systems"
    [[ -n $(for load in $loads; do systems_of "$load" | grep -xF "$word"; done) ]] ||
      refuse "$word runs none of the loads $loads" "--loads upsert"
  done
  [[ -z $delayed || "$systems " != *"-floor "* ]] || refuse "the floor has no relay for --distance and --disk" "leave out the floor, or the delays"
  [[ -z $delayed || $systems != *dyna* ]] || refuse "the servers of DynamoDB take no --distance or --disk" "leave out the delays"
  [[ -z $rate || ! "$systems $loads" =~ dqlite|dyna|pgbench-init|real-size ]] ||
    refuse "--rate does not support ${BASH_REMATCH[0]}" "leave out one of them"
  [[ -z $bytes || $loads != *pgbench-init* ]] || refuse "--bytes does not support pgbench-init" "leave out one of them"
  [[ -z $bytes || $loads != *real-size* ]] || refuse "real-size always counts log bytes" "leave out --bytes"
  [[ -z $bytes || " $systems " == *"hexad "* ]] || refuse "--bytes counts the log of the system hexad, and of servers on it" "add hexad to --systems"
}
