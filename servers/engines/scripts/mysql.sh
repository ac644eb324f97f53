# MySQL's functions for serve_script.h. docs/guides/mariadb-redis.md describes what they do.

data_files='ibdata1 *.ibd'
daemon=mysqld client=mysql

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

# Later lines win.
configure() {
  store hexad.cnf "$(
    printf '%s\n' '# Generated at each start. Use SET PERSIST or data/my.cnf.' '[mysqld]' "$defaults"
    [ ! -e data/my.cnf ] || printf '%s\n' '!include ./data/my.cnf' '[mysqld]'
    printf '%s\n' "$defaults" | grep -E '^(bind-address|socket|mysqlx)='
    echo skip-log-error
    if $is_clone; then printf '%s\n' "$clone_settings" | sed '/^log-error=/d; s/^/loose-/'; fi
    option_lines
  )"
  read_settings
}

make_data() {
  rm -f base-binlog
  configure
  as_user "$programs/mysqld" --no-defaults --initialize-insecure --datadir="$PWD/$1" --innodb-doublewrite=OFF \
          --innodb-page-size="$(setting innodb-page-size)" --lower-case-table-names="$(setting lower-case-table-names)"
}

adopt_data() {
  [ -e data/mysql.ibd ] ||
    refuse "mysql/data in volume $volume is not a complete MySQL data directory: mysql.ibd is missing" \
           "copy it again: $(suggest run "$volume") -- sh"
  [ ! -e data/ibtmp1 ] ||
    refuse "mysql/data was copied from a running or crashed server, so it may be inconsistent" \
           "stop that server and copy again"
  rm -f base-binlog
  notice "imported MySQL data; its accounts still apply"
}

# run_server as_user|become [OPTION...]
run_server() {
  runner=$1
  shift
  mark_upgrade
  case $(setting innodb-flush-method) in O_DIRECT*) ;; *) set -- "$@" --innodb-doublewrite=ON ;; esac
  "$runner" "$programs/mysqld" --defaults-file=./hexad.cnf --datadir="$PWD/data" --port="$port" \
    --pid-file="$temporary/pid" --innodb-temp-tablespaces-dir="$temporary" \
    --innodb-temp-data-file-path=../temporary/ibtmp1:12M:autoextend "$@"
}

feed_sql() { printf '%s\n' "$1" | private_client; }

# offline SQL: not an init file, because the server would also start after an error in that.
offline() {
  prepare
  with_private_server feed_sql "SET GLOBAL super_read_only = OFF; $1" ||
    refuse "MySQL could not prepare its data: $(tail -n 1 "$recipe_dir/errors")" "$(suggest logs "$volume")"
}

# reset_persisted NAME...: SET PERSIST overrides even the command line.
reset_persisted() {
  statements=''
  for name in $(printf '%s\n' "$@" | tr - _); do
    if as_user grep -qsF "\"$name\"" data/mysqld-auto.cnf; then statements="$statements RESET PERSIST IF EXISTS $name;"; fi
  done
  [ -z "$statements" ] || offline "$statements"
}

# Without auto.cnf the server gets a new UUID, and so new GTIDs.
leave_parent() {
  as_user rm -f data/auto.cnf
  offline 'RESET REPLICA ALL'
  # shellcheck disable=SC2086 # one argument per name
  reset_persisted $clone_names
}

change_option() { [ -z "$(option_lines "$1")" ] || reset_persisted "$1"; }

prepare() {
  rm -f temporary
  configure
  check_log_indexes
  ln -sr "$temporary" temporary # InnoDB takes only a relative path for ibtmp1
}

# The server has upgraded everything by the time it accepts a client.
upgrade_tables() { :; }

# As with MariaDB, each backtrack gets its own range of file numbers. The purged GTID is one that no
# replica has, so each fails instead of skipping the gap.
leave_history() {
  as_user rm -f data/auto.cnf
  if [ -z "$(find data/ -maxdepth 2 -name '*.index' -size +0 -print -quit)" ] || option_lines log-bin | grep -Eq '^(skip|disable)'; then
    offline 'RESET REPLICA ALL'
    return
  fi
  choose_binlog_range "$(in_data "$(setting log-bin)")"
  offline "RESET REPLICA ALL; RESET BINARY LOGS AND GTIDS TO $((range * 100000)); SET GLOBAL gtid_purged = CONCAT(UUID(), ':1')"
  notice "the binary log restarts at file $((range * 100000)); its replicas and other readers need a new copy of the data"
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
GRANT CONNECTION_ADMIN ON *.* TO '$supervisor'@localhost;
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
  if [ -n "$access" ]; then serve_with_tls; else report_exposure && run_server become; fi
}
