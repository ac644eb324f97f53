# PostgreSQL's prepare_pool for a server without a pool: removes the role of an earlier one.
# The marker is in the volume, so this also covers clones, restores and backtracks.

prepare_pool() {
  if [ ! -e pool ] || in_recovery; then return; fi
  single_user "DO 'BEGIN IF EXISTS (SELECT FROM pg_shdepend WHERE refobjid = to_regrole(''$pool_role'')) \
               THEN ALTER ROLE $pool_role NOLOGIN; ELSE DROP ROLE IF EXISTS $pool_role; END IF; END'" >/dev/null
  rm pool
}
