# Keeps a copy of PostgreSQL's data from acting on the original's surroundings, and a mask from leaving
# old values behind (docs/guides/postgres.md, Clones).
#
# All SQL runs in single-user mode, which has no background workers, event triggers or per-database
# settings, and also opens a database that allows no connections.

# tagged TAG TEXT: prints the rows of COPY TO STDOUT whose first column is TAG, without that column.
tagged() { printf '%s\n' "$2" | sed -n "s/^\\(backend> \\)*$1$tab//p"; }

# notice_list MESSAGE LINES: hosts keep notices in a register, so the list is cut.
notice_list() {
  [ -n "$2" ] || return 0
  notice "$1: $(printf '%s\n' "$2" | awk 'NR <= 10 { printf "%s%s", (NR > 1 ? ", " : ""), $0 }
                                          END { if (NR > 10) printf " and %d more", NR - 10 }')"
}

# The settings' lines are deleted, because they may hold credentials. clone.conf masks those of files
# outside the volume, also after ALTER SYSTEM RESET.
leave_parent() {
  drop_slots "which belong to the parent"
  rm -f full-pages.conf
  active="^[[:space:]]*($(printf '%s\n' "$clone_names" | paste -sd '|'))[[:space:]=']"
  commented="^[[:space:]#]*((archive|restore|recovery)[a-z_]*_command|primary_conninfo)[[:space:]=]*'[^']"
  notice_list "cleared the parent's settings, which you can set anew" "$(
    as_user find . -maxdepth 3 -type f -name '*.conf' ! -path ./clone.conf -exec grep -Eioh "$active" {} + |
      tr -cd 'A-Za-z_\n' | sort -u
  )"
  as_user find data/ -maxdepth 2 -type f -name '*.conf' -exec sed -Ei "/$active|$commented/Id" {} +
  store_clone_settings "$clone_settings"
  store inherited-subscriptions ''
}

# It leaves out settings that this version lacks.
store_clone_settings() {
  known=$(as_user "$programs/postgres" --describe-config | cut -f 1 | sed 's/.*/^& =/')
  store clone.conf "$(printf '%s\n' "$1" | grep "$known")"
}

# in_database NAME SQL [OPTION...]: NAME is escaped, as COPY prints it.
in_database() {
  escaped_name=$1
  only_database=$(printf '%b.' "$1") # the dot keeps a final line break
  only_database=${only_database%.}
  shift
  single_user "$@" -c standard_conforming_strings=on -c client_encoding=SQL_ASCII ||
    refuse "it could not prepare the database $escaped_name" "$(suggest logs "$volume")"
  only_database=''
}

# Recovers the data, and sets $inventory. It locks no table that a prepared transaction could hold.
take_inventory() {
  inventory=$(single_user "$(inventory_sql)" -j -c standard_conforming_strings=on -c client_encoding=SQL_ASCII)
}
inventory_sql() {
  cat <<'SQL'
COPY (SELECT 'database', oid, datname FROM pg_database WHERE datconnlimit <> -2 AND datname <> 'template0') TO STDOUT;
COPY (SELECT 'prepared', encode(textsend(gid), 'hex') || '.', database, gid FROM pg_prepared_xacts) TO STDOUT;
COPY (SELECT 'subscriptions', pg_relation_filepath('pg_subscription')) TO STDOUT;
SQL
}

has_prepared_transactions() { [ -n "$(find data/pg_twophase/ -mindepth 1 -print -quit)" ]; }

# roll_back_prepared WHY: follows take_inventory.
roll_back_prepared() {
  tagged prepared "$inventory" | while IFS=$tab read -r hex prepared_in _; do
    in_database "$prepared_in" "ROLLBACK PREPARED E'$(printf '%s' "${hex%.}" | sed 's/../\\x&/g')'" >/dev/null
  done
  notice_list "rolled back prepared transactions, $1" "$(tagged prepared "$inventory" | cut -f 3)"
}

# may_reach_outside OID: false if the files of pg_foreign_data_wrapper and pg_extension show that the
# database has nothing to detach, which saves a start of PostgreSQL. A rewritten catalog has another file.
may_reach_outside() {
  [ ! -f "data/base/$1/2328" ] || [ -s "data/base/$1/2328" ] || [ ! -s "data/base/$1/3079" ] ||
    as_user grep -Eqa '_fdw|dblink|pg_cron|pglogical|citus|pg_net|spock' "data/base/$1/3079"
}

