# MariaDB's and MySQL's functions for logins.sh. All their rules are in the table of accounts.

login_names=''

# Sets $accounts to that table, and the other variables to SQL for one of its rows. $copy_login computes
# an assignment that gives the same way to log in to another row.
describe_accounts() {
  if [ "$engine" = mysql ]; then
    accounts=mysql.user
    is_open="authentication_string = '' AND plugin LIKE '%password' AND account_locked = 'N'"
    lock="account_locked = 'Y'"
    copy_login="'plugin = x''', HEX(plugin), ''', authentication_string = x''', HEX(authentication_string),
      ''', account_locked = ''', account_locked, ''', ssl_type = ''', ssl_type, ''''"
  else
    accounts=mysql.global_priv
    is_open="IFNULL(JSON_VALUE(Priv, '\$.authentication_string'), '') = '' AND NOT JSON_EXISTS(Priv, '\$.is_role')
      AND IFNULL(JSON_VALUE(Priv, '\$.plugin'), '') NOT IN ('unix_socket', 'pam', 'gssapi')
      AND IFNULL(JSON_EXTRACT(Priv, '\$.account_locked'), '') != 'true'"
    lock="Priv = JSON_SET(Priv, '\$.account_locked', TRUE)"
    copy_login="'Priv = JSON_MERGE_PATCH(Priv, ''{\"auth_or\": null, \"account_locked\": null}'', CONVERT(x''',
      HEX(JSON_REMOVE(Priv, '\$.access', '\$.version_id', '\$.default_role')), ''' USING utf8mb4))'"
  fi
}

# If root needed a password, an account that only the parent has must not do without one.
dump_accounts() {
  describe_accounts
  closed=$(private_client -NBe "SELECT COUNT(*) = 0 FROM $accounts WHERE User = 'root' AND $is_open") || return 1
  if [ "$closed" = 1 ]; then
    : >"$1/closed"
    echo "UPDATE $accounts SET $lock WHERE $is_open;" >"$1/passwords"
  fi
  private_client -NBre "SELECT CONCAT('UPDATE $accounts SET ', $copy_login,
      ' WHERE HEX(User) = ''', HEX(User), ''' AND HEX(Host) = ''', HEX(Host), ''';')
    FROM $accounts WHERE ($closed OR NOT ($is_open)) AND User NOT REGEXP '^(mysql[.]|mariadb[.]|hexad)'" >>"$1/passwords"
}

save_accounts() {
  with_private_server dump_accounts "$1" ||
    refuse "its accounts cannot be read: $(tail -n 1 "$recipe_dir/errors")" "$(suggest logs "$volume")"
}

restore_rules() { :; }

feed_passwords() { allow_writes && query "$(cat "$logins/passwords")"; }

run_passwords_sql() {
  with_private_server feed_passwords ||
    refuse "the passwords from before its reset cannot be set: $(tail -n 1 "$recipe_dir/errors")" "$(suggest logs "$volume")"
}
