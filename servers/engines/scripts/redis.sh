# Redis's functions for serve_script.h. docs/guides/mariadb-redis.md describes what they do.

data_files='*.rdb *.aof'
# In another server's configuration, these describe its installation.
foreign_names='dir|port|daemonize|supervised|pidfile|logfile'
# With $access, these come from a file outside the volume.
access_names='bind|aclfile|requirepass|user default|user hexad-supervisor|unixsocket(perm)?'
access_names="$access_names|tls-(port|cert-file|key-file|auth-clients|protocols|ciphers)"

# Turns configuration lines into NAME<TAB>LINE, with the names of RedisOptionName.
name_lines() {
  awk '{ sub(/\r$/, ""); sub(/^[ \t]+/, "") }
    NF && !/^#/ {
      name = tolower($1)
      sub(/slave/, "replica", name)
      sub(/^primary/, "master", name)
      sub(/ziplist/, "listpack", name)
      sub(/^lua-time-limit$/, "busy-reply-threshold", name)
      if (name ~ /^(user|rename-command|loadmodule|client-output-buffer-limit)$/) name = name " " $2
      gsub(/["\047]/, "", name)
      print name "\t" $0
    }'
}
named() { awk -F '\t' -v name="$1" '$1 == name' | cut -f 2-; }
without() { sed -E "/^($1)$tab/d"; }
arguments() { sed -E 's/^[^[:space:]]+[[:space:]]*//; s/[[:space:]]+$//'; }
unquote() { sed -E "s/^'(.*)'\$/\\1/; t; "'s/^"(.*)"$/\1/; T; s/\\(.)/\1/g'; }

# $config holds the named lines of data/redis.conf.
load_config() {
  config=$defaults
  [ ! -e data/redis.conf ] || config=$(as_user cat data/redis.conf)
  config=$(printf '%s\n' "$config" | name_lines)
  if [ -n "$shard" ] || [ -f shard ]; then drop_shard_settings; fi
}
save_config() {
  store redis.conf "$(printf '%s\n' "$config" | cut -f 2-)"
  mv -T redis.conf data/redis.conf
}
lines_of() { printf '%s\n' "$config" | named "$1"; }
# setting NAME [DEFAULT]
setting() { { echo "$1 ${2-}"; lines_of "$1"; } | tail -n 1 | arguments | unquote; }
# set_lines NAME [LINES]: without lines, restores the default.
set_lines() {
  config=$(
    printf '%s\n' "$config" | awk -F '\t' -v name="$1" '$1 != name'
    printf '%s\n' "${2:-$(printf '%s\n' "$defaults" | name_lines | named "$1")}" | name_lines
  )
}

# validate NAMED_LINES [NEXT]: Redis has no dry run, so an invalid last line stops it. Its own message
# quotes the line, which may contain a password.
validate() {
  report=$(cd "$temporary" && printf '%s\nport -1\n' "$1" | cut -f 2- |
           as_user "$tools-server" - 2>&1) || [ $? = 1 ]
  number=$(printf '%s\n' "$report" | sed -n 's/^Reading the configuration file, at line //p')
  invalid=$(printf '%s\n' "$1" | awk -F '\t' -v number="$number" 'NR == number { print $1 }')
  [ -z "$invalid" ] ||
    refuse "the setting $invalid is invalid: $(printf '%s\n' "$report" | sed -n "\${s/ '.*'//;p}")" \
           "${2-correct or omit --$invalid, and repeat the command}"
}

# read_includes DEPTH: replaces each include among the named lines of stdin with its files' lines.
read_includes() {
  while IFS=$tab read -r name line; do
    if [ "$name" != include ]; then printf '%s\t%s\n' "$name" "$line"; continue; fi
    pattern=$(printf '%s\n' "$line" | arguments | unquote)
    case $pattern in /*) ;; *) pattern=data/$pattern ;; esac
    IFS=$tab
    for file in $pattern; do
      case $file in *[*?]*) [ -e "$file" ] || continue ;; esac
      [ "$1" -lt 10 ] || refuse "$file includes itself" "remove that include"
      text=$(as_user cat "$file") ||
        refuse "user ${user:-$(id -u)} cannot read the included file $file" \
               "restore it, or drop its settings: $(suggest redis "$volume" --reset include)"
      printf '%s\n' "$text" | name_lines | read_includes $(($1 + 1))
    done
  done
}

# Included lines become options. Redis would apply them at every start, undoing a CONFIG REWRITE.
expand_includes() {
  included=$(option_lines include | name_lines | read_includes 0)
  skipped=$foreign_names
  if $is_clone; then skipped=$skipped\|$(printf '%s\n' "$clone_names" | paste -sd '|'); fi
  options=$({
    printf '%s\n\n' "$options" | without include
    printf '%s\n' "$included" | without "$skipped"
  } | awk -F '\t' '!NF { included = 1; next } !included { given[$1] } !included || !($1 in given)')
}

default_programs() { echo /usr/bin; }

# Sets $tools to the common beginning of the programs' paths. Valkey also installs itself as redis-server.
read_version() {
  tools=$programs/redis
  [ -e "$tools-server" ] || tools=$programs/valkey
  banner=$(as_user "$tools-server" --version) || return 0
  case $banner in Redis*) product=Redis ;; *) product=Valkey ;; esac
  version=${banner#* v=}
  version=${version%%.*}
}

list_data() { find data/ \( -name '*.aof' -o -name '*.rdb' \) -size +0 -printf '%i %s\n' | sort | cksum; }

# A start can still fail, so another version only counts once it has written something.
record_version() {
  [ "$data_product $data_version" = "$product $version" ] || store next-version "$product $version $(list_data)"
}

read_data_version() {
  if [ -f next-version ]; then
    read -r data_product data_version listing <next-version
    if [ "$listing" != "$(list_data)" ]; then
      store product "$data_product"
      store version "$data_version"
    fi
    rm next-version
  fi
  data_product='' data_version=0 # older releases stored no product
  [ ! -f product ] || read -r data_product <product
  [ ! -f version ] || read -r data_version <version
}

# A newer server reads what an older one wrote, not the other way round. Valkey forked from Redis 7.
can_read_data() {
  case ${data_product:-$product}:$product in
    Redis:Valkey) [ "$data_version" -le 7 ] ;;
    Valkey:Redis) false ;;
    *) [ "$data_version" -le "$version" ] ;;
  esac
}

# Options are checked before any of them overwrites a stored setting.
find_programs() {
  find_version ''
  read_data_version
  can_read_data ||
    refuse "volume $volume holds data of ${data_product:=Redis} $data_version, and $programs has $product $version" \
           "install $data_product $data_version or later (docs/guides/engines.md), or: $bin_advice"
  last_appendonly='' included='' explicit=$options
  if [ -f data/redis.conf ]; then
    last_appendonly=yes
    if grep -Eiqx 'appendonly "?no"?' data/redis.conf; then last_appendonly=no; fi
  fi
  [ -z "$(option_lines include)" ] || expand_includes
  [ -z "$options" ] || validate "$options"
  keep_promotion
}

make_data() { :; }

adopt_data() {
  [ -n "$(find data/ -name '*.rdb' -o -name '*.aof' -o -name '*.manifest' -o -name '*.conf')" ] ||
    refuse "redis/data in volume $volume contains neither a dump.rdb nor an append-only file" \
           "copy an uncompressed dump.rdb there: $(suggest run "$volume") -- sh"
  load_config
  config=$(printf '%s\n' "$config" | without "$foreign_names|unixsocket")
  set_lines bind
  [ -n "$(lines_of save)" ] || set_lines save
  save_config
}

leave_parent() {
  load_config
  detached=$(printf '%s\n' "$clone_names" | while IFS= read -r name; do
    [ -z "$(lines_of "$name")" ] || [ -n "$(option_lines "$name")" ] || echo "$name"
  done | paste -sd ' ')
  [ -z "$detached" ] ||
    notice "this clone does not use its parent's $detached; to set one again: $(suggest redis "$volume") -- --SETTING VALUE"
  nodes=$(setting cluster-config-file nodes.conf)
  (cd data && if inside_volume "$nodes"; then as_user rm -f -- "$nodes"; fi)
  # A copied directory keeps its group's id. Nodes that were added to the group belong to the original.
  [ ! -f data/shard-nodes.conf ] || as_user sed -Ei '/^(vars |0{20})/!d' data/shard-nodes.conf
  config=$(printf '%s\n' "$config" | without "$(printf '%s\n' "$clone_names" | paste -sd '|')")
  save_config
}

is_unused_log() {
  [ -e "$log.1.incr.aof" ] && [ ! -s "$log.1.incr.aof" ] && [ "$(wc -l <"$log.manifest")" = 2 ] &&
    [ -n "$(find "$log_dir" -name '*.1.base.rdb' -size -128c)" ] &&
    as_user "$tools-check-rdb" "$log.1.base.rdb" | grep -q ' 0 keys read'
}

# An RDB file is a valid single-file AOF, which Redis converts when it starts.
load_snapshot() {
  [ -z "$user" ] || chown -h "$user:$group" "$snapshot"
  as_user "$tools-check-rdb" "$snapshot" >/dev/null ||
    refuse "redis/$snapshot is damaged, or from a server newer than $product $version" \
           "$(suggest run "$volume") -- redis-check-rdb $(quoted "redis/$snapshot")"
  [ ! -e "$log_dir" ] || as_user mv -T --backup=numbered "$log_dir" data/replaced-aof
  if ! $uses_log; then return; fi
  as_user mv -T "$snapshot" "data/$log_name"
  notice "loading redis/$snapshot, which becomes the append-only file"
}

# Redis reads only the append-only file of the configured name, and starts empty if there is none.
choose_data() {
  snapshot=data/$(setting dbfilename dump.rdb)
  log_dir=data/$(setting appenddirname appendonlydir)
  log_name=$(setting appendfilename appendonly.aof)
  log=$log_dir/$log_name
  if [ ! -e "$log.manifest" ]; then
    if [ -e "data/$log_name" ]; then return; fi
    other=$(find data/ -name 'replaced-aof*' -prune -o -type f -size +0 \
                 \( -name '*.manifest' -o -name '*.aof' \) -print -quit)
    # An interrupted first start leaves a base file without keys.
    [ -n "$other" ] || [ -e "$snapshot" ] ||
      other=$(find data/ -name '*.rdb' ! \( -path "$log.1.base.rdb" -size -128c \) -print -quit)
    [ -z "$other" ] ||
      refuse "Redis would ignore redis/$other: it reads redis/$log.manifest or redis/$snapshot" \
             "pass its name with --dbfilename, --appenddirname or --appendfilename, or move it: $(suggest run "$volume") -- sh"
    [ ! -e "$snapshot" ] || load_snapshot
  elif [ ! -e "$snapshot" ]; then
    return
  elif is_unused_log; then
    load_snapshot
  elif [ -n "$user" ] && [ "$(stat -c %U "$snapshot")" != "$user" ]; then
    refuse "redis/$snapshot was copied into volume $volume, which already has data" \
           "import it into a new volume, and remove it here: $(suggest run "$volume") -- rm $(quoted "redis/$snapshot")"
  elif ! $imported && [ "${last_appendonly:-$(setting appendonly)}" = no ] &&
       [ -z "$(find "$log_dir" -type f -newer "$snapshot")" ]; then
    load_snapshot # the server last ran without an append-only file
  elif $imported || [ -z "$(find "$log_dir" -type f -newercc "$snapshot")" ]; then
    notice "redis/$snapshot is not loaded, because the append-only file takes precedence"
  fi
}

# pin NAME VALUE WHY
pin() {
  value=$(setting "$1")
  if [ "$value" = "$2" ]; then return; fi
  [ -z "$value" ] || notice "$1 $value is ignored: $3"
  set_lines "$1" "$1 $2"
}

# An imported or included file describes another server, so it cannot give up durability.
is_chosen() {
  [ -n "$(printf '%s\n' "$explicit" | named "$1")" ] ||
    { ! $imported && [ -n "$(setting "$1")" ] && [ -z "$(printf '%s\n' "$included" | named "$1")" ]; }
}

# check_durable NAME VALUE
check_durable() {
  if [ "$(setting "$1")" = "$2" ]; then return; fi
  if is_chosen "$1"; then
    warn_not_durable "$1 $(setting "$1")"
  else
    pin "$1" "$2" "it can lose acknowledged writes; to accept that, pass it as an option"
  fi
}

# CONFIG REWRITE stores them in the volume.
drop_access_settings() {
  [ -z "$(setting aclfile)" ] || notice "aclfile is ignored; define its users with --user or ACL SETUSER"
  config=$(printf '%s\n' "$config" | without "$access_names")
  set_lines bind
}

prepare() {
  load_config
  config=$(printf '%s\n' "$config" | without "dir|port|daemonize|supervised|user $pause_user")
  edit="edit redis/data/redis.conf: $(suggest run "$volume") -- sh"
  [ -z "$(lines_of include)" ] ||
    refuse "redis/data/redis.conf has an include, which could override where and how data is stored" \
           "pass the file with --include instead, and $edit"
  if [ -n "$access" ] || [ -n "$(lines_of 'user hexad-supervisor')" ]; then drop_access_settings; fi
  validate "$config" "$edit"
  nodes=$(setting cluster-config-file nodes.conf)
  (cd data && inside_volume "$nodes") ||
    refuse "cluster-config-file $nodes is outside volume $volume" \
           "copy it to redis/data, then: $(suggest redis "$volume") -- --cluster-config-file nodes.conf"
  if $cloned; then copy_acl_file; fi
  # Left by interrupted rewrites.
  as_user find data/ -maxdepth 2 -type f -name 'temp-*' -delete
  uses_log=true
  if setting appendonly | grep -iqx no && is_chosen appendonly; then uses_log=false; fi
  choose_data
  if ! $uses_log && { [ -e "data/$log_name" ] || [ -e "$log.manifest" ]; } && ! is_unused_log; then
    pin appendonly yes "the data is in the append-only file; run CONFIG SET appendonly no, SAVE and CONFIG REWRITE"
  fi
  check_durable appendonly yes
  check_durable appendfsync always
  check_durable no-appendfsync-on-rewrite no
  [ "$version" -lt 7 ] || pin enable-protected-configs no 'CONFIG SET dir would move the data out of the volume'
  save_config
}

# ACL SAVE would overwrite the parent's file.
copy_acl_file() {
  acl=$(setting aclfile)
  if (cd data && inside_volume "${acl:-.}"); then return; fi
  (cd data && as_user cp -- "$acl" clone.acl)
  set_lines aclfile 'aclfile clone.acl'
  notice "this clone uses a copy of $acl: redis/data/clone.acl"
}

# Its replicas need nothing: a start from an append-only file gets a new replication ID.
leave_history() {
  if [ -z "$(lines_of replicaof)" ]; then return; fi
  notice "stopped replication, which would undo the backtrack; to resume, run $(lines_of replicaof | tail -n 1) and CONFIG REWRITE"
  set_lines replicaof
  save_config
}

# Adding a password cancels nopass, however it is spelled. No password is known to have this hash.
lock_passwordless_users() {
  names=$(printf '%s\n' "$config" | sed -En "s/^user ([^$tab]*)$tab.*[ \"']nopass.*/\\1/Ip" | paste -sd ' ')
  [ -z "$names" ] || notice "these users cannot log in until they have a password: $names"
  lock=#$(printf '%064d' 0)
  config=$(printf '%s\n' "$config" | sed "/^user /{s/ $lock\$//; s/\$/ $lock/}")
  save_config
}

tls_settings() {
  echo "port 0
tls-port $port
tls-cert-file $access/tls.pem
tls-key-file $access/tls.pem
tls-auth-clients no
tls-protocols 'TLSv1.2 TLSv1.3'
tls-ciphers HIGH:!aNULL"
}

check_access_settings() {
  ! setting cluster-enabled | grep -iqx yes ||
    refuse "cluster-enabled is set, but the bus of a Redis Cluster takes no password" \
           "$(suggest redis "$volume") -- --cluster-enabled no"
  for name in enable-debug-command enable-module-command enable-protected-configs; do
    if $public_endpoint && setting "$name" | grep -iqx local; then
      refuse "$name is local, but behind an endpoint remote clients look local" \
             "$(suggest redis "$volume") -- --$name no"
    fi
  done
}

serve_with_tls() {
  check_access_settings
  report_pinned "$access_names"
  lock_passwordless_users
  store_access redis.conf "$(tls_settings)
bind * -::*
unixsocket $access/run/socket
user default on $password_hash ~* &* +@all
user $supervisor on $token_hash +@admin +@connection"
  cd data
  become "$tools-server" ./redis.conf --include "$access/redis.conf" "$@"
}

serve() {
  # Redis could start without a write quorum, and would run the writes of clients that then give up.
  # They wait at the endpoint instead, as for the other engines.
  [ -z "$replicas" ] || sync volume
  watch_for_promotion
  # By default, each new replica would wait for 5 s.
  if [ -n "$replicas" ] && [ -z "$(setting repl-diskless-sync-delay)" ]; then
    set -- --repl-diskless-sync-delay 0
  fi
  if [ -n "$shard" ]; then
    prepare_shard
    # shellcheck disable=SC2086 # one argument per word
    set -- "$@" $shard_options
  elif [ -f shard ]; then
    notice "this server has only the keys of shard $(cat shard); for the whole cluster, restore it with --shards"
  fi
  if [ -n "$access" ]; then
    serve_with_tls "$@"
    return
  fi
  address=$(setting bind '*' | tr -d \")
  warn_exposed bind "$address"
  keep_addresses bind "$address"
  # Redis takes users from only one place.
  if [ -n "$pause_hash" ] && [ -z "$(setting aclfile)" ]; then
    set -- "$@" --user "$pause_user" on "$pause_hash" +info +config
  fi
  cd data
  become "$tools-server" ./redis.conf --port "$port" "$@"
}

run_sql_file() { refuse "$product runs no SQL" "clone it again without --init-sql"; }
