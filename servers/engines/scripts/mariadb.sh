# MariaDB's functions for serve_script.h. docs/guides/mariadb-redis.md describes what they do.

data_files='ibdata1 aria_log_control *.ibd *.frm'

daemon=mariadbd client=mariadb

read_data_version() {
  for file in data/mariadb_upgrade_info data/mysql_upgrade_info version; do
    [ -n "$data_version" ] || [ ! -s "$file" ] || data_version=$(head -c 16 "$file" | cut -d . -f 1,2 | tr -cd 0-9.)
  done
}

read_version() {
  version=$(as_user "$programs/mariadbd" --no-defaults --version | sed -n 's/.* Ver \([0-9]*\.[0-9]*\).*/\1/p')
}

# Later lines win.
configure() {
  store hexad.cnf "$(
    printf '%s\n' '# Generated at each start. Use data/my.cnf.' '[mariadbd]' "$defaults"
    [ "$programs" = /usr/sbin ] || printf 'basedir="%s"\n' "${programs%/*}"
    if option_lines collation-server | grep -qi '="latin1_'; then echo character-set-server=latin1; fi
    [ ! -e data/my.cnf ] || printf '%s\n' "!include $PWD/data/my.cnf" '[mariadbd]'
    printf '%s\n' "$defaults" | grep -E '^(bind-address|socket)='
    echo skip-log-error
    clone_and_option_lines
  )"
  read_settings
  [ "$(setting wsrep-on)" != TRUE ] ||
    refuse "Galera is not supported: a clone or a backtracked server would rejoin with diverged data" \
           "$(suggest mariadb "$volume") -- --wsrep-on=OFF"
}

# InnoDB links to a table's DATA DIRECTORY with an .isl file.
check_table_links() {
  link=$(find data/ -name '*.isl' -print -quit)
  [ -z "$link" ] ||
    refuse "mariadb/$link links to $(as_user cat "$link"), which is outside volume $volume" \
           "$(suggest run "$volume") -- sh -c 'cp \"\$(cat \"\$0.isl\")\" \"\$0.ibd\" && chown --reference=\"\$0.isl\" \"\$0.ibd\" && rm \"\$0.isl\"' $(quoted "mariadb/${link%.isl}")"
}

# mariadb-install-db splits paths at spaces, so it gets a relative one.
make_data() {
  rm -f base-binlog detached
  configure
  set -- --datadir="./$1"
  for name in innodb-page-size innodb-data-file-path innodb-undo-tablespaces aria-block-size \
              lower-case-table-names; do
    set -- "$@" "--$name=$(setting "$name")"
  done
  [ "$programs" = /usr/sbin ] || set -- "$@" --basedir="${programs%/*}"
  as_user "$(tool mariadb-install-db)" --no-defaults "$@" --auth-root-authentication-method=normal \
          --skip-test-db --force
}

adopt_data() {
  configure
  system_file=$(setting innodb-data-home-dir)/$(setting innodb-data-file-path | cut -d : -f 1)
  for file in mysql/global_priv.frm "${system_file#/}"; do
    [ -e "data/$file" ] ||
      refuse "mariadb/data in volume $volume is not a complete MariaDB data directory: $file is missing" \
             "copy it again: $(suggest run "$volume") -- sh"
  done
  check_import mariadb-backup
  rm -f base-binlog detached
  notice "imported MariaDB $version data; its accounts still apply, and those that use unix_socket need -- --socket=PATH"
}

# detach_replication WHY: covers named connections too. The files keep the positions for the user.
detach_replication() {
  for name in relay-log-info-file master-info-file; do
    path=$(in_data "$(setting "$name")")
    directory=${path%/*} file=${path##*/}
    stem=${file%.*}
    for info in "$path" "$directory/$stem"-*"${file#"$stem"}" "$directory/multi-$file"; do
      if [ ! -f "$info" ] || [ ! -s "$info" ]; then continue; fi
      if $cloned; then strip_replication "$name" "$info"; fi
      as_user mv -T "$info" "$info.detached"
      [ "$name" != master-info-file ] ||
        notice "stopped replication, $1; CHANGE MASTER attaches it again, from gtid_slave_pos or the position in mariadb/$info.detached and the relay log's .info.detached"
    done
  done
}

