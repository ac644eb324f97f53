# Redis's serve_replica (docs/guides/replicas.md).
# Later lines win. The configuration has passwords, and is read from stdin.

serve_replica() {
  [ -z "$user" ] || group=$(id -g "$user")
  [ -z "$user" ] || chown "$user:$group" "$temporary"
  find_version ''
  listening="port $port"
  if [ -n "$access" ]; then
    open_access
    store_access ca.crt "$(cat "$authority")"
    listening="$(tls_settings)
tls-replication yes
tls-ca-cert-file $access/ca.crt
unixsocket $access/run/socket"
  fi
  cd "$temporary"
  become "$tools-server" - <<EOF
$replica_settings
$listening
bind 127.0.0.1
replicaof $primary_host $primary_port
replica-read-only yes
replica-serve-stale-data yes
replica-ignore-maxmemory yes
replica-priority 0
repl-diskless-load swapdb
appendonly no
save ""
supervised no
EOF
}
