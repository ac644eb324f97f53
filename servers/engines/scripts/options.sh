# Applies the saved options: at a start, or to a server that is running.
#
# For a running server, a recipe defines these functions:
#   check_options     calls find_changed_options, and refuses what would keep the server from starting
#   can_reload NAME   whether the change may take effect without a restart
#   reload_options    applies $changed, or calls needs_restart

# Sets $applied to the options that the data has, and $changed to the names to apply.
find_changed_options() {
  applied='' changed='' repeated=$recipe_dir/repeated
  [ ! -f options ] || applied=$(cat options)
  if [ "$applied" = "$options" ] && [ ! -s "$repeated" ] && ! $cloned && ! $imported; then return; fi
  changed=$({
    { printf '%s\n' "$applied" | sort -u; printf '%s\n' "$options" | sort -u; } | sort | uniq -u
    if $imported; then printf '%s\n' "$options"; fi
    if [ -s "$repeated" ]; then printf '%s\n' "$options" | grep -xFf "$repeated" || [ $? = 1 ]; fi
    if $cloned; then printf '%s\n' "$options" | cut -f 1 | grep -xF "$clone_names" || [ $? = 1 ]; fi
  } | cut -f 1 | sort -u)
}

# for_changed FUNCTION: calls it with each name, in this shell.
for_changed() {
  while IFS= read -r option; do
    [ -z "$option" ] || "$1" "$option" </dev/null
  done <<NAMES
$changed
NAMES
}

# If the change fails, the next start applies these names again, whatever its options.
mark_changed_options() { store options "$(printf '%s\n' "$applied" "$changed")"; }

# An option is applied once, so that the engine's own commands can change the setting afterwards.
apply_options() {
  find_changed_options
  if [ -z "$changed" ] && [ "$applied" = "$options" ] && [ ! -s "$repeated" ]; then return; fi
  mark_changed_options
  (for_changed change_option)
  store options "$options"
  if [ -s "$repeated" ]; then
    sync options
    rm "$repeated"
    sync "$recipe_dir"
  fi
}

# refuse_option NAME WHY
refuse_option() {
  refuse "the option $1 is invalid: $2" "correct or omit it; if it is saved already, remove it with --reset"
}

needs_restart() {
  echo restart
  exit
}
restart_unless_reloadable() { can_reload "$1" || needs_restart; }

# The tasks `check` and `reload`, which run in the mount namespace of the server. Their $recipe_dir is
# inside $server_dir. The last line of output is the result.
change_running_options() {
  root=$(pwd -P) cloned=false imported=false
  [ -z "$user" ] || group=$(id -g "$user") temporary=/run/hexad/temporary
  if [ -f "$server_dir/token" ]; then
    exec 9<"$server_dir/access"
    access=/proc/self/fd/9 supervisor=hexad-supervisor token=$(cat "$server_dir/token")
  fi
  cd -P "$engine"
  check_own_links
  check_options
  [ "$task" = reload ] || needs_restart
  for_changed restart_unless_reloadable
  mark_changed_options
  [ -z "$changed" ] || reload_options
  store options "$options"
  sync options
  echo reloaded
  exit
}

# For `hexad ENGINE --show`. The recipe's print_version prints any text whose first number it is.
report_version() {
  $resumed || echo "${product:-$title} $(print_version | grep -o '[0-9][0-9a-z.]*' | head -n 1)" >"$recipe_dir/version"
}
