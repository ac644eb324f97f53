// The function serve_replica of serve_script.h. docs/replicas.md describes what it does.
#pragma once

namespace hexad::launcher {

// It runs in an overlay over a snapshot of the running primary, whose hexad.conf it shares. The command
// line overrides that file and ALTER SYSTEM, on the primary or here.
//
// There is no backup_label: PostgreSQL replays all of pg_wal before it calls itself consistent.
// An overlay is never reused, so it needs no fsync.
inline constexpr char kPostgresReplicaScript[] = R"sh(
conninfo_value() { printf "'%s'" "$(printf '%s' "$1" | sed "s/['\\\\]/\\\\&/g")"; }

prepare_standby() {
  if [ ! -d "data/pg_replslot/$slot" ] || [ "$(control 'Database cluster state')" != 'in production' ]; then
    echo "hexad: this snapshot is not of the running primary" >&2
    exit 1
  fi
  as_user sh -ec 'cd data
    rm -rf postmaster.pid base/pgsql_tmp pg_replslot/* pg_wal/archive_status/* recovery.signal promote
    ln -sr "$1" base/pgsql_tmp
    : >standby.signal' sh "$temporary"
  store replica.pgpass "*:*:*:*:$(printf '%s' "$primary_password" | sed 's/[:\\]/\\&/g')"
}

# Only restartpoints delete the standby's WAL, so they are frequent.
# wal_sender_timeout: the primary's shutdown waits for a frozen standby until then.
serve_replica() {
  imported=false
  enter_volume
  find_programs
  own_data
  prepare_standby
  conninfo="host=$primary_host port=$primary_port user=$(conninfo_value "$primary_user") application_name=$slot"
  conninfo="$conninfo passfile=../replica.pgpass gssencmode=disable options=--wal_sender_timeout=5s"
  set -- -c primary_conninfo="$conninfo"
  [ "$version" -ge 15 ] || set -- "$@" -c stats_temp_directory=pg_stat_tmp
  [ "$version" -ge 16 ] || set -- "$@" -c promote_trigger_file=
  for pin in port=$port listen_addresses=127.0.0.1 unix_socket_directories= external_pid_file=replica.pid \
      cluster_name=$slot logging_collector=off log_destination=stderr \
      primary_slot_name=$slot hot_standby=on hot_standby_feedback=on wal_retrieve_retry_interval=100ms \
      wal_receiver_status_interval=1s recovery_min_apply_delay=0 recovery_target_timeline=current \
      recovery_target= recovery_target_lsn= recovery_target_name= recovery_target_time= recovery_target_xid= \
      archive_mode=off restore_command= archive_cleanup_command= recovery_end_command= \
      synchronous_standby_names= max_logical_replication_workers=0 pg_prewarm.autoprewarm=off \
      checkpoint_timeout=30s checkpoint_completion_target=0.1 max_wal_size=128MB \
      dynamic_shared_memory_type=posix fsync=off restart_after_crash=off \
      wal_init_zero=off wal_recycle=off wal_keep_size=0; do
    set -- "$@" -c "$pin"
  done
  give_way
  become "$programs/postgres" -D "$PWD/data" -c config_file="$PWD/hexad.conf" "$@"
}
)sh";

// Later lines win. The configuration has passwords, and is read from stdin.
inline constexpr char kRedisReplicaScript[] = R"sh(
serve_replica() {
  [ -z "$user" ] || group=$(id -g "$user")
  [ -z "$user" ] || chown "$user:$group" "$temporary"
  cd "$temporary"
  become /usr/bin/redis-server - <<EOF
$replica_settings
port $port
bind 127.0.0.1
replicaof $primary_host $primary_port
replica-read-only yes
replica-serve-stale-data yes
replica-ignore-maxmemory yes
replica-priority 0
repl-diskless-load swapdb
appendonly no
save ""
supervised no
EOF
}
)sh";

}  // namespace hexad::launcher
