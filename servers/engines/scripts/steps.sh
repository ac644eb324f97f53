# The end of every server's script: it calls the recipe's functions in the order of serve_script.h.

enter_volume() {
  root=$(pwd -P)
  for other in $engines; do
    [ "$other" = "$engine" ] || [ ! -d "$other/data" ] ||
      refuse "volume $volume holds data of $other, not of $engine" "$(suggest "$other" "$volume")"
  done
  check_link "$engine"
  check_link "$engine/data"
  [ -d "$engine" ] || mkdir "$engine"
  chmod 700 "$temporary"
  if [ -n "$user" ]; then
    group=$(id -g "$user")
    mount --bind "$temporary" /run/hexad/temporary
    temporary=/run/hexad/temporary
    chown "$user:$group" "$temporary"
    chown 0:0 "$engine"
    chmod a+rx,go-w . "$engine"
  fi
  cd -P "$engine"
  check_own_links
}

# Root reads the files next to data/, and may quote them. MariaDB's recipe replaces `temporary`.
check_own_links() {
  for link in *; do
    [ ! -L "$link" ] || [ "$link" = temporary ] || inside_volume "$link" ||
      refuse "$engine/$link links to $(readlink -- "$link"), which is outside volume $volume" \
             "$(suggest run "$volume") -- rm $(quoted "$engine/$link")"
  done
}

open_access() {
  exec 9<"$recipe_dir/access"
  # shellcheck disable=SC2174 # $access exists
  mkdir -p -m 700 "$access/run"
  [ -z "$user" ] || chown "$user:$group" "$access/run"
  ln -sf "run/$socket_name" "$access/socket"
}

