# For a local server behind an endpoint, which has taken over $public_port on 127.0.0.1. Without one,
# that is 0 and $pause_hash is empty (pause_login.h).

# keep_addresses NAME ADDRESSES: names the loopback ones for the endpoint (loopback_relays.h), which may
# read the file at any time. The others move to $port.
keep_addresses() {
  [ "$public_port" != 0 ] || return 0
  if [ "$2" = 127.0.0.1 ]; then
    [ ! -e "$recipe_dir/loopback" ] || rm "$recipe_dir/loopback"
    return
  fi
  ipv6=''
  if grep -Eqs '^0{31}1 ' /proc/net/if_inet6; then ipv6='[::1]'; fi
  printf '%s\n' "$2" | tr ', ' '[\n*]' | tr -d '"' |
    sed -En "s/^-//; /^127[.]0[.]0[.]1\$/d; /^127[.][0-9.]+\$/p; s/^(localhost|::1|::|(::)?[*])\$/$ipv6/Ip" >"$recipe_dir/loopback.new"
  mv -T "$recipe_dir/loopback.new" "$recipe_dir/loopback"
  if is_public "$2"; then
    notice "its endpoint takes only loopback addresses; with $1 $2, other machines must use port $port"
  fi
}

# The name of PostgreSQL's socket has the port.
link_postgres_sockets() {
  [ "$public_port" != 0 ] || return 0
  [ -n "$(option_lines unix_socket_directories)" ] ||
    grep -qsi '^unix_socket_directories' data/postgresql.auto.conf || return 0
  setting unix_socket_directories | tr , '\n' | sed -E 's/^ *"?//; s/"? *$//; /^$/d' | while IFS= read -r sockets; do
    case $sockets in
      /*) if as_user ln -sfT ".s.PGSQL.$port" "$sockets/.s.PGSQL.$public_port"; then continue; fi ;;
    esac
    notice "the Unix socket in $sockets has port $port instead of $public_port"
  done
}

# 67108865 is the privileges SELECT and EVENT. CREATE USER would fail under a password policy.
mariadb_pause_account_sql() {
  [ -z "$pause_hash" ] || cat <<SQL
SET sql_log_bin = 0;
SET SESSION TRANSACTION READ WRITE;
REPLACE INTO mysql.global_priv VALUES ('127.0.0.1', '$pause_user', '{"access":67108865,"plugin":"mysql_native_password","password_lifetime":0,"authentication_string":"$pause_hash"}');
FLUSH LOCAL PRIVILEGES;
SET sql_log_bin = 1;
SQL
}

# Prints the option that creates the account, unless the user has an init-file.
mysql_pause_account_option() {
  if [ -z "$pause_hash" ] || [ -n "$(setting init-file)" ]; then return; fi
  as_user tee "$temporary/pause.sql" >/dev/null <<SQL
SET sql_log_bin = 0;
DROP USER IF EXISTS '$pause_user'@'127.0.0.1';
CREATE USER '$pause_user'@'127.0.0.1' IDENTIFIED WITH caching_sha2_password AS '$pause_hash' PASSWORD EXPIRE NEVER;
GRANT SELECT, EVENT ON *.* TO '$pause_user'@'127.0.0.1';
SQL
  printf '%s' "--init-file=$temporary/pause.sql"
}
