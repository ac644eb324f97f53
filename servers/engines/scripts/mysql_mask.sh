# --init-sql for MariaDB and MySQL. The file may mask values, so the server's other copies of them go too.
# Each recipe defines allow_writes, list_prepared, drop_statistics and list_versioned_tables.

run_sql_file() {
  clear_results
  with_private_server apply_sql_file "$1" || fail_init_script
  # The file may have changed root's password, so this needs another start.
  [ ! -s "$results/versioned" ] || with_private_server delete_row_history || fail_init_script
  remove_binary_logs
  report prepared 'rolled back prepared XA transactions before --init-sql'
  report statistics 'deleted column statistics, which hold values from before --init-sql' 'ANALYZE TABLE collects new ones'
  report versioned 'deleted the history of system-versioned tables, which holds values from before --init-sql'
}

# Prepared transactions would block the file with their locks, and hold rows that it cannot see.
apply_sql_file() {
  allow_writes &&
    list_prepared >"$results/prepared" &&
    query "$(sed 's/.*/XA ROLLBACK &;/' "$results/prepared")" &&
    drop_statistics >"$results/statistics" &&
    query 'TRUNCATE mysql.general_log; TRUNCATE mysql.slow_log' &&
    list_versioned_tables >"$results/versioned" &&
    query "SELECT IFNULL(@@log_bin_index, ''); SELECT IFNULL(@@relay_log_basename, '')" >"$results/logs" &&
    feed_sql_file "$1"
}

# Loading the privileges enables statements for accounts. The client would roll back an open transaction
# without an error, but SET TRANSACTION fails in one.
feed_sql_file() {
  { cat "$1" && printf '\n;\nSET TRANSACTION READ WRITE;\n'; } |
    private_client --init-command='FLUSH LOCAL PRIVILEGES' --skip-reconnect
}

delete_row_history() {
  run_generated "SELECT CONCAT('DELETE HISTORY FROM ', $(sql_name table_schema), '.', $(sql_name table_name), ';')
                 FROM information_schema.tables WHERE table_type = 'SYSTEM VERSIONED'"
}

# PURGE would miss the files that a backtrack or an earlier log-bin left. The last file of each log stays,
# empty, so that no number is used twice. Relay logs exist only if the user has attached replication again.
remove_binary_logs() {
  { IFS= read -r index && IFS= read -r relay; } <"$results/logs"
  relay=$(realpath -m -- "$(in_data "$relay")")
  [ -z "$index" ] || as_user truncate -s 0 "$(in_data "$index")"
  find "$(realpath data)" -type f -size +3c -regex '.*[.][0-9][0-9][0-9][0-9][0-9][0-9]+' | sort -V >"$results/numbered"
  previous=''
  while IFS= read -r log; do
    case $log in "$relay"[.-]* | *-relay-bin[.-]*) continue ;; esac
    [ "$(as_user od -An -tx1 -j 1 -N 3 "$log")" = ' 62 69 6e' ] || continue # "bin"
    as_user truncate -cs 0 "${log%.*}.index" "$log"
    as_user rm -f "$log.idx"
    [ "${previous%.*}" != "${log%.*}" ] || as_user rm "$previous"
    previous=$log
  done <"$results/numbered"
  [ -z "$previous" ] || notice 'deleted the binary logs, which hold values from before --init-sql'
}
