# Redis's serve_replica (docs/guides/replicas.md).
# Later lines win. The configuration has passwords, and is read from stdin.

serve_replica() {
  [ -z "$user" ] || group=$(id -g "$user")
  [ -z "$user" ] || chown "$user:$group" "$temporary"
  cd "$temporary"
  become /usr/bin/redis-server - <<EOF
$replica_settings
port $port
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