# Data behind a link that leaves the volume is not replicated, is shared with clones, and is not
# backtracked. The mount refuses to create such links for a server, but an import can contain them.
check_link() {
  if [ ! -L "$root/$1" ] || inside_volume "$root/$1"; then return; fi
  copy=moved-$(printf '%s' "$1" | tr -c 'A-Za-z0-9_' -)
  case $1 in */*) copy=$engine/$copy ;; esac
  refuse "$1 links to $(readlink "$root/$1"), which is outside volume $volume" \
         "$(suggest run "$volume") -- sh -c 'cp -aLT \"\$0\" $copy && ln -srfT $copy \"\$0\"' $(quoted "$1")"
}

check_links() {
  links=$(find . -mindepth 2 -type l -printf '%P\n')
  printf '%s\n' "$links" | while IFS= read -r link; do
    case " $temporary_links " in *" $link "*) continue ;; esac
    [ -z "$link" ] || check_link "$engine/$link"
  done
}

check_no_stray_data() {
  set -f
  for pattern in $data_files; do
    stray=$(find "$root" -maxdepth 4 -name "$pattern" -printf '%d %P\n' | sort -n | sed -n '1s/^[0-9]* //p')
    [ -z "$stray" ] ||
      refuse "volume $volume contains $stray, but the server's data must be in $engine/data" \
             "move the complete data there, or remove it: $(suggest run "$volume") -- sh"
  done
  set +f
}

create_data() {
  rm -rf new lineage identity options imported
  check_no_stray_data
  echo "hexad: initializing $engine data in volume $volume" >&2
  mkdir -m 700 new
  [ -z "$user" ] || chown "$user:$group" new
  make_data new >&2
  store lineage "$timeline 0 $(stat -c %i new)"
  mv -T new data
}

# A primary and its mirrors are one family, and one database. Each has its own LSNs, so a file per
# member keeps the last backtrack that the data has seen there.
classify_timeline() {
  if [ "$known_timeline" = "$family" ] || [ -f "mirror-$family-$known_timeline" ]; then
    store "mirror-$family-$known_timeline" "$known_backtrack"
    known_backtrack=0
    [ ! -f "mirror-$family-$timeline" ] || read -r known_backtrack <"mirror-$family-$timeline"
  else
    cloned=true
  fi
}

# The name has moved to this timeline. The volume's own data has gone back, and is no clone. The data
# skips as many WAL timelines as the abandoned histories can have used.
classify_move() {
  [ "$known_id" = "$volume_id" ] || cloned=true
  known_backtrack=0
  if [ "$known_id" != "$volume_id" ] || [ "$rewinds" -gt "$known_rewinds" ]; then
    backtracks=$((rewinds > applied_rewinds ? rewinds - applied_rewinds : 1))
  fi
}

# Compares the mount's lineage with the one that the last start stored. Inode numbers are never reused,
# so another number means that the user replaced data/.
classify_data() {
  imported=false cloned=false backtracks=0
  inode=$(stat -Lc %i data)
  known_id=$volume_id known_rewinds=0 applied_rewinds=0 is_move=false
  [ ! -f identity ] || read -r known_id known_rewinds applied_rewinds <identity
  if [ -f lineage ]; then
    read -r known_timeline known_backtrack known_inode <lineage
    [ "$known_inode" = "$inode" ] || imported=true
    if [ "$known_timeline" != "$timeline" ] && $has_moved && [ "$family" = "$timeline" ]; then
      is_move=true
      [ -f identity ] || ! $is_clone || known_id=0 # it may never have been detached
      classify_move
    elif [ "$known_timeline" != "$timeline" ]; then
      classify_timeline
    fi
  else
    known_backtrack=$last_backtrack
    if $just_backtracked; then known_backtrack=0; fi
    if [ -f volume ]; then # from a release that stored only the name
      [ "$(cat volume)" = "$volume" ] || cloned=true
    else
      imported=true cloned=$is_clone
    fi
  fi
  [ -z "$copy_id" ] || [ -e "copy-$copy_id" ] || cloned=true resumed=false
  ! $is_move || return 0
  for lsn in $backtrack_lsns; do
    [ "$lsn" -le "$known_backtrack" ] || backtracks=$((backtracks + 1))
  done
}

# The user's number differs between hosts. data/ changes last, so that a crash repeats the rest.
own_data() {
  if [ -n "$user" ] && { $imported || [ "$(stat -Lc %U data)" != "$user" ]; }; then
    find . -mindepth 1 ! -path ./data -execdir chown -h "$user:$group" {} +
    chown "$user:$group" data
  fi
  if $imported; then chmod 700 data; fi
}

if [ -n "$primary_port" ]; then serve_replica; fi
case $task in check | reload) server_dir=${recipe_dir%/*} ;; *) server_dir=$recipe_dir ;; esac
{
  read -r timeline is_clone just_backtracked backtrack_lsns
  read -r family || family=$timeline
  read -r volume_id rewinds has_moved || volume_id=0 rewinds=0 has_moved=false
} <"$server_dir/lineage"
# A copied cluster directory keeps its timelines (launcher/servers/clones/copied_directory.h).
copy_id=''
if [ -f "$server_dir/copy" ]; then
  read -r copy_id <"$server_dir/copy"
  is_clone=true
fi
last_backtrack=${backtrack_lsns##* }
last_backtrack=${last_backtrack:-0}
case $task in check | reload) change_running_options ;; save-logins) exit_unless_served ;; esac
# After a pause, the next epoch proves that nobody else has written. The last start's checks still hold.
if [ -f "$recipe_dir/resume" ]; then
  read -r next_epoch epoch_file <"$recipe_dir/resume"
  if grep -qs "^${next_epoch}[.]" "$epoch_file"; then resumed=true; fi
  rm "$recipe_dir/resume"
fi
enter_volume
[ -z "$access" ] || open_access
[ ! -e upgrade ] || recover_upgrade
[ ! -e upgraded ] || rm -r upgraded
find_programs
if [ ! -e data ] || { ! $resumed && [ -n "$(find data -maxdepth 0 -type d -empty)" ]; }; then
  create_data
fi
$resumed || check_links
classify_data
own_data
if $imported; then
  adopt_data
  store imported ''
fi
[ ! -e imported ] || : >"$recipe_dir/imported"
# A start that fails shows no notices, so those of a clone's first start wait in the volume.
[ ! -f first-notices ] || cat first-notices >>"$recipe_dir/notices"
if $cloned; then leave_parent; fi
restore_login_rules
apply_options
prepare
[ "$backtracks" = 0 ] || leave_history
if $cloned && [ -s "$recipe_dir/notices" ]; then store first-notices "$(awk '!seen[$0]++' "$recipe_dir/notices")"; fi
[ -z "$copy_id" ] || store "copy-$copy_id" ''
record_version
[ "$family" = "$timeline" ] || store "mirror-$family-$timeline" "$last_backtrack"
store lineage "$timeline $last_backtrack $inode"
store identity "$volume_id $rewinds $((applied_rewinds + backtracks))"
store volume "$volume"
run_upgrade
report_version
restore_passwords
[ "$task" != save-logins ] || save_logins
run_init_scripts
[ ! -f first-notices ] || rm first-notices
serve
