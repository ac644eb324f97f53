# Distance and slow disks, made with the relay and the preloaded library of Hexad's test clusters (launcher/faults).
# A peer's member is named by its zone and its number: a1, a2, b3. Every link goes through the system's relay, as in
# Hexad's test cluster, and the links between zones are delayed. Sourced by run.
delayed= # set by --distance and --disk
distance_us=0
disk_us=0
declare -A relay_pids=()

# MEMBER: the host on which it reaches the other members' ports.
via() { if [[ -n $delayed ]]; then echo "127.8.0.${1:1}"; else echo 127.0.0.1; fi; }

# FROM TO PORT: a line of a relay's links.
link_line() { echo "link $1 $2 $(via "$1"):$3 127.0.0.1:$3"; }

# SYSTEM [USER], and its links on stdin: starts its relay, and makes the block that holds the delay of its disks.
delays_start() {
  local folder=$work/$1.delays
  mkdir "$folder"
  cat >"$folder/links"
  if [[ -z $delayed ]]; then return; fi
  cp "$programs/hexad-faults-preload.so" "$folder" # the servers' users may not be able to read the build
  truncate -s 96 "$folder/block"
  if [[ $(id -u) -eq 0 ]]; then chown "${2:-root}" "$folder/block"; fi
  chmod a+rx "$folder" "$folder/hexad-faults-preload.so"
  write_word "$folder/block" 0 0x6865786164663031
  echo "version 1" >"$folder/rules"
  spawn "$1.relay" "$folder/log" "$programs/hexad-relay" "$folder/links" "$folder/rules"
  relay_pids[$1]=$!
  wait_until "the relay of $1" "[[ -e $folder/rules.applied ]]" "$1.relay"
}

# SYSTEM: the variables that its servers are started with.
preloaded() {
  if [[ -n $delayed ]]; then echo "LD_PRELOAD=$work/$1.delays/hexad-faults-preload.so HEXAD_PROCESS_FAULTS=$work/$1.delays/block"; fi
}

# FILE INDEX NUMBER: sets a word of a ProcessFaultsBlock (launcher/faults/process_faults.h).
write_word() {
  local shift escaped=
  for shift in {0..56..8}; do escaped+=$(printf '\\x%02x' $((($3 >> shift) & 255))); done
  printf '%b' "$escaped" | dd of="$1" bs=8 seek="$2" conv=notrunc status=none
}

# BLOCK MICROSECONDS
set_sync_delay() { write_word "$1" 1 "$2"; }

# MICROSECONDS ["NAME ZONE ..."], and links on stdin: prints rules that delay the links between zones, each way.
between_zones() {
  awk -v us="$1" -v named="${2:-}" '
    function zone(name) { return name in zones ? zones[name] : substr(name, 1, 1) }
    BEGIN { for (i = split(named, words, " "); i > 0; i -= 2) zones[words[i - 1]] = words[i] }
    zone($2) != zone($3) { print "slow", $2, $3, us; print "slow", $3, $2, us }'
}

# FOLDER PID RULES: returns when that relay obeys them.
set_rules() {
  local version=$(($(<"$1/rules.applied") + 1))
  printf 'version %s\n%s\n' "$version" "$3" >"$1/rules"
  kill -HUP "$2" || fail "the relay of $1 has ended"
  wait_until "the relay of $1 to obey" "[[ \$(<$1/rules.applied) == $version ]]"
}

# SYSTEM DISTANCE DISK
delays_set() {
  local folder=$work/$1.delays
  set_rules "$folder" "${relay_pids[$1]}" "$(between_zones "$2" <"$folder/links")"
  set_sync_delay "$folder/block" "$3"
}

# MICROSECONDS: the words before a command whose fsyncs bypass libc. strace stops a new thread at every system call until
# it has made a traced one; each thread of a Go program begins with sigaltstack.
under_strace() {
  echo strace -f -qq -o /dev/null --seccomp-bpf -e trace=fsync,fdatasync,sigaltstack -e signal=none
  if (($1 > 0)); then echo "--inject=fsync,fdatasync:delay_enter=$1"; fi
}
