# MySQL's functions for serve_script.h. docs/guides/mariadb-redis.md describes what they do.

data_files='ibdata1 *.ibd'
daemon=mysqld client=mysql
# A start purges expired binary logs, and SET PERSIST may keep them longer than the default does.
without_persisted='--persisted-globals-load=OFF --binlog-expire-logs-seconds=0'

# The history begins with 8.4.
read_data_version() {
  [ ! -e data/mysql.ibd ] || data_version=8.0
  [ ! -s data/mysql_upgrade_history ] ||
    data_version=$(sed -n 's/.*"version":"\([0-9]*\.[0-9]*\).*/\1/p' data/mysql_upgrade_history)
}

read_version() {
  version=$(as_user "$programs/mysqld" --no-defaults --version | sed -n '/MariaDB/d; s/.* Ver \([0-9]*\.[0-9]*\).*/\1/p')
  if [ -z "$version" ] || is_newer 8.4 "$version"; then
    version=''
    [ -s "$recipe_dir/errors" ] || echo 'it is not MySQL 8.4 or later' >&2
  fi
}

# Later lines win. Data from before the marker utf8mb4 keeps the character set of its build.
configure() {
  store hexad.cnf "$(
    printf '%s\n' '# Generated at each start. Use SET PERSIST or data/my.cnf.' '[mysqld]'
    printf '%s\n' "$defaults" | if [ -e utf8mb4 ]; then cat; else grep -v '^character-set-server='; fi
    option_lines collation-server | sed -En 's/.*="([a-z0-9]+)_.*/character-set-server=\1/Ip'
    [ ! -e data/my.cnf ] || printf '%s\n' "!include $PWD/data/my.cnf" '[mysqld]'
    printf '%s\n' "$defaults" | grep -E '^(bind-address|socket|mysqlx)='
    echo skip-log-error
    clone_and_option_lines
  )"
  read_settings
}

reset_markers() {
  rm -f base-binlog base-gtids detached replication.detached tablespaces-checked
  store utf8mb4 ''
}

make_data() {
  reset_markers
  store tablespaces-checked ''
  configure
  as_user "$programs/mysqld" --no-defaults --initialize-insecure --datadir="$PWD/$1" --innodb-doublewrite=OFF \
          --innodb-page-size="$(setting innodb-page-size)" --lower-case-table-names="$(setting lower-case-table-names)"
}

adopt_data() {
  [ -e data/mysql.ibd ] ||
    refuse "mysql/data in volume $volume is not a complete MySQL data directory: mysql.ibd is missing" \
           "copy it again: $(suggest run "$volume") -- sh"
  check_import xtrabackup
  reset_markers
  notice "imported MySQL data; its accounts still apply"
}

# run_server as_user|become [OPTION...]
run_server() {
  runner=$1
  shift
  mark_upgrade
  case $(setting innodb-flush-method) in O_DIRECT*) ;; *) set -- "$@" --innodb-doublewrite=ON ;; esac
  "$runner" "$programs/mysqld" --defaults-file="${private_config:-$PWD/hexad.cnf}" --datadir="$PWD/data" --port="$port" \
    --pid-file="$temporary/pid" --innodb-temp-tablespaces-dir="$temporary" \
    --innodb-temp-data-file-path=../temporary/ibtmp1:12M:autoextend "$@"
}

allow_writes() { query 'SET GLOBAL super_read_only = OFF'; }
feed_sql() { allow_writes && printf '%s\n' "$1" | private_client; }
fail_offline() { refuse "MySQL could not prepare its data: $(tail -n 1 "$recipe_dir/errors")" "$(suggest logs "$volume")"; }

# offline SQL: not an init file, because the server would also start after an error in that.
offline() {
  prepare
  with_private_server feed_sql "$1" || fail_offline
}

