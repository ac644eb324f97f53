# Finds the packages and programs that a run lacks, and installs the packages if asked to. Sourced by run.

# NAME...: prints those of Hexad's programs that are not built, with a slash before them.
missing_programs() {
  local name
  for name in "$@"; do
    if [[ ! -e $programs/$name ]]; then echo "/$name"; fi
  done
}

all_missing() {
  local system
  command -v sysbench >/dev/null || echo sysbench
  command -v curl >/dev/null || echo curl
  command -v pgbench >/dev/null || echo postgresql
  command -v psql >/dev/null || echo postgresql-client
  if [[ -n $delayed ]]; then missing_programs hexad-relay hexad-faults-preload.so hexad-bench-peers; fi
  for system in $systems; do
    on "$system" missing
    if [[ $system == *-hexad ]]; then hexad_missing; fi
    if [[ $system == *-floor ]]; then floor_missing; fi
  done
}

# Debian's packages start a server of their own, which is stopped here.
install_packages() {
  local as_root=() package
  if [[ $(id -u) -ne 0 ]]; then as_root=(sudo); fi
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$@" ||
    fail "apt-get failed (its message is above)
  next: apt-get update, and run again"
  for package in "$@"; do
    case $package in
      postgresql | mariadb-server | etcd-server)
        "${as_root[@]}" /usr/sbin/service "${package%-*}" stop ||
          fail "the service that $package started did not stop
  next: service ${package%-*} stop" ;;
    esac
  done
}

check_packages() {
  local missing packages unbuilt
  missing=$(all_missing | sort -u)
  packages=$(sed '\|^/|d' <<<"$missing" | xargs)
  unbuilt=$(sed -n 's|^/||p' <<<"$missing" | xargs)
  [[ -z $unbuilt ]] || fail "not built, or not in $programs: $unbuilt
  next: cluster-scripts/build programs hexad-bench-peers"
  if [[ -z $packages ]]; then return; fi
  [[ -n ${install:-} ]] || fail "missing: $packages
  next: apt-get install --no-install-recommends $packages, or --install"
  install_packages $packages
  pg_find_newest
}