# strip_replication SETTING FILE: a copy keeps neither the source's password nor its unapplied rows.
strip_replication() {
  if [ "$1" = master-info-file ]; then
    case ${2##*/} in multi-*) ;; *) as_user sed -i '6s/.*//' "$2" ;; esac
    return
  fi
  relay=$(in_data "$(as_user sed -n 2p "$2")")
  if inside_volume "$relay"; then as_user rm -f "${relay%.*}".[0-9][0-9][0-9][0-9][0-9][0-9]* "${relay%.*}.index"; fi
}

# run_offline SQL: the statements may write files to ../temporary/results. Unlike with_private_server,
# this loads the plugins of mysql.plugin, which crash recovery and the options may need. MariaDB would
# keep running after an error in its init-file, hence the handler.
run_offline() {
  clear_results
  as_user rm -rf "$temporary/results"
  as_user mkdir "$temporary/results"
  as_user tee "$temporary/init.sql" >/dev/null <<SQL
DELIMITER //
BEGIN NOT ATOMIC
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN SHUTDOWN; DO SLEEP(2); RESIGNAL; END;
  SET max_statement_time = 0;
  $own_session
  $1
  SELECT 1 INTO OUTFILE '../temporary/results/done';
  SHUTDOWN;
END//
SQL
  run_server as_user --skip-networking --socket=../temporary/socket --skip-slave-start \
             --event-scheduler=DISABLED --secure-file-priv= --sql-mode=
  [ -e "$temporary/results/done" ] || refuse "MariaDB could not prepare its data" "$(suggest logs "$volume")"
  for file in "$temporary"/results/*; do as_user cat "$file" >"$results/${file##*/}"; done
}

# Remote tables cannot be altered, and opening one may connect. So their engines are turned off.
leave_parent() {
  store detached "$(echo "$remote_engines" | tr '|' '\n')"
  prepare
  detach_replication "which belongs to the parent"
  run_offline "
  SELECT CONCAT(db, '.', name) FROM mysql.event WHERE status = 'ENABLED' INTO OUTFILE '../temporary/results/events';
  UPDATE mysql.event SET status = 'DISABLED' WHERE status = 'ENABLED';
  SELECT LOWER(plugin_name) FROM information_schema.plugins WHERE plugin_name REGEXP '^($remote_engines)\$'
    INTO OUTFILE '../temporary/results/engines';
  IF ROW_COUNT() > 0 THEN
    SELECT server_name FROM mysql.servers INTO OUTFILE '../temporary/results/servers';
    SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables
      WHERE engine REGEXP '^($remote_engines)\$' OR table_comment REGEXP '^Unknown storage engine .($remote_engines)'
      INTO OUTFILE '../temporary/results/tables';
  END IF;"
  finish_detaching
}

# For mysql_mask.sh. Without grant tables, read_only does not apply.
allow_writes() { :; }
list_prepared() { prepared=$(query "XA RECOVER FORMAT = 'SQL'") && printf '%s' "$prepared" | cut -f 4; }
drop_statistics() {
  query "SELECT DISTINCT CONCAT(db_name, '.', table_name) FROM mysql.column_stats; TRUNCATE mysql.column_stats"
}
list_versioned_tables() {
  query "SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables WHERE table_type = 'SYSTEM VERSIONED'"
}

# MariaDB cannot store settings itself, so configure writes all options at each start.
change_option() { attach_engine "$1"; }

prepare() {
  rm -f temporary
  configure
  check_table_links
  check_log_indexes
  ln -sr "$temporary" temporary # InnoDB takes only a relative path for ibtmp1
  as_user rm -f "$temporary"/ibtmp1
}

