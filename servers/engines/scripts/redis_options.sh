# Redis's functions for options.sh.

print_version() { printf '%s\n' "$banner"; }

# Changes $config.
set_option() {
  set_lines "$1" "$(option_lines "$1")"
  # CONFIG REWRITE stores the default user's password in a rule, which overrides requirepass.
  rule=$(lines_of 'user default')
  if [ "$1" = requirepass ] && [ -n "$rule" ] && [ -z "$(option_lines 'user default')" ]; then
    password=$(lines_of requirepass | tail -n 1 | arguments | sed -E "s/^[\"']?/&>/")
    [ -n "$(setting requirepass)" ] || password=nopass
    set_lines 'user default' "${rule%% resetpass *} resetpass $password"
  fi
}

change_option() {
  load_config
  set_option "$1"
  save_config
}

# Without find_programs, which would record that another version has the data.
check_options() {
  find_version ''
  [ -z "$(option_lines include)" ] || expand_includes
  [ -z "$options" ] || validate "$options"
  find_changed_options
  [ -n "$access" ] || return 0
  load_config
  for_changed set_option
  check_access_settings
}

# A start checks or reports the settings that are named here, and closes the sessions of an old password.
# Replicas get their options when they start, CONFIG SET can prevent a pause, and only a start restores a default.
can_reload() {
  [ -z "$replicas" ] && [ -n "$(option_lines "$1")" ] &&
    ! printf '%s\n' "$1" | grep -Eqx "$access_names|user .*|.*append.*|save|dbfilename|replicaof|loglevel|(cluster|enable|tls)-.*"
}

call_as_administrator() (
  if [ -n "$access" ]; then
    password=$token
    set -- -s "$access/run/socket" --user "$supervisor"
  else
    load_config
    password=$(setting requirepass)
    set -- -h 127.0.0.1 -p "$port"
  fi
  [ -z "$password" ] || export REDISCLI_AUTH="$password"
  as_user "$tools-cli" "$@"
)

# Redis rejects a setting that needs a restart. A local one may also have renamed or forbidden CONFIG.
reload_options() {
  commands=$(for_changed option_lines | sed 's/^/CONFIG SET /')
  responses=$(printf '%s\n' "$commands" | call_as_administrator 2>&1) || needs_restart
  [ "$responses" = "$(printf '%s\n' "$commands" | sed 's/.*/OK/')" ] || needs_restart
  for_changed change_option
}
