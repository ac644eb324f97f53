# etcd with five members; a put is answered when it is on the disks of three. Sourced by run.
etcd_members=(a1 a2 b3 b4 c5) # a1 leads
etcd_client_port=17480        # member N listens on this plus N
etcd_peer_port=17485
etcd_disk_us=

etcd_missing() {
  command -v etcd >/dev/null || echo etcd-server
  command -v etcdctl >/dev/null || echo etcd-client
  if [[ -n $delayed ]]; then command -v strace >/dev/null || echo strace; fi
  missing_programs hexad-bench-peers
}

etcd_address() { echo "127.0.0.1:$((etcd_client_port + 1))"; }
etcd_url() { echo "http://127.0.0.1:$((etcd_client_port + ${1:1}))"; }
etcd_peer_url() { echo "http://$(via a1):$((etcd_peer_port + ${1:1}))"; }

# MEMBER ARGUMENT...
etcd_ctl() { ETCDCTL_API=3 etcdctl --endpoints "$(etcd_url "$1")" "${@:2}"; }

# MEMBER NAME
etcd_metric() {
  curl -sS --noproxy '*' --max-time 5 "$(etcd_url "$1")/metrics" | awk -v name="$2" '$1 == name { print $2; found = 1 } END { exit !found }'
}

etcd_leads() { [[ $(etcd_metric "$1" etcd_server_is_leader) == 1 ]]; }

# Asks the leader to hand over to a1, and succeeds once a1 leads.
etcd_lead_from_a1() {
  local member id
  if etcd_leads a1; then return; fi
  for member in "${etcd_members[@]}"; do
    etcd_leads "$member" || continue
    id=$(etcd_ctl "$member" member list | awk -F ', ' '$3 == "a1" { print $1 }')
    etcd_ctl "$member" move-leader "$id"
  done
  return 1
}

# DISK: starts the members on their folders. Go makes its own system calls, so strace delays the fsyncs.
etcd_launch() {
  local member cluster= wrapper=
  etcd_disk_us=$1
  strace_pids[etcd]=
  if [[ -n $delayed ]]; then wrapper=$(under_strace "$1"); fi
  for member in "${etcd_members[@]}"; do cluster+=${cluster:+,}$member=$(etcd_peer_url "$member"); done
  for member in "${etcd_members[@]}"; do
    spawn etcd "$work/etcd.log" $wrapper etcd --name "$member" --data-dir "$work/etcd.$member" \
      --logger zap --log-level warn --initial-cluster "$cluster" --initial-cluster-token "${work##*/}" \
      --listen-client-urls "$(etcd_url "$member")" --advertise-client-urls "$(etcd_url "$member")" \
      --listen-peer-urls "http://127.0.0.1:$((etcd_peer_port + ${member:1}))" --initial-advertise-peer-urls "$(etcd_peer_url "$member")"
    if [[ -n $delayed ]]; then strace_pids[etcd]+=" $!"; fi
  done
  wait_until "etcd to choose a1 as its leader" etcd_lead_from_a1 etcd
  etcd_settle
}

etcd_start() {
  local member
  need_ports $((etcd_client_port + 1)) 10
  delays_start etcd < <(for member in "${etcd_members[@]}"; do
    echo "link any $member $(via a1):$((etcd_peer_port + ${member:1})) 127.0.0.1:$((etcd_peer_port + ${member:1}))"
  done)
  etcd_launch "$disk_us"
}

# A member has one address for all others, and sends on the connections that they open to it. So the relay knows the
# sender of a message but not its receiver. Followers talk only to the leader: the messages of those outside zone a
# take the whole round trip's delay, and the leader's take none.
etcd_delay() {
  local member
  set_rules "$work/etcd.delays" "${relay_pids[etcd]}" "$(for member in "${etcd_members[@]}"; do
    if [[ $member != a* ]]; then echo "slow $member any $((2 * $2))"; fi
  done)"
  if [[ $3 == "$etcd_disk_us" ]]; then return; fi
  end_spawned etcd # strace's delay is fixed at its start
  wait_until "etcd to end" "[[ -z \$(ports_taken $((etcd_client_port + 1)) 5) ]]"
  etcd_launch "$3"
}

etcd_version() { etcd --version | sed -n 's/^etcd Version: //p'; }

etcd_describe() {
  echo "promise: a put is on the disks of 3 of 5 members; writes go on without any 2 members, or without one zone"
  echo "zones: ${etcd_members[*]}; a1 leads"
  echo "settings: etcd's defaults; the clients put over one gRPC connection to the leader"
}

# The leader sends an entry while it syncs it.
etcd_waits() { echo 1 1; }

etcd_prepare() { "$programs/hexad-bench-peers" fill etcd "$(etcd_address)" "$rows"; }
etcd_clean() { etcd_ctl a1 del --prefix kv/ >/dev/null; }

etcd_caught_up() {
  local member applied
  applied=$(etcd_metric a1 etcd_server_proposals_committed_total) || return
  for member in "${etcd_members[@]}"; do
    [[ $(etcd_metric "$member" etcd_server_proposals_applied_total) == "$applied" ]] || return
  done
}

etcd_settle() {
  wait_until "etcd's members to catch up" etcd_caught_up etcd
  etcd_leads a1 || fail "etcd chose another leader than a1, so its figures are not those of this placement
  next: run again on a quiet machine"
}

etcd_stop() { end_spawned etcd; }