# The dictionary has the path of each tablespace, and the server opens it wherever it is. It creates none
# outside the directories of check_path_settings, so one check is enough. In an import, forced recovery
# keeps purge from writing to the source's files; its shutdown aborts if an XA transaction is prepared.
check_tablespaces() {
  clear_results
  private_options=$without_persisted
  if $imported && [ "$version" = "$data_version" ]; then private_options="$private_options --innodb-force-recovery=2"; fi
  with_private_server list_tablespaces || [ -e "$results/tablespaces" ] || fail_offline
  private_options=''
  while IFS= read -r path; do
    case $path in /* | *../*) ;; *) continue ;; esac
    directory=data/$(basename "$(dirname "$path")")
    [ -d "$directory" ] || directory=data
    inside_volume "$(in_data "$path")" ||
      refuse "MySQL's data dictionary lists $path, which is outside volume $volume" \
             "copy it while no server uses it: $(suggest run "$volume") -- cp -a $(quoted "$path") $(quoted "mysql/$directory")"
  done <"$results/tablespaces"
  store tablespaces-checked ''
}
# A file that the server could not open has no type.
list_tablespaces() {
  query "SELECT file_name FROM information_schema.files WHERE IFNULL(file_type, '') <> 'TEMPORARY'" >"$results/partial" &&
    mv "$results/partial" "$results/tablespaces"
}

# reset_persisted NAME...: SET PERSIST overrides even the command line.
reset_persisted() {
  statements=$(reset_persisted_sql "$@")
  [ -z "$statements" ] || offline "$statements"
}
reset_persisted_sql() {
  for name in $(printf '%s\n' "$@" | tr - _); do
    if as_user grep -qsF "\"$name\"" data/mysqld-auto.cnf; then echo "RESET PERSIST IF EXISTS $name;"; fi
  done
}

# Saves the statements that attach each channel again. A parallel applier's own position lags its workers'.
detach_replication() {
  query "WITH applied (channel, file, position) AS (
      SELECT Channel_name, Master_log_name, Master_log_pos FROM mysql.slave_relay_log_info UNION ALL
      SELECT Channel_name, Master_log_name, Master_log_pos FROM mysql.slave_worker_info)
    SELECT CONCAT('CHANGE REPLICATION SOURCE TO SOURCE_HOST = ', QUOTE(Host), ', SOURCE_PORT = ', Port,
      ', SOURCE_USER = ', QUOTE(IFNULL(User_name, '')),
      IF(Enabled_auto_position OR IFNULL(file, '') = '', CONCAT(', SOURCE_AUTO_POSITION = ', Enabled_auto_position),
         CONCAT(', SOURCE_LOG_FILE = ', QUOTE(file), ', SOURCE_LOG_POS = ', position)),
      ' FOR CHANNEL ', QUOTE(Channel_name))
    FROM mysql.slave_master_info LEFT JOIN LATERAL (SELECT file, position FROM applied WHERE channel = Channel_name
      ORDER BY LENGTH(file) DESC, file DESC, position DESC LIMIT 1) latest ON TRUE
    WHERE Host NOT IN ('', '<NULL>')" >"$results/channels" || return
  [ ! -s "$results/channels" ] || store replication.detached "$(cat "$results/channels")" || return
  query 'RESET REPLICA ALL'
}
# report_channels WHY
report_channels() {
  report channels "stopped replication, $1; to attach it again, add its password and TLS options to" 'then START REPLICA'
}

# alter_objects SQL: the query returns a schema and a statement, which must work if that schema is read-only.
alter_objects() {
  run_generated "SELECT CONCAT(IF(locked, CONCAT(altering, '0; '), ''), statement, IF(locked, CONCAT(altering, '1;'), ''))
    FROM ($1) objects (name, statement) JOIN (
      SELECT schema_name, options LIKE '%READ ONLY=1%', CONCAT('ALTER SCHEMA ', $(sql_name schema_name), ' READ ONLY = ')
      FROM information_schema.schemata_extensions) owners (name, locked, altering) ON CAST(objects.name AS BINARY) = CAST(owners.name AS BINARY)"
}

# Without DEFINER, the event would run as root once it is enabled again.
disable_events() {
  enabled="FROM information_schema.events WHERE status = 'ENABLED'"
  host="SUBSTRING_INDEX(definer, '@', -1)"
  query "SELECT CONCAT(event_schema, '.', event_name) $enabled" >"$results/events" &&
    alter_objects "SELECT event_schema, CONCAT('ALTER DEFINER = ',
      QUOTE(LEFT(definer, CHAR_LENGTH(definer) - CHAR_LENGTH($host) - 1)), '@', QUOTE($host),
      ' EVENT ', $(sql_name event_schema), '.', $(sql_name event_name), ' DISABLE;') $enabled"
}

detach_from_parent() {
  # shellcheck disable=SC2086 # one argument per name
  allow_writes && disable_events && detach_replication &&
    query "$(reset_persisted_sql $clone_names innodb-doublewrite-dir)" &&
    query 'SELECT server_name FROM mysql.servers' >"$results/servers" &&
    query "SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables WHERE engine = 'FEDERATED'" >"$results/tables"
}

# Without auto.cnf the server gets a new UUID, and so new GTIDs.
leave_parent() {
  as_user rm -f data/auto.cnf
  admin_address='^[[:space:]]*(loose[-_])?admin[-_]address'
  if as_user grep -Eqs "$admin_address" data/my.cnf; then as_user sed -Ei "s/$admin_address/# &/" data/my.cnf; fi
  store detached federated
  prepare
  clear_results
  private_options=$without_persisted # SET PERSIST may name the parent's files and peers
  with_private_server detach_from_parent || fail_offline
  private_options=''
  if [ -s "$results/tables" ] || [ -s "$results/servers" ]; then echo federated; fi >"$results/engines"
  report_channels 'which belongs to the parent'
  finish_detaching
}

change_option() {
  attach_engine "$1"
  [ -z "$(option_lines "$1")" ] || reset_persisted "$1"
}

prepare() {
  rm -f temporary
  configure
  check_log_indexes
  ln -sr "$temporary" temporary # InnoDB takes only a relative path for ibtmp1
  [ -e tablespaces-checked ] || check_tablespaces
}

# For mysql_mask.sh.
list_prepared() {
  prepared=$(query 'XA RECOVER CONVERT XID') &&
    printf '%s' "$prepared" | awk '{ printf "X\047%s\047,X\047%s\047,%s\n", substr($4, 3, 2 * $2), substr($4, 3 + 2 * $2), $1 }'
}
# ANALYZE TABLE reports an error as a row.
drop_statistics() {
  histograms='FROM information_schema.column_statistics'
  query "SELECT DISTINCT CONCAT(schema_name, '.', table_name) $histograms" &&
    alter_objects "SELECT schema_name, CONCAT('ANALYZE TABLE ', $(sql_name schema_name), '.', $(sql_name table_name),
      ' DROP HISTOGRAM ON ', $(sql_name column_name), ';') $histograms" | awk -F '\t' '$3 != "status"' >&2 &&
    [ "$(query "SELECT COUNT(*) $histograms")" = 0 ]
}
list_versioned_tables() { :; }

# The server has upgraded everything by the time it accepts a client.
upgrade_tables() { :; }

# As with MariaDB, each backtrack gets its own range of file numbers.
leave_history() {
  as_user rm -f data/auto.cnf
  range=''
  if [ -n "$(find data/ -maxdepth 2 -name '*.index' -size +0 -print -quit)" ] && ! option_lines log-bin | grep -Eq '^(skip|disable)'; then
    choose_binlog_range "$(in_data "$(setting log-bin)")"
  fi
  clear_results
  with_private_server restart_history || fail_offline
  report_channels 'which would undo the backtrack'
  [ -z "$range" ] ||
    notice "the binary log restarts at file $((range * 100000)); its replicas and other readers need a new copy of the data"
}

# The data's GTIDs become purged ones, or its source would send them again; base-gtids keeps them for a
# retry. One more is new to every replica, so each fails instead of skipping the gap.
restart_history() {
  allow_writes && detach_replication || return
  [ -n "$range" ] || return 0
  if ! grep -qs "^$timeline/$known_backtrack " base-gtids; then
    gtids=$(query "SELECT REPLACE(@@global.gtid_executed, '\\n', '')") &&
      store base-gtids "$timeline/$known_backtrack $gtids" || return
  fi
  gtids=$(cut -d ' ' -f 2 base-gtids | tr -cd 'A-Za-z0-9_:,-')
  query "RESET BINARY LOGS AND GTIDS TO $((range * 100000)); SET GLOBAL gtid_purged = CONCAT('${gtids:+$gtids,}', UUID(), ':1')"
}

# Accounts without a password are locked.
secure_accounts_sql() {
  root_login="IDENTIFIED WITH caching_sha2_password AS '$password_hash'"
  cat <<SQL
SET sql_log_bin = 0, sql_log_off = 1, sql_mode = '', sql_safe_updates = 0, autocommit = 1;
FLUSH LOCAL PRIVILEGES;
CREATE USER IF NOT EXISTS root@'%', root@localhost, '$supervisor'@localhost ACCOUNT LOCK;
ALTER USER root@'%' $root_login, root@localhost $root_login,
  '$supervisor'@localhost IDENTIFIED WITH caching_sha2_password AS '$token_hash' PASSWORD EXPIRE NEVER ACCOUNT UNLOCK;
GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
GRANT CONNECTION_ADMIN, SYSTEM_VARIABLES_ADMIN ON *.* TO '$supervisor'@localhost;
UPDATE mysql.user SET account_locked = 'Y' WHERE authentication_string = '' AND plugin LIKE '%password';
SQL
}

serve_with_tls() {
  check_passwords_apply
  report_pinned 'bind-address|socket|ssl-(ca|cert|key)|tls-version|require-secure-transport|mysqlx'
  reset_persisted bind-address socket ssl-ca ssl-cert ssl-key tls-version require-secure-transport init-file
  offline "$(secure_accounts_sql)"
  run_server become --bind-address='*' --socket="$access/run/socket" --mysqlx=OFF \
             --require-secure-transport=ON --ssl-cert="$access/tls.pem" --ssl-key="$access/tls.pem" \
             --ssl-ca="$access/tls.pem" --tls-version=TLSv1.2,TLSv1.3 --max-connect-errors=4294967295
}

serve() {
  report_durability
  if as_user grep -Eqs '"(sync_binlog|innodb_flush_log_at_trx_commit)" *: *\{ *"Value" *: *"([^1]|1[^"])' data/mysqld-auto.cnf; then
    warn_not_durable 'its persisted sync_binlog or innodb_flush_log_at_trx_commit'
  fi
  give_way
  account=$(mysql_pause_account_option)
  if [ -n "$access" ]; then serve_with_tls; else report_exposure && run_server become ${account:+"$account"}; fi
}
