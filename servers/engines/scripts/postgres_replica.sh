# PostgreSQL's serve_replica (docs/guides/replicas.md).
#
# It runs in an overlay over a snapshot of the running primary, whose hexad.conf it shares. The command
# line overrides that file and ALTER SYSTEM, on the primary or here.
#
# There is no backup_label: PostgreSQL replays all of pg_wal before it calls itself consistent.
# An overlay is never reused, so it needs no fsync.

conninfo_value() { printf "'%s'" "$(printf '%s' "$1" | sed "s/['\\\\]/\\\\&/g")"; }

prepare_standby() {
  if [ ! -d "data/pg_replslot/$slot" ] || [ "$(control 'Database cluster state')" != 'in production' ]; then
    echo "hexad: this snapshot is not of the running primary" >&2
    exit 1
  fi
  # shellcheck disable=SC2016 # the inner shell expands it
  as_user sh -ec 'cd data
    rm -rf postmaster.pid base/pgsql_tmp pg_replslot/* pg_wal/archive_status/* recovery.signal promote
    ln -sr "$1" base/pgsql_tmp
    : >standby.signal' sh "$temporary"
  store replica.pgpass "*:*:*:*:$(printf '%s' "$primary_password" | sed 's/[:\\]/\\&/g')"
}

# A standby refuses limits below its primary's. The files may have values that wait for a restart, while
# pg_control has those in use.
primary_limits() {
  as_user "$programs/pg_controldata" data |
    sed -n 's/_xacts /_transactions /; s/_xact /_transaction /; s/^\(max_[a-z_]*\|wal_level\) setting: */\1=/p'
}

# Only restartpoints delete the standby's WAL, so they are frequent.
# wal_sender_timeout: the primary's shutdown waits for a frozen standby until then.
# update_process_title: the primary's supervisor would take it for a user's standby (wal_watch.h).
serve_replica() {
  imported=false
  enter_volume
  find_programs
  own_data
  prepare_standby
  conninfo="host=$primary_host port=$primary_port user=$(conninfo_value "$primary_user") application_name=$slot"
  conninfo="$conninfo passfile=../replica.pgpass gssencmode=disable"
  conninfo="$conninfo options='--wal_sender_timeout=5s --update_process_title=off'"
  set -- -c primary_conninfo="$conninfo${access:+ channel_binding=require}"
  pins=
  if [ -n "$access" ]; then
    open_access
    require_tls
  fi
  set -f
  [ "$version" -ge 15 ] || set -- "$@" -c stats_temp_directory=pg_stat_tmp
  [ "$version" -ge 16 ] || set -- "$@" -c promote_trigger_file=
  limits=$(primary_limits)
  for pin in $pins $limits port=$port listen_addresses=127.0.0.1 unix_socket_directories= external_pid_file=replica.pid \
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
