# Keeps a replica that was promoted from following its old master again, which would discard its writes.
#
# Redis records REPLICAOF NO ONE only in its log. So a replica logs to replica.log in the volume, which
# orders all writes: if a later write was acknowledged, that line is durable too. Polling the role would
# miss a promotion just before a crash.

was_promoted() {
  grep -Eaos '(MASTER|PRIMARY) MODE enabled|REPLICAOF [^ ]* enabled' replica.log | tail -n 1 | grep -q ' MODE '
}

# This must precede the options, because a new --replicaof overrides it.
keep_promotion() {
  [ -e replica.log ] || return 0
  load_config
  if was_promoted && [ -n "$(lines_of replicaof)" ]; then
    notice "it stays a master, because it was promoted; to follow again, pass --$(lines_of replicaof | tail -n 1)"
    set_lines replicaof
    save_config
  fi
  rm replica.log
}

# Copies the file to the server's usual log. A replica logs each second while its master is down.
relay_replica_log() {
  lines=0
  tail -n +1 -f -s 0.1 --pid=$$ replica.log 2>/dev/null | while IFS= read -r line; do
    printf '%s\n' "$line"
    lines=$((lines + 1))
    [ $((lines % 10000)) != 0 ] || was_promoted || : >replica.log
  done
}

watch_for_promotion() {
  [ -n "$(lines_of replicaof)" ] || return 0
  if [ -n "$(setting logfile)" ] || setting loglevel | grep -Eiqx 'warning|nothing'; then
    notice "its logfile or loglevel hides a promotion: after REPLICAOF NO ONE run CONFIG REWRITE, or a restart discards its writes"
    return
  fi
  store replica.log ''
  relay_replica_log &
  exec >>replica.log
}
