# Turns full page writes on once PostgreSQL's WAL leaves the volume, because other disks can tear a page.
#
# hexad.conf includes full-pages.conf after the defaults, so a user's own setting wins. The file is blank
# until then. While the server runs, its supervisor does the same (servers/checks/wal_watch.h).

# Without archiving, the end of every base backup deletes the backup history files, and nothing else does.
# So the absence of this one proves a backup, however short it was, and also after a crash.
backup_marker=data/pg_wal/000000000000000000000000.hexad.backup

watch_for_backups() {
  as_user touch "$backup_marker"
  store full-pages.conf ''
}

# Only a change of a file can have turned archiving on during a pause, and a wake waits for each program.
is_archiving() {
  if $resumed && ! grep -qsi '^[[:space:]]*archive_mode' hexad.conf data/*.conf; then return 1; fi
  [ "$(setting archive_mode)" != off ]
}

# As in imported data, whose standby connects later. Bytes 80 to 83 are a logical slot's database.
has_standby_slot() {
  for state in data/pg_replslot/*/state; do
    case $state in */hexad_replica_*) continue ;; esac
    if [ -f "$state" ] && as_user cmp -s -i 80:0 -n 4 "$state" /dev/zero; then return; fi
  done
  return 1
}

choose_full_page_writes() {
  if has_text full-pages.conf ''; then
    if [ -e "$backup_marker" ] && ! has_standby_slot && ! is_archiving; then
      : >"$recipe_dir/watch-wal"
      return
    fi
    store full-pages.conf 'full_page_writes = on'
    [ "$(setting full_page_writes)" = off ] ||
      notice "full_page_writes is on from now on, because an archive, a base backup or a standby takes this server's WAL"
  fi
  [ ! -e "$recipe_dir/watch-wal" ] || rm "$recipe_dir/watch-wal"
  [ ! -e "$backup_marker" ] || as_user rm "$backup_marker" # an archiver would copy it
}
