# The processor time that a cell's client, relay and strace take from the system that is measured, and that a virtual
# machine's host takes. Sourced by run.
declare -A strace_pids=()

# FIELD PID...: the sum of that field of /proc/PID/stat and of the next one, in clock ticks.
ticks() {
  local field=$1 pid words sum=0
  shift
  for pid in "$@"; do
    read -ra words 2>/dev/null <"/proc/$pid/stat" || continue # it has exited, and its parent counts it
    sum=$((sum + words[field - 1] + words[field]))
  done
  echo "$sum"
}

# SYSTEM: the time in us, then the ticks so far of this shell's clients, of the system's relay, of its straces and of the host.
costs_now() {
  local cluster=$1
  if [[ $1 == *-hexad ]]; then cluster=hexad; fi
  echo "${EPOCHREALTIME/[.,]/} $(ticks 16 $$) $(ticks 14 ${relay_pids[$cluster]:-}) $(ticks 14 ${strace_pids[$1]:-})" \
    "$(awk '$1 == "cpu" { print $9 }' /proc/stat)"
}

# SYSTEM CLIENTS COSTS-BEFORE
costs_note() { echo "$1 $2 $(getconf CLK_TCK) $3 $(costs_now "$1")" >>"$work/costs"; }