# run_server as_user|become [OPTION...]: the pid file's name is also the default name of the logs.
# INSTALL PLUGIN reads the configuration again from another directory, so its paths are absolute.
run_server() {
  runner=$1
  shift
  mark_upgrade
  [ -n "$(option_lines innodb-doublewrite)" ] ||
    case $(setting innodb-flush-method):$(setting innodb-data-file-buffering) in # the second is new in 11.0
      O_DIRECT*: | O_DIRECT*:FALSE) ;;
      *) set -- "$@" --innodb-doublewrite=ON ;;
    esac
  [ -n "$(option_lines innodb-temp-data-file-path)" ] ||
    set -- "$@" --innodb-temp-data-file-path=../temporary/ibtmp1:12M:autoextend
  "$runner" "$programs/mariadbd" --defaults-file="${private_config:-$PWD/hexad.cnf}" --datadir="$PWD/data" --port="$port" \
    --pid-file="$temporary/pid" --init-file="$temporary/init.sql" --skip-symbolic-links "$@"
}

upgrade_tables() { as_user "$(tool mariadb-upgrade)" --no-defaults --socket="$private/socket" --force; }

leave_history() {
  detach_replication "which would undo the backtrack"
  [ -z "$(setting log-bin)" ] || restart_binary_log
}

# The binary log has no timelines, so each backtrack gets its own range of file numbers and GTIDs. The
# old files must leave the index, or a GTID reader would skip the gap without an error; but crash
# recovery needs them first. With an empty index the server continues from the .state file and the
# highest file number.
restart_binary_log() {
  run_offline "SELECT @@log_bin_basename, @@log_bin_index, @@gtid_domain_id, @@server_id
               INTO OUTFILE '../temporary/results/binlog' FIELDS ESCAPED BY '';"
  IFS=$tab read -r base index domain server_id <"$results/binlog"
  base=$(in_data "$base")
  [ -e "$base.state" ] ||
    refuse "the binary log was not closed after its recovery" "$(suggest logs "$volume")"
  choose_binlog_range "$base"
  as_user truncate -s 0 "$(in_data "$index")"
  as_user touch "$base.$((range * 100000))"
  echo "$domain-$server_id-$((range * 1000000000000))" | as_user tee "$base.state" >/dev/null
  notice "the binary log restarts after file $((range * 100000)); its replicas and other readers need a new copy of the data"
}

# mariadb-install-db creates three more root accounts, which a password for root@localhost leaves open.
# Without name resolution root@localhost matches no TCP client, so each start copies it.
root_account_sql() {
  cat <<'SQL'
SET sql_log_bin = 0, sql_mode = '', sql_safe_updates = 0;
SET SESSION TRANSACTION READ WRITE;
SET @root = (SELECT Priv FROM mysql.global_priv WHERE User = 'root' AND Host = 'localhost');
SET @wildcard = (SELECT COUNT(*) FROM mysql.global_priv WHERE User = 'root' AND Host = '%');
DELETE FROM mysql.global_priv WHERE User = 'root' AND Host != 'localhost' AND @root IS NOT NULL
  AND (JSON_KEYS(Priv) = '["access"]'
       OR JSON_VALUE(Priv, '$.copied') = MD5(CONCAT_WS(' ', JSON_VALUE(Priv, '$.plugin'),
                                                       JSON_VALUE(Priv, '$.authentication_string'))));
INSERT IGNORE INTO mysql.global_priv SELECT '127.0.0.1', 'root',
  JSON_SET(@root, '$.copied', MD5(CONCAT_WS(' ', JSON_VALUE(@root, '$.plugin'),
                                            JSON_VALUE(@root, '$.authentication_string'))))
  FROM DUAL WHERE @@skip_name_resolve AND @root IS NOT NULL AND @wildcard = 0;
FLUSH PRIVILEGES;
SET sql_log_bin = 1, sql_mode = DEFAULT;
SQL
}

