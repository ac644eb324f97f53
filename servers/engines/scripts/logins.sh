# Carries a local branch's passwords and login rules over a reset, which replaces the data that has them.
#
# The task `save-logins` runs on the old data, and writes the directory $logins outside the volume:
#   id          random; the volume's file `logins` has it once the data has these logins
#   closed      exists if the branch did not admit everybody. Otherwise the parent's rules apply.
#   options     the applied options among the recipe's $login_names
#   passwords   SQL that sets the passwords of those accounts that the new data has too
#
# A recipe defines save_accounts DIRECTORY, restore_rules, and run_passwords_sql if it saves any.

logins=$recipe_dir/logins

# Data that has never been served has no logins of its own. Those of an earlier reset stay.
exit_unless_served() { grep -qs "^$timeline " "$engine/lineage" || exit 0; }

save_logins() {
  rm -rf "$logins.new"
  mkdir -m 700 "$logins.new"
  save_accounts "$logins.new"
  printf '%s\n' "$options" | sed -En "/^($login_names)$tab/p" >"$logins.new/options"
  cat /proc/sys/kernel/random/uuid >"$logins.new/id"
  sync "$logins.new"/* "$logins.new"
  rm -rf "$logins"
  mv -T "$logins.new" "$logins"
  sync "$recipe_dir"
  store logins "$(cat "$logins/id")"
  exit
}

lacks_saved_logins() { [ -f "$logins/id" ] && ! { [ -f logins ] && has_text "$logins/id" "$(cat logins)"; }; }

# Before apply_options, which then applies only what has changed since the reset.
restore_login_rules() {
  if ! lacks_saved_logins || [ ! -e "$logins/closed" ]; then return; fi
  restore_rules
  store options "$([ ! -f options ] || sed -E "/^($login_names)$tab/d" options; cat "$logins/options")"
}

# Before --init-sql, which may set passwords too.
restore_passwords() {
  lacks_saved_logins || return 0
  [ ! -s "$logins/passwords" ] || run_passwords_sql
  store logins "$(cat "$logins/id")"
}
