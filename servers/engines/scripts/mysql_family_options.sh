# MariaDB's and MySQL's functions for options.sh.

print_version() { as_user "$programs/$daemon" --no-defaults --version | sed 's/.* Ver //'; }

# Only the data lists the installed plugins, so the check gets those that the server has loaded. It cannot
# load MySQL's components, whose options have a dot.
check_option_names() {
  maps=$(as_user cat "/proc/$(as_user cat "$temporary/pid")/maps")
  plugins=$(printf '%s\n' "$maps" | grep -F " $(realpath -m "$(setting plugin-dir)")/" |
            sed -n 's,.*/\([^/]*\.so\).*,\1,p' | sed '/^component_/d' | sort -u | paste -sd ';')
  if [ "$engine" = mysql ]; then set -- --validate-config; else set -- --help --verbose; fi
  unknown=$(as_user "$programs/$daemon" --defaults-file=./hexad.cnf --datadir="$temporary/probe" \
                    ${plugins:+"--plugin-load-add=$plugins"} "$@" 2>&1 >/dev/null |
            sed -En "s/.*\[ERROR\].* unknown (variable|option) '-*([^=.']*)[='].*/\2/p" | head -n 1)
  [ -z "$unknown" ] || refuse_option "$unknown" "$title has no such setting"
}

# The server reads hexad.cnf only at a start, which writes it again.
check_options() {
  find_programs
  find_changed_options
  configure
  check_option_names
  [ -z "$access" ] || check_passwords_apply
}

# A start checks, reports or derives something from the settings that are named here. The server's list
# of settings shows only simple values exactly, and not the defaults that it computes. After a
# SET GLOBAL, a server with an endpoint would no longer pause.
can_reload() {
  [ -z "$replicas" ] || return 1
  case $1 in
    sync-* | flush | innodb-flush-* | innodb-doublewrite | innodb-*-file-* | aria-* | wsrep-* | event-scheduler | ssl* | \
    character-set-* | collation-* | require-secure-transport | proxy-protocol-networks | max-connect-errors | init-*) return 1 ;;
  esac
  [ -n "$(option_lines "$1")" ] && ! option_lines "$1" | grep -qF "\\" &&
    setting "$1" | grep -Eqx '[A-Za-z0-9_,.:+-]+'
}

set_global_sql() {
  variable=$(printf '%s' "$1" | tr - _) value=$(setting "$1")
  printf '%s\n' "$value" | grep -Eqx '[0-9]+(\.[0-9]+)?|TRUE|FALSE' || value="'$value'"
  echo "SET GLOBAL $variable = $value;"
  [ "$engine" != mysql ] || echo "RESET PERSIST IF EXISTS $variable;"
}

run_as_administrator() (
  if [ -n "$access" ]; then
    export MYSQL_PWD="$token"
    set -- --socket="$access/run/socket" --user="$supervisor"
  else
    set -- --host=127.0.0.1 --port="$port" --user=root
  fi
  as_user "$(tool "$client")" --no-defaults --connect-timeout=3 "$@"
)

# The strict mode rejects a value that the server would adjust. A local root may need a password.
reload_options() {
  statements=$(for_changed set_global_sql)
  printf '%s\n' "SET sql_mode = 'STRICT_ALL_TABLES';" "$statements" | run_as_administrator >/dev/null 2>&1 || needs_restart
}
