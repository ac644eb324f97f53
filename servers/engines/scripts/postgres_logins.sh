# PostgreSQL's functions for logins.sh.

login_names='hba_file|ident_file'

# The statements have password hashes. A library that fails to load must not prevent a reset.
run_unlogged() {
  single_user "$1" -c shared_preload_libraries= -c log_statement=none -c log_min_duration_statement=-1 \
              -c log_min_error_statement=panic >/dev/null
}

trusts_everybody() {
  as_user cat "$(setting hba_file)" | awk '{ sub(/#.*/, "") } NF && $NF != "trust" { is_strict = 1 }
    $1 $2 $3 == "hostallall" && $4 ~ /^(all|127\.0\.0\.1\/32)$/ { is_open = 1 } END { exit is_strict || !is_open }'
}

# save_rules DIRECTORY SETTING FILE: a file in the volume is copied, and any other is named.
save_rules() {
  path=$(setting "$2")
  line="$2 = '$(printf '%s' "$path" | sed "s/['\\\\]/&&/g")'"
  if inside_volume "$path"; then
    [ ! -e "$path" ] || as_user cat "$path" >"$1/$3"
  elif [ "$line" != "$(option_lines "$2" | tail -n 1)" ]; then
    printf '%s\n' "$line" >>"$1/closed"
  fi
}

# Where rules ask for a password, a role without one cannot log in, and so must not get the parent's.
save_accounts() {
  saved_roles='rolpassword IS NOT NULL'
  if ! trusts_everybody; then
    saved_roles="rolname !~ '^pg_'"
    : >"$1/closed"
    save_rules "$1" hba_file pg_hba.conf
    save_rules "$1" ident_file pg_ident.conf
  fi
  if in_recovery; then return; fi
  open_private
  run_unlogged "COPY (SELECT format('UPDATE pg_authid SET rolpassword = convert_from(decode(%L, ''hex''), ''SQL_ASCII''), \
    rolvaliduntil = to_timestamp(%L), rolcanlogin = %L WHERE encode(textsend(rolname), ''hex'') = %L', \
    encode(textsend(rolpassword), 'hex'), date_part('epoch', rolvaliduntil), rolcanlogin, encode(textsend(rolname), 'hex')) \
    FROM pg_authid WHERE $saved_roles) TO '$private/passwords'"
  as_user cat "$private/passwords" >"$1/passwords"
  as_user rm "$private/passwords"
}

restore_rules() {
  comment_out "$login_names"
  as_user tee -a data/postgresql.auto.conf <"$logins/closed" >/dev/null
  for file in pg_hba.conf pg_ident.conf; do
    [ -f "$logins/$file" ] || continue
    store "$file" "$(cat "$logins/$file")"
    mv -T "$file" "data/$file"
  done
}

run_passwords_sql() {
  if in_recovery; then
    notice "a server in recovery has the passwords of its source, not those from before the reset"
    return
  fi
  run_unlogged "$(cat "$logins/passwords")"
}