# Each row of `items` has a statement that detaches something, and one that attaches it again. The latter
# are stored before the commit. Catalogs are updated directly, because ALTER would load the wrapper's library.
#
# libpq refuses to connect with an unknown service, so such a server keeps its other options. The options
# of other wrappers are unknown, so they lose their handler. dblink also takes connection strings, so its
# functions get a setting that makes each call fail. A pg_cron job stores the port of its server.
detach_sql() {
  cat <<'SQL'
DO $do$
DECLARE
  items text := $items$
    WITH wrappers AS (
      SELECT w.*, coalesce(v.proname ~ '^(postgres|postgresql|dblink)_fdw_validator$', fdwhandler = 0) AS uses_libpq
      FROM pg_foreign_data_wrapper w LEFT JOIN pg_proc v ON v.oid = fdwvalidator)
    SELECT 'server' AS kind, srvname::text AS name,
           format('UPDATE pg_foreign_server SET srvoptions = array_remove(srvoptions, %L) || %L::text WHERE oid = %s',
                  'service=' || option_value, 'service=hexad-detached', s.oid) AS detach,
           format('ALTER SERVER %I OPTIONS (%s);', srvname,
                  coalesce('SET service ' || quote_literal(option_value), 'DROP service')) AS attach
    FROM pg_foreign_server s JOIN wrappers w ON w.oid = srvfdw
      LEFT JOIN pg_options_to_table(srvoptions) ON option_name = 'service'
    WHERE uses_libpq AND option_value IS DISTINCT FROM 'hexad-detached'
    UNION ALL
    SELECT 'wrapper', fdwname, format('UPDATE pg_foreign_data_wrapper SET fdwhandler = 0 WHERE oid = %s', w.oid),
           format('ALTER FOREIGN DATA WRAPPER %I HANDLER %s;', fdwname, fdwhandler::regproc)
    FROM wrappers w JOIN pg_proc h ON h.oid = fdwhandler
    WHERE NOT uses_libpq AND EXISTS (
      SELECT FROM pg_foreign_server s LEFT JOIN pg_foreign_table ON ftserver = s.oid
        LEFT JOIN pg_options_to_table(ftoptions) ON option_name = 'program'
      WHERE srvfdw = w.oid AND (h.prosrc <> 'file_fdw_handler' OR option_name IS NOT NULL))
    UNION ALL
    SELECT 'function', 'dblink',
           format('UPDATE pg_proc SET proconfig = proconfig || %L::text WHERE oid = %s', setting, oid),
           format('ALTER FUNCTION %s RESET default_tablespace;', oid::regprocedure)
    FROM pg_proc, concat('default_tablespace=dblink is detached in this copy; see reattach.sql') setting
    WHERE probin ~ 'dblink' AND prosrc IN ('dblink_connect', 'dblink_record', 'dblink_exec')
      AND setting <> ALL (coalesce(proconfig, '{}'))
    UNION ALL
    SELECT 'unknown', extname, NULL, NULL FROM pg_extension WHERE extname IN ('citus', 'pg_net', 'spock')$items$;
  item record;
  script text;
  report text[];
BEGIN
  SET LOCAL session_replication_role = replica;
  IF EXISTS (SELECT FROM pg_extension WHERE extname = 'pg_cron') THEN
    items := items || $items$ UNION ALL
      SELECT CASE WHEN active THEN 'job' END, coalesce(to_jsonb(job) ->> 'jobname', jobid::text),
             format('UPDATE cron.job SET active = false, nodename = %L, nodeport = %s WHERE jobid = %s',
                    CASE WHEN nodename ~ '^(/.*|127\.0\.0\.1|::1|)$' THEN nodename ELSE 'localhost' END,
                    current_setting('port'), jobid),
             CASE WHEN active THEN format('UPDATE cron.job SET active = true WHERE jobid = %s; -- it ran at %s:%s',
                                          jobid, to_json(nodename), nodeport) END
      FROM cron.job$items$;
  END IF;
  IF EXISTS (SELECT FROM pg_extension WHERE extname = 'pglogical') THEN
    items := items || $items$ UNION ALL
      SELECT 'pglogical', sub_name, format('UPDATE pglogical.subscription SET sub_enabled = false WHERE sub_id = %s', sub_id),
             format('SELECT pglogical.alter_subscription_enable(%L); -- it uses the original''s slot', sub_name)
      FROM pglogical.subscription WHERE sub_enabled$items$;
  END IF;
  FOR item IN EXECUTE items LOOP
    IF item.detach IS NOT NULL THEN EXECUTE item.detach; END IF;
    script := concat_ws(E'\n', script, item.attach);
    report := report || format('%s %s in %s', item.kind, item.name, current_database());
  END LOOP;
  IF script <> '' THEN
    script := format(E'\\connect %s\n%s\n', CASE WHEN current_database() ~ '^[a-z0-9_]+$' THEN current_database()
      ELSE '-reuse-previous=on postgresql:///' || regexp_replace(encode(namesend(current_database()), 'hex'), '..', '%\&', 'g')
      END COLLATE "C", ltrim(script, E'\n'));
    EXECUTE format('COPY (SELECT %L) TO PROGRAM %L', translate(encode(textsend(script), 'base64'), E'\n', ''),
                   'base64 -d >>reattach.sql');
  END IF;
  PERFORM set_config('hexad.detached', coalesce(report, '{}')::text, false);
END $do$;
COPY (SELECT DISTINCT split_part(line, ' ', 1), substring(line FROM ' (.*)')
      FROM unnest(current_setting('hexad.detached')::text[]) line ORDER BY 1, 2) TO STDOUT;
SQL
}

