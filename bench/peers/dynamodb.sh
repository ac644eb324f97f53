# Servers of DynamoDB's API. `dynamodb-hexad` is Hexad's. `dynalite` keeps LevelDB on one disk, and never syncs.
# `dynalite-hexad` syncs each write to a mount, so it is as durable as Hexad's. Sourced by run.
# shellcheck shell=bash disable=SC2154  # run sets $here, $work, $programs and $rows

declare -A dynamodb_addresses=([dynalite]=127.0.0.1:17520 [dynalite-hexad]=127.0.0.1:17521)

# SYSTEM OPERATION [MEMBERS]
dynamodb_call() {
  curl -sS --fail-with-body --noproxy '*' --max-time 30 --aws-sigv4 aws:amz:us-east-1:dynamodb --user dummy:dummy \
    -H 'Content-Type: application/x-amz-json-1.0' -H "X-Amz-Target: DynamoDB_20120810.$2" \
    -d "{\"TableName\": \"bench\"${3:+, $3}}" "http://${dynamodb_addresses[$1]}/"
}

dynamodb_missing() { missing_programs hexad-bench-peers; }

dynamodb_start() {
  hexad_engine dynamodb
  dynamodb_addresses[$1]=$(sed -n 's|.*_DYNAMODB=http://\(.*\)/.*|\1|p' "$work/hexad.dynamodb")
}

dynamodb_prepare() {
  dynamodb_call "$1" CreateTable '"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "N"}]' >/dev/null
  wait_until "the table of $1" "dynamodb_call $1 Scan"
  "$programs/hexad-bench-peers" fill "$1" "${dynamodb_addresses[$1]}" "$rows"
}

dynamodb_clean() {
  dynamodb_call "$1" DeleteTable >/dev/null
  wait_until "$1 to delete its table" "! dynamodb_call $1 DescribeTable"
}

dynamodb_address() { echo "${dynamodb_addresses[$1]}"; }
dynamodb_version() { hexad_version; }
dynamodb_describe() { hexad_describe; }
dynamodb_settle() { hexad_settle; }
dynamodb_stop() { :; } # it ends with its cluster

dynalite_missing() {
  command -v npm >/dev/null || echo npm
  dynamodb_missing
}

dynalite_start() {
  local port=${dynamodb_addresses[$1]##*:} preload=()
  need_ports "$port" 1
  if [[ ! -e $work/node_modules ]]; then
    cp "$here"/../../tests/cluster/dynamodb/package{,-lock}.json "$work"
    npm ci --prefix "$work" --ignore-scripts >"$work/npm.log" 2>&1 || fail "npm ci: $(tail -n 5 "$work/npm.log")"
  fi
  mkdir "$work/$1"
  if [[ $1 == *-hexad ]]; then
    hexad_engine volume create dynalite --page-size 8192
    hexad_engine mount dynalite "$work/$1"
    preload=(--require "$here/dynalite_sync.js")
  fi
  spawn "$1" "$work/$1.log" node "${preload[@]}" "$work/node_modules/dynalite/cli.js" --host 127.0.0.1 --port "$port" \
    --path "$work/$1/data" --createTableMs 0 --deleteTableMs 0
  wait_until "$1" "dynamodb_call $1 ListTables" "$1"
}

dynalite_address() { dynamodb_address "$1"; }
dynalite_prepare() { dynamodb_prepare "$1"; }
dynalite_clean() { dynamodb_clean "$1"; }
dynalite_version() { node -p 'require(process.argv[1]).version' "$work/node_modules/dynalite/package.json"; }
dynalite_describe() { if [[ $1 == *-hexad ]]; then hexad_describe; else echo "promise: none; a write is in the page cache"; fi; }
dynalite_settle() { if [[ $1 == *-hexad ]]; then hexad_settle; else sync -f "$work"; fi; }
dynalite_stop() { end_spawned "$1"; }
