# Loads the module of parallel query into a server whose saved option hexad.parallel_query is not off.

wants_parallel_query() { option_lines hexad.parallel_query | tail -n 1 | grep -Eq "auto|always"; }

# Sets $module.
find_module() {
  module=$hexad_programs/hexad-parallel-query-$version.so
  [ ! -f "$module" ] || return 0
  case $version in
    1[5-8]) ;;
    *) refuse "parallel query needs PostgreSQL 15 to 18" "$(suggest postgres "$volume" --no-parallel-query)" ;;
  esac
  source=$hexad_programs/../../share/hexad/servers/parallel_query
  [ -d "$source" ] || source=$hexad_programs/../../servers/parallel_query
  build="cmake -S $(quoted "$(realpath -m "$source")") -B module -DPG_CONFIG=$(quoted "$programs/pg_config")"
  refuse "parallel query has no module for PostgreSQL $version; building one needs its headers, such as postgresql-server-dev-$version" \
         "$build -DMODULE_DIR=$(quoted "$hexad_programs") && cmake --build module"
}

# Sets $libraries to the user's and the module. The server's user may not be able to reach its directory.
open_module() {
  find_module
  exec 7<"$module"
  libraries=$(setting shared_preload_libraries)
  libraries=${libraries:+$libraries,}/proc/self/fd/7
}