# MariaDB admits clients after an error in its init-file, so the handler stops it instead, and waits
# because SHUTDOWN is asynchronous. Accounts without a password are locked. 32832 is RELOAD and SUPER.
secure_accounts_sql() {
  native='"plugin":"mysql_native_password","password_lifetime":0,"authentication_string"'
  cat <<SQL
DELIMITER //
BEGIN NOT ATOMIC
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN SHUTDOWN; DO SLEEP(2); RESIGNAL; END;
  SET sql_log_bin = 0, sql_log_off = 1, sql_mode = '', sql_safe_updates = 0, max_statement_time = 0;
  SET SESSION TRANSACTION READ WRITE;
  SET @root = '{"access":18446744073709551615,$native:"$password_hash"}';
  DELETE FROM mysql.global_priv WHERE User IN ('', '$supervisor');
  UPDATE mysql.global_priv SET Priv = @root WHERE User = 'root';
  REPLACE INTO mysql.global_priv VALUES ('%', 'root', @root), ('localhost', 'root', @root),
    ('localhost', '$supervisor', '{"access":32832,$native:"$token_hash"}');
  UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '\$.account_locked', TRUE)
    WHERE NOT JSON_EXISTS(Priv, '\$.is_role')
      AND (IFNULL(JSON_VALUE(Priv, '\$.authentication_string'), '') = ''
             AND IFNULL(JSON_VALUE(Priv, '\$.plugin'), '') NOT IN ('unix_socket', 'pam', 'gssapi')
           OR JSON_COMPACT(JSON_EXTRACT(Priv, '\$.auth_or'))
             REGEXP '(_password|ed25519)"(,"authentication_string":"")?[}]');
  FLUSH LOCAL PRIVILEGES;
END//
SQL
}

# The command line overrides the configuration.
serve_with_tls() {
  check_passwords_apply
  report_pinned 'bind-address|socket|ssl|ssl-(cert|key|cipher)|tls-version|require-secure-transport|proxy-protocol-networks'
  secure_accounts_sql | (umask 077 && as_user tee "$temporary/init.sql" >/dev/null)
  # Otherwise port checks would lock out the machine that runs doctor, and one client's failed
  # handshakes all clients of an endpoint.
  if $public_endpoint || [ "$(setting max-connect-errors)" = 100 ]; then set -- --max-connect-errors=4294967295; fi
  give_way
  run_server become "$@" --bind-address='*' --socket="$access/run/socket" --require-secure-transport=ON \
             --ssl-cert="$access/tls.pem" --ssl-key="$access/tls.pem" --ssl-cipher='HIGH:!aNULL' --ssl \
             --tls-version=TLSv1.2,TLSv1.3 --proxy-protocol-networks=
}

serve() {
  report_durability
  [ "$(setting debug-no-sync)" != TRUE ] || warn_not_durable debug-no-sync
  [ -z "$(option_lines pid-file)" ] || notice "pid-file is ignored: a clone would overwrite it"
  [ "$(setting symbolic-links)" = FALSE ] ||
    notice "symbolic-links is ignored: DATA DIRECTORY would put tables outside the volume"
  if [ -n "$access" ]; then
    serve_with_tls
    return
  fi
  report_exposure
  [ "$(setting skip-name-resolve)" = FALSE ] ||
    notice "with skip-name-resolve, root logs in as root@127.0.0.1: a new password of root@localhost applies after a restart"
  own_sql=$(setting init-file)
  [ -z "$own_sql" ] || own_sql=$(as_user cat "$(in_data "$own_sql")") ||
    refuse "cannot read the init-file $(setting init-file)" "$(suggest mariadb "$volume" --reset init-file)"
  {
    [ "$(setting skip-grant-tables)" = TRUE ] || root_account_sql
    [ "$(setting skip-grant-tables)" = TRUE ] || mariadb_pause_account_sql
    printf '%s\n' "$own_sql"
  } | as_user tee "$temporary/init.sql" >/dev/null
  give_way
  run_server become
}
