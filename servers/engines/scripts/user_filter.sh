# Makes a local server or pool admit only the cluster's users (servers/server_filter.h).

# preload_filter LIBRARY PROGRAM: for the next exec. The loader would run the program without a library
# that it cannot load, or if the program is static, setuid or has capabilities. So the library is asked.
preload_filter() {
  # shellcheck disable=SC2016 # the inner shell expands it
  loaded=$(as_user /bin/sh -c 'LD_PRELOAD=$0 HEXAD_PROBE_USER_FILTER=1 exec "$1" --version' "$1" "$2" </dev/null) || loaded=''
  [ "$loaded" = loaded ] ||
    refuse "$2 does not load hexad-user-filter.so, which keeps other users out" \
           "make that library readable for all, and use a dynamically linked server without setuid or capabilities"
  export LD_PRELOAD="$1${LD_PRELOAD:+:$LD_PRELOAD}"
}
