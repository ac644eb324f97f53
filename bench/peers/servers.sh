# What every server here needs. Sourced by run.
programs=$(realpath -m -- "${HEXAD_BIN:-$here/../../build/bin}")
declare -A spawned=() spawned_logs=() # by group

# PostgreSQL does not run as root, and MariaDB should not: as their own users then, or as nobody; else as who calls.
server_user() { if [[ $(id -u) -ne 0 ]]; then id -un; else id -un "$1" 2>/dev/null || echo nobody; fi; }

as_server() {
  local user=$1
  shift
  if [[ $user == "$(id -un)" ]]; then (cd / && "$@"); else (cd / && runuser -u "$user" -- "$@"); fi
}

server_folder() {
  mkdir -p "$1"
  if [[ $(id -u) -eq 0 ]]; then chown "$2" "$1"; fi
}

# SYSTEM VERB ARGUMENT...: `postgresql-4of6` is a kind of `postgresql`.
on() {
  local system=$1 verb=$2
  shift 2
  "${system%%-*}_$verb" "$system" "$@"
}

# WHAT CONDITION [GROUP]: gives up at once if a process of that group has ended.
wait_until() {
  local deadline=$((SECONDS + 60)) said
  until said=$(eval "$2" 2>&1); do
    if (($# > 2)); then check_spawned "$3"; fi
    ((SECONDS < deadline)) || fail "waited a minute for $1${said:+: $said}"
    sleep 0.05
  done
}

# GROUP LOG COMMAND...: in the background and in a session of its own, where a terminal's Ctrl-C does not reach it.
spawn() {
  setsid "${@:3}" </dev/null >>"$2" 2>&1 &
  spawned[$1]+=" $!"
  spawned_logs[$1]=$2
}

# GROUP
check_spawned() {
  local pid
  for pid in ${spawned[$1]}; do
    [[ -e /proc/$pid ]] || fail "a process of $1 has ended. Its log ends with:
$(tail -n 8 "${spawned_logs[$1]}")"
  done
}

# GROUP...: kills those processes and their children. Some may have ended already.
end_spawned() {
  local group pid
  for group in "$@"; do
    for pid in ${spawned[$group]:-}; do
      kill -9 -- "-$pid" "$pid" || true
      wait "$pid" || true
    done 2>/dev/null
    spawned[$group]=
  done
}

# FIRST COUNT: prints those of these ports on which something listens.
ports_taken() {
  local port listening
  listening=$(awk '$4 == "0A" { print $2 }' /proc/net/tcp)
  for ((port = $1; port < $1 + $2; ++port)); do
    if [[ $listening == *:$(printf %04X "$port")* ]]; then echo "$port"; fi
  done
}

# FIRST COUNT: without this check the load could go to a server that this run did not start.
need_ports() {
  local taken
  taken=$(ports_taken "$@" | xargs)
  [[ -z $taken ]] || fail "something listens on port $taken already, perhaps another run of this bench
  next: wait for its end; ss -ltnp names the process"
}

# SYSTEM: what its server is started through. On the floor it has the policy that it has on a volume.
scheduled() {
  if [[ $1 == *-floor ]]; then echo chrt --batch 0; fi
}
