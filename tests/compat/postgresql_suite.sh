#!/bin/bash
# PostgreSQL's own regression suite, from Debian's source package, on `hexad postgres`; then, on the same data, a look at
# every table and index, after a backtrack and in a clone as well. Some four minutes, by hand. Needs root, build/bin and the
# packages postgresql and libpq-dev. What failed is in the folder that it names.
#
# With --replica, the suite runs while a replica's base keeps moving, and the replica is then compared with the primary.
# With --parallel-query, the nodes do every sequential scan that they can, and only plans may differ.
set -euo pipefail
if [[ $* != '' && $* != --replica && $* != --parallel-query ]]; then
  echo "usage: $0 [--replica | --parallel-query]" >&2
  exit 2
fi
here=$(cd "$(dirname "$0")" && pwd)
hexad=$here/../../build/bin/hexad
major=$(printf '%s\n' /usr/lib/postgresql/*/bin/postgres | cut -d/ -f5 | sort -V | tail -n 1) # as `hexad postgres` chooses
version=$(dpkg-query --show --showformat '${source:Version}' "postgresql-$major")
programs=/usr/lib/postgresql/$major
source=$("$here/fetch_source.sh" "postgresql-$major" "$version")/src
work=$(mktemp -d /tmp/hexad-suite.XXXXXX)
chmod 755 "$work"
trap '"$hexad" --dir "$work/cluster" down --wipe >/dev/null 2>&1 || true' EXIT
trap 'exit 130' INT TERM

# The tests' own functions in C, with the headers that this server was built with.
cp -r "$source/test/regress" "$work/regress"
cd "$work/regress"
(cd "$work" && apt-get -qq -o APT::Sandbox::User=root download "postgresql-server-dev-$major" &&
  dpkg -x postgresql-server-dev-"$major"_*.deb headers)
gcc -O1 -fPIC -shared -I "$source/include" -I "$work/headers/usr/include/postgresql/$major/server" -I "$source/interfaces/libpq" \
  -o regress.so regress.c
cp "$programs"/lib/{refint,autoinc}.so .
mkdir out
chown -R postgres "$work/regress"

"$hexad" --dir "$work/cluster" up >/dev/null
port_of() { "$hexad" --dir "$work/cluster" postgres --json "$@" | sed -n 's/.*"url": *"[^"]*:\([0-9]*\).*/\1/p'; }
sql() { psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -U postgres -p "$@"; }
failed=0
run_suite() {
  runuser -u postgres -- "$programs/lib/pgxs/src/test/regress/pg_regress" --inputdir=. --outputdir=out \
    --bindir="$programs/bin" --dlpath="$PWD" --host=127.0.0.1 --port="$port" --user=postgres --max-concurrent-tests=20 \
    --schedule=parallel_schedule || failed=$?
}

# Every page of every table and index, and all that they hold.
check() { # PORT FILE [OPTION]
  "$programs/bin/pg_amcheck" -h 127.0.0.1 -p "$1" -U postgres --all --heapallindexed "${@:3}" \
    >"$work/check.out" 2>&1 || { tail -n 20 "$work/check.out"; failed=1; }
  # Without the words that each dump draws anew, and what PostgreSQL empties after every crash.
  "$programs/bin/pg_dumpall" -h 127.0.0.1 -p "$1" -U postgres --no-unlogged-table-data |
    grep -Ev '^\\(un)?restrict |setval.*unlogged' >"$2"
}
check_primary() { check "$1" "$2" --install-missing --parent-check; }
same() {
  if diff "$work/before.sql" "$2" >"$2.diff"; then return; fi
  echo "$1 holds something else: $2.diff"
  failed=1
}

test_backtrack_and_clone() {
  local before_drop twin_port
  port=$(port_of postgres)
  run_suite
  check_primary "$port" "$work/before.sql"
  "$hexad" --dir "$work/cluster" clone postgres twin
  before_drop=$(date -u +%FT%T.%6NZ)
  psql -q -h 127.0.0.1 -p "$port" -U postgres -c "drop database regression"
  "$hexad" --dir "$work/cluster" backtrack postgres --to "$before_drop"
  check_primary "$port" "$work/again.sql"
  same "the server that went back" "$work/again.sql"
  twin_port=$(port_of twin)
  # The suite leaves a foreign server, which the clone has detached.
  sql "$twin_port" -c "select pg_read_file('reattach.sql')" | sql "$twin_port"
  check_primary "$twin_port" "$work/twin.sql"
  same "the clone" "$work/twin.sql"
  passed="the suite passed on a volume, and its data is whole, in a clone too"
}

replica() { # FIELD
  "$hexad" --dir "$work/cluster" status --json |
    python3 -c 'import json, sys; print(*(one[sys.argv[1]] for volume in json.load(sys.stdin)["volumes"] for one in volume["replicas"]))' "$1"
}
moves() { python3 -c 'import json, sys; print(json.load(sys.stdin)["base_moves"])' <"$work/cluster/servers/postgres/replica-1.report"; }
# A move follows each checkpoint of the primary. The standby's checkpoint writes its buffers to the overlay.
checkpoint() { sql "$port" -c checkpoint && sql "$replica_port" -c checkpoint; }
keep_checkpointing() { # PORT PAUSE
  while [[ ! -e $work/done ]] && sql "$1" -c checkpoint; do sleep "$2"; done
}
# The last of these moves began after this call, so the replica has replayed everything before it.
await_moves() {
  local wanted=$(($(moves) + 3)) deadline=$((SECONDS + 600))
  while (($(moves) < wanted)); do
    ((SECONDS < deadline)) || { echo "the base has stopped moving; see $work/cluster/logs" >&2; exit 1; }
    checkpoint
    sleep 1
  done
}

# The replica's feedback keeps test_setup's VACUUM from marking pages all-visible, which changes later plans.
vacuum_after_setup() {
  tee sql/vacuum_again.sql >expected/vacuum_again.out <<'EOF'
SELECT txid_current() AS loaded \gset
SET hexad.loaded = :loaded;
DO $$ BEGIN
  WHILE EXISTS (SELECT FROM pg_replication_slots WHERE xmin::text::bigint <= current_setting('hexad.loaded')::bigint) LOOP
    COMMIT;
    PERFORM pg_sleep(0.1);
  END LOOP;
END $$;
VACUUM onek, onek2, tenk1, tenk2;
EOF
  sed -i '/^test: test_setup$/a test: vacuum_again' parallel_schedule
}

test_replica() {
  vacuum_after_setup
  # With few buffers, replay reads most pages from the overlay.
  port=$(port_of postgres --replicas 1 -- -c shared_buffers=8MB)
  replica_port=$(replica address | sed 's/.*://')
  local pid checkpointers moved took
  pid=$(replica pid)
  keep_checkpointing "$port" 0.1 &
  checkpointers=($!)
  keep_checkpointing "$replica_port" 1 &
  checkpointers+=($!)
  SECONDS=0
  run_suite
  moved=$(moves) took=$SECONDS
  echo "the base moved $moved times in $took s"
  touch "$work/done"
  wait "${checkpointers[@]}"
  # The WAL runs ahead of a sequence, until setval.
  sql "$port" -d regression -c 'select setval(seqrelid, nextval(seqrelid)) from pg_sequence' >/dev/null
  check_primary "$port" "$work/before.sql"
  await_moves
  check "$replica_port" "$work/replica.sql"
  same "the replica" "$work/replica.sql"
  if ((moved < took)) || [[ $(replica pid) != "$pid" ]]; then
    echo "the replica has restarted, or its base has moved less than once a second; see $work/cluster/logs"
    failed=1
  fi
  passed="the suite passed, and the replica equals the primary after $(moves) moves, with $(replica local_bytes) bytes of local disk"
}

# Leaves out each result whose header names a plan, or one of the suite's functions that print one.
without_plans() { sed -E '/^ +(QUERY PLAN|[a-z_]*explain[a-z_]*) *$/,/^\([0-9]+ rows?\)$/d' "$1"; }

test_parallel_query() {
  local result name expected
  port=$(port_of postgres -- -c hexad.parallel_query=always)
  keep_checkpointing "$port" 1 & # the server reads the pages that are not durable itself
  run_suite
  touch "$work/done"
  wait $!
  failed=0
  for result in out/results/*.out; do
    name=$(basename "$result" .out)
    # Two print values from plans, one has the row order of a parallel plan, and one counts the server's own reads.
    case $name in explain | join_hash | select_distinct | stats) echo "$name: not compared" && continue ;; esac
    for expected in "expected/$name.out" "expected/$name"_[0-9].out; do
      if [[ -e $expected ]] && cmp -s <(without_plans "$expected") <(without_plans "$result"); then continue 2; fi
    done
    diff -u --label "expected $name" --label result <(without_plans "expected/$name.out") <(without_plans "$result") || failed=1
  done
  passed="apart from plans, the suite gives the same results with parallel query"
}

case $* in
  --replica) test_replica ;;
  --parallel-query) test_parallel_query ;;
  *) test_backtrack_and_clone ;;
esac
if ((failed == 0)); then
  trap - EXIT
  "$hexad" --dir "$work/cluster" down --wipe >/dev/null
  rm -rf "$work"
  echo "$passed"
else
  echo "failed; see $work/regress/out, $work/check.out" >&2
  exit 1
fi
