# Hexad, six storage nodes and a compute; a commit is answered when its log is on four nodes' disks. Sourced by run.

hexad_do() { "$programs/hexad" --dir "$work/hexad" "$@"; }

hexad_missing() { missing_programs hexad; }

hexad_start() {
  if [[ -e $work/hexad ]]; then return; fi # for another system
  hexad_do up ${delayed:+--faults} >"$work/hexad.up" 2>&1 || fail "hexad up: $(cat "$work/hexad.up")"
  hexad_sql=$(hexad_says sql)
  hexad_metrics=$(hexad_says writer_metrics)
  if [[ -n $delayed ]]; then relay_pids[hexad]=$(sed -n 's/.*"pid": *\([0-9]*\).*/\1/p' "$work/hexad/pids/relay.json"); fi
}

# Prints NODE ZONE for each node.
hexad_zones() { hexad_do status --json | awk -F '"' '$2 == "id" { id = $4 } $2 == "az" && id ~ /^n[0-9]+$/ { print id, $4; id = "" }'; }

# `hexad slow` delays all links of a process, those in its zone too; so this writes the test cluster's own files
# (launcher/faults.h). The writers are in zone a: the compute, and mounts, which use the links of the bench.
hexad_delay() {
  local folder=$work/hexad/faults zones node
  zones=$(hexad_zones)
  set_rules "$folder" "${relay_pids[hexad]}" "$(between_zones "$2" "compute a bench a $(xargs <<<"$zones")" <"$folder/links")"
  for node in $(cut -d ' ' -f 1 <<<"$zones"); do set_sync_delay "$folder/$node.block" "$3"; done
}

hexad_describe() {
  echo "promise: a commit is on the disks of 4 of 6 nodes; writes go on without any 2 nodes, or without one zone"
  echo "zones: the writer in a; $(hexad_zones | awk '{ printf "%s%s in %s", (NR > 1 ? ", " : ""), $1, $2 }')"
}

# The writer has no disk of its own.
hexad_waits() { echo 1 1; }

# ENGINE OPTION...: a server on a volume of this cluster, which is started if nobody did.
hexad_engine() {
  hexad_start
  hexad_do "$@" >"$work/hexad.$1" 2>&1 || fail "hexad $1: $(cat "$work/hexad.$1")"
}

hexad_says() { hexad_do status --json | sed -n "s/.*\"$1\": *\"\([^\"]*\)\".*/\1/p" | head -1; }

hexad_version() { "$programs/hexad" --version | head -1 | sed "s/^hexad //"; }

hexad_sysbench() {
  echo --db-driver=pgsql --pgsql-host="${hexad_sql%:*}" --pgsql-port="${hexad_sql##*:}" --pgsql-user=bench --pgsql-db=main
}

hexad_address() { echo "${hexad_sql%:*} ${hexad_sql##*:}"; }

# Every segment has every record. Pages are made of the log later; that is a second's work in the background.
hexad_settle() {
  wait_until "Hexad's segments to catch up" \
    '! hexad_do status --json | grep -q "\"lag_records\": [1-9]"'
  sleep 0.3
}

# NAME ADDRESS...: the sum of a counter over these processes. 0, and curl's complaint, if there is no answer; the table
# of bytes then says that they were not measured.
hexad_counter() {
  local address
  for address in "${@:2}"; do curl -sS --noproxy '*' --max-time 5 "http://$address/metrics" || true; done |
    awk -v name="hexad_$1" '{ split($1, series, "{") } series[1] == name { sum += $2 } END { printf "%.0f", sum }'
}

# SYSTEM: prints its MTRs, the bytes of its boxcars, and the bytes sent to all nodes, so far. A mount has no metrics: the
# nodes count for it, and know no MTRs.
hexad_log_counters() {
  local name nodes copies=6
  if [[ $1 == hexad ]]; then
    for name in mtrs_total boxcar_bytes_sum log_sent_bytes_total; do echo "$(hexad_counter "compute_$name" "$hexad_metrics")"; done
    return
  fi
  nodes=$(hexad_do status --json | awk -F '"' '$2 == "metrics" { print $4 }')
  if [[ $1 == *-2of3-* ]]; then copies=3; fi
  echo 0 $(($(hexad_counter node_boxcar_bytes_sum $nodes) / copies)) "$(hexad_counter node_received_bytes_total $nodes)"
}

hexad_stop() {
  if [[ -e $work/hexad ]]; then hexad_do down --wipe --ignore-backup >/dev/null || echo "peers: Hexad did not stop cleanly" >&2; fi
}