# Without a slot name, DROP SUBSCRIPTION still connects to drop the slots of unfinished table copies.
detach_subscriptions() {
  update_subscriptions "SET subenabled = false, subslotname = NULL, subconninfo = 'host=/detached' WHERE subconninfo <> 'host=/detached'" \
    "disabled subscriptions and detached them from the parent's slots; to attach one, ALTER SUBSCRIPTION with CONNECTION, a new slot_name and ENABLE"
}

# Finishes leave_parent, once the data can be written.
detach_databases() {
  take_inventory
  roll_back_prepared "which only the parent's clients would finish"
  [ ! -s "data/$(tagged subscriptions "$inventory")" ] || detach_subscriptions
  detached=$(tagged database "$inventory" | while IFS=$tab read -r oid database_name; do
    if may_reach_outside "$oid"; then in_database "$database_name" "$(detach_sql)" -j -c port="$port"; fi
  done)
  notice_list "disabled pg_cron jobs, and pointed them at this server" "$(tagged job "$detached")"
  notice_list "detached foreign servers" "$(tagged server "$detached")"
  notice_list "detached foreign-data wrappers" "$(tagged wrapper "$detached")"
  notice_list "disabled functions that connect" "$(tagged function "$detached")"
  notice_list "disabled pglogical subscriptions" "$(tagged pglogical "$detached")"
  notice_list "cannot detach these extensions, which reach the same systems as in the parent" "$(tagged unknown "$detached")"
  [ ! -e data/reattach.sql ] ||
    notice "this prints the statements that attach jobs and foreign servers again: SELECT pg_read_file('reattach.sql')"
  rm inherited-subscriptions
}

# All are emptied first, so a view that reads another fails until that one is refreshed. One transaction, so
# that a crash leaves them populated.
materialized_views_sql() {
  cat <<'SQL'
DO $do$
DECLARE
  pending regclass[] := ARRAY(SELECT oid FROM pg_class WHERE relkind = 'm' AND relispopulated ORDER BY oid);
  before regclass[];
  relation regclass;
BEGIN
  FOREACH relation IN ARRAY pending LOOP
    EXECUTE format('REFRESH MATERIALIZED VIEW %s WITH NO DATA', relation);
  END LOOP;
  WHILE pending IS DISTINCT FROM before LOOP
    before := pending;
    FOREACH relation IN ARRAY before LOOP
      BEGIN
        SET LOCAL exit_on_error = off; -- it would bypass the handler, whose rollback restores it
        EXECUTE format('SET LOCAL search_path = "$user", public; REFRESH MATERIALIZED VIEW %s;
                        SET LOCAL search_path = pg_catalog', relation);
        SET LOCAL exit_on_error = on;
        pending := array_remove(pending, relation);
      EXCEPTION WHEN OTHERS THEN -- reported below
      END;
    END LOOP;
  END LOOP;
  PERFORM set_config('hexad.emptied', pending::oid[]::text, false);
END $do$;

COPY (SELECT 'view', format('%s in %s', id::regclass, current_database())
      FROM unnest(current_setting('hexad.emptied')::oid[]) id) TO STDOUT;
SQL
}

# ANALYZE alone would keep the rows of an emptied table. Before version 15, extended statistics must keep their row.
statistics_sql() {
  cat <<'SQL'
SET synchronous_commit = off;

DO $do$
DECLARE
  version int := current_setting('server_version_num')::int / 10000;
  relation regclass;
BEGIN
  DELETE FROM pg_statistic;
  IF version >= 15 THEN
    DELETE FROM pg_statistic_ext_data;
  ELSE
    UPDATE pg_statistic_ext_data SET stxdmcv = NULL;
    IF version = 14 THEN UPDATE pg_statistic_ext_data SET stxdexpr = NULL; END IF;
  END IF;
  FOR relation IN SELECT oid FROM pg_class WHERE relkind IN ('r', 'm', 'p') AND relpersistence <> 't' ORDER BY relispartition LOOP
    COMMIT;
    CONTINUE WHEN EXISTS (SELECT FROM pg_statistic WHERE starelid = relation); -- with its partitioned table
    BEGIN
      SET LOCAL exit_on_error = off;
      EXECUTE format('ANALYZE %s', relation);
      SET LOCAL exit_on_error = on;
    EXCEPTION WHEN OTHERS THEN -- as with a detached foreign partition
      RAISE WARNING '% has no statistics, because ANALYZE failed with SQLSTATE %', relation, SQLSTATE;
    END;
  END LOOP;
END $do$;
SQL
}

# Materialized views hold old values, and statistics hold samples that every role that may read the column can see.
replace_statistics() {
  take_inventory
  views=$(tagged database "$inventory" | while IFS=$tab read -r _ database_name; do
    in_database "$database_name" "$(materialized_views_sql; echo; statistics_sql)" -j
  done)
  notice_list "emptied materialized views that could not be refreshed; REFRESH MATERIALIZED VIEW shows why" "$(tagged view "$views")"
  as_user rm -f data/pg_stat/pg_stat_statements.stat
}
