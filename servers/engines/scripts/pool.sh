# PostgreSQL's prepare_pool for a server with a pool (pool_access.h).

# Lists the rules that can match a TCP connection from 127.0.0.1 without TLS, as the pool's are.
# PgBouncer would skip a rule that it does not understand, so those are marked.
pool_rules_sql() {
  paste -sd ' ' <<SQL
COPY (SELECT $hba_checksum UNION ALL (
  SELECT CASE WHEN auth_method IN ('trust', 'reject', 'md5', 'scram-sha-256')
                AND (netmask IS NOT NULL OR address IN ('all', 'samehost', 'samenet', 'localhost'))
                AND NOT database && '{samerole,samegroup}'
                AND NOT EXISTS (SELECT FROM unnest(database || user_name) name WHERE name ~ '[^A-Za-z0-9_.-]')
              THEN concat_ws(' ', 'host', array_to_string(array_remove(database, 'replication'), ','),
                             array_to_string(user_name, ','), '127.0.0.1/32', auth_method)
              ELSE 'unsupported ' || line_number END
  FROM pg_hba_file_rules
  WHERE type IN ('host', 'hostnossl', 'hostnogssenc') AND database <> '{replication}'
    AND CASE WHEN netmask IS NULL THEN true WHEN family(address::inet) <> 4 THEN false
             ELSE address::inet & netmask::inet = '127.0.0.1'::inet & netmask::inet END
  ORDER BY line_number)) TO '$temporary/pool-rules'
SQL
}

# Whether the rules admit the pool's role, and without a password only if they trust everybody.
pool_role_is_safe() {
  awk -v role="$pool_role" 'NR > 1 {
      if ($5 != "trust") is_strict = 1
      if ($2 == "all" && $3 == "all" && !is_strict) trusts_all = 1
      if (is_decided || ("," $3 ",") !~ (",(all|" role "),")) next
      if ($5 != "reject") is_admitted = 1
      if ($5 == "trust") is_trusted = 1
      if (("," $2 ",") ~ /,all,/) is_decided = 1
    }
    END { exit !(is_admitted && (trusts_all || !is_trusted)) }' "$recipe_dir/pool-rules.new"
}

# The role's search_path overrides a database's, with which its owner could run code as that role.
prepare_pool() {
  ! in_recovery ||
    refuse "a server in recovery cannot create the pool's role" "$(suggest postgres "$volume" --no-pool)"
  store pool ''
  single_user "DO 'BEGIN IF to_regrole(''$pool_role'') IS NULL THEN CREATE ROLE $pool_role; END IF; END'
    ALTER ROLE $pool_role SUPERUSER LOGIN VALID UNTIL 'infinity' PASSWORD '$pool_hash'
    ALTER ROLE $pool_role SET search_path = pg_catalog, pg_temp
    $([ -n "$access" ] || pool_rules_sql)" \
    -c log_statement=none -c log_min_duration_statement=-1 -c log_min_error_statement=panic >/dev/null
  [ -z "$access" ] || return 0
  as_user cat "$temporary/pool-rules" >"$recipe_dir/pool-rules.new"
  as_user rm "$temporary/pool-rules"
  line=$(sed -n 's/^unsupported //p' "$recipe_dir/pool-rules.new" | head -n 1)
  [ -z "$line" ] ||
    refuse "the pool cannot apply line $line of pg_hba.conf: it supports only plain names, IP addresses, and the methods trust, reject, md5 and scram-sha-256" \
           "change that line, or run $(suggest postgres "$volume" --no-pool)"
  pool_role_is_safe ||
    refuse "pg_hba.conf must admit the pool's superuser $pool_role, and must require its password" \
           "make this its first line: host all $pool_role all scram-sha-256"
  mv "$recipe_dir/pool-rules.new" "$recipe_dir/pool-rules"
}
