# Measures the delays of delays.sh: how exact they are, and whether they reach each system. Sourced by run.
probe_port=17500
probe_step_us=10000

# WHAT EXPECTED-US COMMAND...
probe_line() {
  local what=$1 expected=$2 figures
  shift 2
  figures=$("$@") || fail "the probe of '$what' failed (its message is above)"
  awk -v what="$what" -v us="$expected" '{ printf "  %-42s %8.3f %8.3f %8.3f\n", what, us / 1000, $1, $2 }' <<<"$figures"
}

check_instruments() {
  local at=127.0.0.1:$probe_port sync=("$programs/hexad-bench-peers" fsync "$work/probe.file")
  local trip=("$programs/hexad-bench-peers" round-trip "$at")
  need_ports "$probe_port" 1
  delays_start probe <<<"$(link_line a1 b2 "$probe_port")"
  printf '\n%-44s %8s %8s %8s\n' "The delays with nothing else running, in ms:" asked p50 p99
  probe_line "round trip, direct" 0 "${trip[@]}" "$at"
  probe_line "round trip through the relay, in a zone" 0 "${trip[@]}" "$(via a1):$probe_port"
  delays_set probe "$distance_us" "$disk_us"
  probe_line "round trip through the relay, two zones" $((2 * distance_us)) "${trip[@]}" "$(via a1):$probe_port"
  probe_line "fsync of an unchanged file" 0 "${sync[@]}"
  probe_line "fsync delayed by the preloaded library" "$disk_us" env $(preloaded probe) "${sync[@]}"
  if [[ " $systems " == *" etcd "* ]]; then
    probe_line "fsync under strace, not delayed" 0 $(under_strace 0) "${sync[@]}"
    probe_line "fsync delayed by strace" "$disk_us" $(under_strace "$disk_us") "${sync[@]}"
  fi
  end_spawned probe.relay
}

# SYSTEM DISTANCE DISK: one client's p50 in ms goes to $p50.
time_one_client() {
  local figures
  on "$1" delay "$2" "$3"
  figures=$(seconds=1 load_cell "$1" upsert 1)
  read -r _ p50 _ <<<"$figures"
  on "$1" settle
}

# A commit that waits for two fsyncs in a row gets 20 ms slower when each fsync gets 10 ms slower. A delay that does not
# reach a system would flatter it, so that ends the run.
check_waits() {
  local system p50 slow_disk far
  printf '\nWhat the commit of one client waits for, measured by adding %s ms to each fsync, then to each round trip:\n' $((probe_step_us / 1000))
  printf '  %-18s | %17s | %17s | %17s\n' "" "fsyncs in a row" "round trips" "ms"
  printf '  %-18s | %8s %8s | %8s %8s | %8s %8s\n' system expected measured expected measured delays p50
  for system in $systems; do
    load_prepare "$system" upsert
    time_one_client "$system" "$distance_us" $((disk_us + probe_step_us))
    slow_disk=$p50
    time_one_client "$system" $((distance_us + probe_step_us / 2)) "$disk_us"
    far=$p50
    time_one_client "$system" "$distance_us" "$disk_us"
    load_clean "$system" upsert
    echo "$system $(on "$system" waits) $p50 $slow_disk $far" |
      awk -v distance_us="$distance_us" -v disk_us="$disk_us" -v step_us="$probe_step_us" -f "$here/waits.awk" ||
      fail "$system waits for less than expected: a delay does not reach it, or other work disturbed the measurement
  next: run again on a quiet machine; if it stays, look for a setting of $system that syncs without fsync"
  done
}
