# MariaDB. As `mariadb`, a master and two replicas; a commit is answered when it is on the master's disk (redo log and binary
# log) and one replica has it in its relay log (by default that one is not synced before it answers, and it stays
# so here). `mariadb-hexad` runs on a volume of Hexad, without a binary log; `mariadb-floor` is the same server with its
# redo log on the floor. Sourced by run.
my_port=${HEXAD_PEERS_MARIADB_PORT:-17306}
my_hexad_port=17310
my_floor_port=17311
my_settings=(--max-connections=200 --innodb-buffer-pool-size=512M --innodb-log-file-size=1G)
my_floor_settings=(--innodb-doublewrite=OFF --innodb-flush-neighbors=0) # as `hexad mariadb` has them
my_user=$(server_user mysql)
my_replicas=([1]=b2 [2]=c3) # as delays.sh names them; the master is a1

mariadb_missing() {
  command -v mariadbd >/dev/null || [[ -x /usr/sbin/mariadbd ]] || echo mariadb-server
}

# SYSTEM NAME NUMBER OPTION...
mariadb_launch() {
  local system=$1 home=$work/$1/$2 number=$3
  shift 3
  spawn "$system" "$home.log" env $(preloaded "$system") $(scheduled "$system") "$(PATH=$PATH:/usr/sbin command -v mariadbd)" \
    --no-defaults --user="$my_user" --datadir="$home" \
    --socket="$home/socket" --pid-file="$home/pid" --server-id=$((my_port + number)) \
    --bind-address=127.0.0.1 --port=$((my_port + number)) --skip-name-resolve "${my_settings[@]}" \
    --innodb-flush-log-at-trx-commit=1 --sync-binlog=1 "$@"
  wait_until "MariaDB on port $((my_port + number))" "my_sql $number 'SELECT 1'" "$system"
}

# NUMBER STATEMENT [USER]
my_sql() { mariadb --no-defaults -h 127.0.0.1 -P $((my_port + $1)) -u "${3:-bench}" -N -B -e "$2" 2>/dev/null; }

# SYSTEM: its number as above.
my_number() {
  case $1 in
    *-hexad) echo $((my_hexad_port - my_port)) ;;
    *-floor) echo $((my_floor_port - my_port)) ;;
    *) echo 0 ;;
  esac
}

# SYSTEM OPTION...: makes the data of its master.
my_install() {
  local home=$work/$1
  server_folder "$home" "$my_user"
  cat >"$home/init.sql" <<SQL
FLUSH PRIVILEGES;
CREATE USER bench@'127.0.0.1';
GRANT ALL ON *.* TO bench@'127.0.0.1' WITH GRANT OPTION;
CREATE DATABASE main;
SQL
  mariadb-install-db --no-defaults --user="$my_user" --datadir="$home/master" --skip-test-db "${@:2}" \
    --auth-root-authentication-method=normal --extra-file="$home/init.sql" >"$home.install" 2>&1 ||
    fail "mariadb-install-db: $(tail -n 5 "$home.install")"
}

mariadb_start() {
  local home=$work/$1 number
  if [[ $1 == *-hexad ]]; then
    need_ports "$my_hexad_port" 1
    hexad_engine mariadb --port "$my_hexad_port" -- "${my_settings[@]}"
    my_sql "$(my_number "$1")" "CREATE USER bench@'127.0.0.1'; GRANT ALL ON *.* TO bench@'127.0.0.1'; CREATE DATABASE main" root
    return
  fi
  if [[ $1 == *-floor ]]; then
    need_ports "$my_floor_port" 1
    my_install "$1" "${my_settings[@]}" # the floor covers a log that has its size
    floor_start "$1" "$home/master/ib_logfile0" --pause-syncs
    mariadb_launch "$1" master "$(my_number "$1")" "${my_floor_settings[@]}"
    return
  fi
  need_ports "$my_port" 3
  delays_start mariadb "$my_user" < <(for number in 1 2; do link_line "${my_replicas[number]}" a1 "$my_port"; done)
  my_install "$1"
  for number in 1 2; do
    cp -a "$home/master" "$home/r$number"
    mariadb_launch "$1" "r$number" "$number" --rpl-semi-sync-slave-enabled=1 --relay-log=relay
  done
  # A timeout that does not come: it would make replication asynchronous, silently.
  mariadb_launch "$1" master 0 --log-bin=binlog --binlog-format=ROW --rpl-semi-sync-master-enabled=1 \
    --rpl-semi-sync-master-timeout=600000 --rpl-semi-sync-master-wait-point=AFTER_SYNC
  for number in 1 2; do
    my_sql "$number" "CHANGE MASTER TO MASTER_HOST='$(via "${my_replicas[number]}")', MASTER_PORT=$my_port, MASTER_USER='bench',
      MASTER_USE_GTID=slave_pos; START SLAVE"
  done
  wait_until "MariaDB's replicas" '[[ $(my_status Rpl_semi_sync_master_clients) == 2 ]]'
}

my_status() { my_sql 0 "SHOW GLOBAL STATUS LIKE '$1'" | cut -f 2; }

mariadb_version() { my_sql "$(my_number "$1")" "SELECT version()"; }

mariadb_describe() {
  if [[ $1 == *-hexad ]]; then
    hexad_describe
  elif [[ $1 == *-floor ]]; then
    floor_describe
  else
    echo "promise: a commit is on the master's disk and in the memory of 1 of 2 replicas; no failover is set up"
    echo "zones: the master in a; replicas in b c"
  fi
  my_sql "$(my_number "$1")" "SELECT concat('settings: ', group_concat(lower(variable_name), '=', variable_value ORDER BY variable_name SEPARATOR ', '))
    FROM information_schema.global_variables WHERE variable_name IN ('innodb_flush_log_at_trx_commit', 'innodb_flush_method',
      'innodb_buffer_pool_size', 'log_bin', 'sync_binlog', 'rpl_semi_sync_master_enabled', 'rpl_semi_sync_master_wait_point')"
}

mariadb_delay() { if [[ $1 == *-hexad ]]; then hexad_delay "$@"; else delays_set "$@"; fi; }

# The master syncs its redo log, then its binary log, then waits for a replica.
mariadb_waits() { if [[ $1 == *-hexad ]]; then hexad_waits; else echo 2 1; fi; }

mariadb_sysbench() {
  echo --db-driver=mysql --mysql-host=127.0.0.1 --mysql-port="$((my_port + $(my_number "$1")))" --mysql-user=bench --mysql-db=main
}

mariadb_settle() {
  local position number
  if [[ $1 == *-hexad ]]; then hexad_settle; fi
  if [[ $1 != mariadb ]]; then return; fi
  position=$(my_sql 0 "SELECT @@gtid_binlog_pos")
  for number in 1 2; do
    [[ $(my_sql "$number" "SELECT MASTER_GTID_WAIT('$position', 60)") == 0 ]] ||
      fail "MariaDB's replica $number did not catch up within a minute"
  done
  [[ $(my_status Rpl_semi_sync_master_status) == ON ]] || fail "MariaDB's replication is not semi-synchronous any more"
}

mariadb_stop() {
  if [[ $1 == *-hexad ]]; then return 0; fi # it ends with its cluster
  end_spawned "$1"
  if [[ $1 == *-floor ]]; then floor_stop "$1"; fi
}
