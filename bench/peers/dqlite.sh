# dqlite (SQLite over Raft) with five voting members; a commit is answered when it is on the disks of three. Sourced by run.
dqlite_members=(a1 a2 b3 b4 c5) # a1 founds the cluster and leads
dqlite_port=17492               # member N listens on this plus N

dqlite_missing() {
  command -v dqlite >/dev/null || echo go-dqlite # its shell; it brings libdqlite0
  missing_programs hexad-bench-peers hexad-bench-dqlite
}

dqlite_at() { echo "127.0.0.1:$((dqlite_port + ${1:1}))"; }
dqlite_address() { dqlite_at a1; }

# The shell waits for a leader for ever.
dqlite_sql() { timeout --foreground 30 dqlite -s "$(dqlite_address)" main "$1" || fail "dqlite did not run: $1"; }

dqlite_start() {
  local member other
  need_ports $((dqlite_port + 1)) 5
  delays_start dqlite < <(for member in "${dqlite_members[@]}"; do
    for other in "${dqlite_members[@]}"; do
      if [[ $other != "$member" ]]; then link_line "$member" "$other" $((dqlite_port + ${other:1})); fi
    done
  done)
  for member in "${dqlite_members[@]}"; do
    mkdir "$work/dqlite.$member"
    spawn dqlite "$work/dqlite.log" env $(preloaded dqlite) \
      "$programs/hexad-bench-dqlite" "${member:1}" "$(dqlite_at "$member")" "$work/dqlite.$member" "$(via "$member")"
    wait_until "dqlite's member $member" "[[ -n \$(ports_taken $((dqlite_port + ${member:1})) 1) ]]" dqlite
  done
  dqlite_sql .leader >/dev/null
  for member in "${dqlite_members[@]:1}"; do
    "$programs/hexad-bench-peers" dqlite-voter "$(dqlite_address)" "${member:1}" "$(dqlite_at "$member")" && continue
    check_spawned dqlite
    fail "dqlite did not take $member as a voter (the reason is above)
  next: run again on a quiet machine"
  done
  dqlite_settle
}

dqlite_delay() { delays_set "$@"; }

dqlite_version() { dpkg-query -W -f '${Version}' libdqlite0; }

dqlite_describe() {
  echo "promise: a commit is on the disks of 3 of 5 members; writes go on without any 2 members, or without one zone"
  echo "zones: ${dqlite_members[*]}; a1 leads"
  echo "settings: dqlite's defaults; it runs one writing transaction at a time, so the clients queue for one connection"
}

# The leader sends an entry while it writes it.
dqlite_waits() { echo 1 1; }

dqlite_prepare() {
  dqlite_sql "CREATE TABLE kv (id INTEGER PRIMARY KEY, v VARCHAR(100) NOT NULL)"
  dqlite_sql "INSERT INTO kv WITH RECURSIVE n(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < $rows)
    SELECT id, hex(randomblob(50)) FROM n"
}
dqlite_clean() { dqlite_sql "DROP TABLE kv"; }

# dqlite does not tell how far its followers are. With one commit under way at a time they are close behind.
dqlite_settle() {
  check_spawned dqlite
  [[ $(dqlite_sql .leader) == "$(dqlite_address)" && $(dqlite_sql .cluster | grep -c '|voter$') == "${#dqlite_members[@]}" ]] ||
    fail "dqlite does not have five voters with a1 as their leader: $(dqlite_sql .cluster)
  next: run again on a quiet machine"
}

dqlite_stop() { end_spawned dqlite; }
