# Redis's functions for logins.sh. Its configuration has the passwords, or names the file that has them.

login_names="requirepass|aclfile|user [^$tab]*"

save_accounts() {
  rules=$(printf '%s\n' "$config" | sed -En "/^($login_names)$tab/p")
  acl=$(setting aclfile)
  # CONFIG REWRITE stores a rule for the default user, even if it admits everybody.
  if [ -z "$(setting requirepass)$acl" ] && ! printf '%s\n' "$rules" | grep '^user ' | grep -Eqv "^user default$tab.* on .*nopass"; then
    return
  fi
  printf '%s\n' "$rules" >"$1/closed"
  if [ -n "$acl" ] && (cd data && inside_volume "$acl"); then (cd data && as_user cat -- "$acl") >"$1/acl"; fi
}

restore_rules() {
  load_config
  config=$(printf '%s\n' "$config" | without "$login_names" && cat "$logins/closed")
  [ ! -f "$logins/acl" ] || (cd data && as_user tee -- "$(setting aclfile)") <"$logins/acl" >/dev/null
  save_config
}
