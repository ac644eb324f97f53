# What PostgreSQL's data remembers of the server that it came from: its superuser's name, and its port.

# Runs before any server does. Debian's clusters have their port in postgresql.conf, and a base backup has no postmaster.opts.
find_last_port() {
  last_port=''
  [ ! -f data/postmaster.opts ] || last_port=$(sed -n 's/.*"port=\([0-9]*\)".*/\1/p' data/postmaster.opts)
  if [ -z "$last_port" ] && [ -f data/postgresql.conf ]; then
    last_port=$(sed -n "s/^port[ =']*\([0-9]*\).*/\1/p" data/postgresql.conf | tail -n 1)
  fi
  store port "${last_port:-5432}"
}

# pg_cron stores the server's port in each job, and connects there to run it. The port changes with
# --port, and when an endpoint is added or removed. The table's trigger needs a running server.
move_cron_jobs() {
  if in_recovery || has_text port "$port"; then return; fi
  case $(setting shared_preload_libraries) in *pg_cron*)
    rows=$(single_user "COPY (SELECT 'cron', datname FROM pg_database \
                        WHERE datname = coalesce(current_setting('cron.database_name', true), 'postgres')) TO STDOUT")
    cron_database=$(tagged cron "$rows")
    [ -z "$cron_database" ] ||
      in_database "$cron_database" "DO 'BEGIN IF EXISTS (SELECT FROM pg_extension WHERE extname = ''pg_cron'') THEN \
                  UPDATE cron.job SET nodeport = $port WHERE nodeport = 0$(tr -cd 0-9 <port) \
                  AND nodename ~ ''^(localhost\$|127[.]|::1\$|/|\$)''; END IF; END'" \
                  -c session_replication_role=replica -c lock_timeout=1s >/dev/null
  esac
  store port "$port"
}

# Imported data may lack the role postgres. Its first superuser always has the OID 10.
find_superuser() {
  if rows=$(single_user "SELECT rolname FROM pg_authid WHERE oid = 10 OR rolname = 'postgres' \
                         ORDER BY rolname <> 'postgres' LIMIT 1"); then
    store superuser "$(printf '%s\n' "$rows" | sed -n 's/.*rolname = "\(.*\)".*/\1/p')"
  else
    notice "the superuser's name could not be read, so Hexad assumes postgres"
  fi
}

# Tells probes, replicas and printed commands whom to log in as (superuser.h). On hosts, the clients'
# password files name postgres, so that role is created instead, and set_password gives it the password.
choose_superuser() {
  login=postgres
  if [ -e imported ]; then
    [ -f superuser ] || in_recovery || find_superuser
    [ ! -f superuser ] || IFS= read -r login <superuser
  fi
  if [ -n "$access" ] && [ "$login" != postgres ]; then
    single_user "DO 'BEGIN IF to_regrole(''postgres'') IS NULL THEN CREATE ROLE postgres SUPERUSER; END IF; END'" >/dev/null
    notice "the imported data had no role postgres, so it was created as a superuser beside $login"
    login=postgres
    store superuser postgres
  fi
  printf '%s' "$login" >"$recipe_dir/superuser"
}
