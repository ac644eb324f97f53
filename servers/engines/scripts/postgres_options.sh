# PostgreSQL's functions for options.sh.

print_version() { as_user "$programs/postgres" --version; }

# try_configuration TEXT SETTING DATA: prints the setting as PostgreSQL reads it, without a start. On hosts,
# the certificate is Hexad's.
try_configuration() {
  store option.conf "$1"
  result=0
  as_user "$programs/postgres" -C "$2" -D "$3" -c config_file="$PWD/option.conf" ${access:+--ssl=off} \
          2>"$recipe_dir/errors" || result=1
  rm option.conf
  return "$result"
}

check_option() {
  lines=$(option_lines "$1")
  if [ -z "$lines" ] || [ "$1" = config_file ]; then return; fi
  try_configuration "$lines" port "$temporary" >/dev/null || refuse_option "$1" "$(errors)"
}

option_pattern() { printf '%s' "$1" | sed 's/[.$]/[&]/g'; }

# A new value replaces that of ALTER SYSTEM, but only after PostgreSQL has accepted it.
change_option() {
  check_option "$1"
  [ -z "$(option_lines "$1")" ] || comment_out "$(option_pattern "$1")" postgresql.auto.conf
}

override_in_trial() {
  [ -z "$(option_lines "$1")" ] || as_user sed -Ei "/^$(option_pattern "$1")[ =]/Id" "$trial/postgresql.auto.conf"
}

# To compute shared_memory_size, PostgreSQL 15 and later compare the settings with each other and load the
# libraries. That locks the data directory, so it gets one with only the user's files, such as certificates.
# A library may need the real data: therefore a failure counts only if the present settings pass.
check_configuration() {
  trial=$temporary/trial
  # shellcheck disable=SC2016 # the inner shell expands it
  as_user sh -ec 'rm -rf "$1"; mkdir -m 700 "$1" "$1/global"; cd data
    cp PG_VERSION "$1"; cp global/pg_control "$1/global"; : >"$1/postgresql.auto.conf"
    [ ! -e postgresql.auto.conf ] || cp postgresql.auto.conf "$1"
    find . -mindepth 1 -maxdepth 1 -regextype egrep ! -regex "./($2|postgresql.auto.conf)" -exec ln -sr -t "$1" {} +' \
    sh "$trial" "$postgres_entries"
  for_changed override_in_trial
  configuration=$(print_configuration)
  probe=port
  if try_configuration "$(cat hexad.conf)" shared_memory_size "$trial" >/dev/null; then probe=shared_memory_size; fi
  try_configuration "$configuration" "$probe" "$trial" >/dev/null ||
    refuse "its configuration would be invalid: $(errors)" "correct the options, or the files in postgres/data"
  if [ -z "$access" ] && [ -n "$(option_lines hba_file)" ]; then
    rules=$(try_configuration "$configuration" hba_file "$trial")
    as_user test -r "$rules" || refuse_option hba_file "user ${user:-$(id -u)} cannot read $rules"
  fi
  as_user rm -r "$trial"
}

check_options() {
  find_programs
  find_changed_options
  for_changed check_option
  if wants_parallel_query; then find_module; fi
  check_configuration
}

# The list lacks the settings of extensions. A start checks or reports those that are named here, and
# PostgreSQL would only log a certificate that it cannot reload.
can_reload() {
  case $1 in
    fsync | synchronous_commit | full_page_writes | password_encryption | archive_* | primary_* | restore_command | ssl*) return 1 ;;
  esac
  as_user "$programs/postgres" --describe-config | cut -f 1,2 | grep -v "${tab}postmaster" | cut -f 1 | grep -iqxF "$1"
}

# On hosts, `serve` has added lines after the port.
reload_options() {
  added=$(sed '1,/^port = [0-9]/d' hexad.conf)
  for_changed change_option
  configure
  [ -z "$added" ] || printf '%s\n' "$added" >>hexad.conf
  as_user "$programs/pg_ctl" reload --silent --pgdata=data
}
