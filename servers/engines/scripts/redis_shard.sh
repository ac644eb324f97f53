# Redis as one shard of a group (docs/guides/shards.md). A node's id is its number, followed by $group_id.

# Nothing listens here. Valkey takes a node with the flag noaddr for failed, for two node timeouts.
unknown_address=127.0.0.1:0@0

# Each shard starts with the same table, so nobody has to assign slots.
initial_nodes() {
  for number in $(seq "$shard_count"); do
    place="$unknown_address master"
    [ "$number" != "$shard" ] || place=":0@0 myself,master"
    printf '%024d%s %s - 0 0 %s disconnected %s-%s\n' "$number" "$group_id" "$place" "$number" \
      $(((number - 1) * 16384 / shard_count)) $((number * 16384 / shard_count - 1))
  done
  echo "vars currentEpoch $shard_count lastVoteEpoch 0"
}

# A clone keeps the slots, also those that are moving, but no id or address of its parent's nodes.
# Peers learn this shard's address from its first ping.
update_nodes() {
  awk -v old="$old_group_id" -v new="$group_id" -v peers="$shard_addresses" -v unknown="$unknown_address" '
    BEGIN { split(peers, address, " ") }
    $1 == "vars" { print; next }
    substr($1, 25) != old { if (old "" == new) print; next }
    old "" != new { gsub(old, new); $2 = ":0@0"; if ($3 !~ /myself/) { $2 = unknown; $3 = "master" } }
    { known = address[substr($1, 1, 24) + 0] }
    $3 ~ /^master/ && known ~ /^[0-9]/ { sub(/^[^,]*/, known, $2); $3 = "master" }
    { print }'
}

# Sets $shard_options.
prepare_shard() {
  [ -f shard ] || store shard "$shard of $shard_count"
  has_text shard "$shard of $shard_count" ||
    refuse "volume $volume holds shard $(cat shard), not $shard of $shard_count" "restore it again, with that number of --shards"
  if [ -e data/shard-nodes.conf ]; then nodes=$(as_user cat data/shard-nodes.conf); else nodes=$(initial_nodes); fi
  old_group_id=$(printf '%s\n' "$nodes" | grep ' myself' | cut -c 25-40)
  [ -n "$old_group_id" ] ||
    refuse "redis/data/shard-nodes.conf does not list this shard" "backtrack the group to before that file changed"
  store shard-nodes.conf "$(printf '%s\n' "$nodes" | update_nodes)"
  mv -T shard-nodes.conf data/shard-nodes.conf
  shard_options="--cluster-enabled yes --cluster-config-file shard-nodes.conf --cluster-port $bus_port"
  # Otherwise a shard that gives away its last slot becomes a replica, and can take none back.
  shard_options="$shard_options --cluster-allow-replica-migration no"
  # The other shards keep serving while one restarts.
  [ -n "$(setting cluster-require-full-coverage)" ] || shard_options="$shard_options --cluster-require-full-coverage no"
  [ -n "$(setting cluster-node-timeout)" ] || shard_options="$shard_options --cluster-node-timeout 30000"
  case $shard_host in
    *:*) shard_options="$shard_options --cluster-announce-ip $shard_host" ;;
    *[!0-9.]*) shard_options="$shard_options --cluster-announce-hostname $shard_host --cluster-preferred-endpoint-type hostname" ;;
    ?*) shard_options="$shard_options --cluster-announce-ip $shard_host" ;;
  esac
  [ -n "$access" ] || return 0
  store_access bus.pem "$bus_identity"
  store_access bus-trust.pem "$bus_trust"
  shard_options="$shard_options --tls-cluster yes --tls-ca-cert-file $access/bus-trust.pem --tls-session-caching no
    --tls-client-cert-file $access/bus.pem --tls-client-key-file $access/bus.pem"
}

# CONFIG REWRITE stores them in the volume.
drop_shard_settings() {
  names='cluster-(enabled|config-file|port|allow-replica-migration|announce-.*|preferred-endpoint-type)'
  config=$(printf '%s\n' "$config" | without "$names|tls-(cluster|ca-cert-(file|dir)|client-(cert|key)-file)")
}
