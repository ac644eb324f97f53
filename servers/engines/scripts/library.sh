# Functions for recipes. Files are renamed into place, which needs no fsync because a volume orders
# all writes. The server's clients can create links in data/, so only as_user writes there.

set -eu
umask 022
# The caller's soft limits on memory, file size, open files and CPU time do not apply to a server.
# shellcheck disable=SC3045 # dash, bash and BusyBox have these options
for limit in d f n t v; do ulimit -S -$limit "$(ulimit -H -$limit)"; done
# Nor does the protection from the OOM killer that hexad-server@.service sets.
read -r oom_score </proc/self/oom_score_adj
[ "$oom_score" != -900 ] || echo 0 >/proc/self/oom_score_adj
tab=$(printf '\t')
newline='
'
data_files='' temporary_links='' socket_name=socket resumed=false

# refuse WHY NEXT
refuse() {
  printf '%s\0%s' "$1" "$2" >"$recipe_dir/refusal"
  printf 'hexad: %s.  Next: %s\n' "$1" "$2" >&2
  exit 78
}
notice() {
  printf '%s\n' "$1" >>"$recipe_dir/notices"
  printf 'hexad: %s\n' "$1" >&2
}
warn_not_durable() { notice "with $1, a crash of the server or its mount can lose acknowledged writes"; }
is_public() {
  printf '%s\n' "$1" | tr ', ' '[\n*]' | tr -d '"' | grep -Eivqx -e '-?(127\.[0-9.]+|::1|localhost)?'
}
# warn_exposed NAME ADDRESSES: warns unless all addresses are loopback.
warn_exposed() {
  if is_public "$2"; then
    notice "with $1 $2, other machines can connect, but the server does not require both TLS and a password"
  fi
}
# report_pinned 'NAME|NAME': names the saved options that have no effect with $access.
report_pinned() {
  pinned=$(printf '%s\n' "$options" | cut -f 1 | grep -Ex "$1" | sort -u | paste -sd ' ')
  [ -z "$pinned" ] || notice "ignored options, because this server requires TLS and a password: $pinned"
}
# store_access FILE TEXT: the server can read this file, but not change it.
store_access() {
  (umask 027 && printf '%s\n' "$2" >"$access/$1")
  [ -z "$user" ] || chgrp "$group" "$access/$1"
}
# Prints a command for this cluster.
suggest() { printf '%s' "hexad $*$cluster_flag"; }
quoted() { printf "'%s'" "$(printf '%s' "$1" | sed "s/'/'\\\\''/g")"; }
as_user() {
  if [ -z "$user" ]; then "$@"; else setpriv --reuid="$user" --regid="$group" --init-groups "$@"; fi
}
# has_text FILE TEXT: starts no program, because a wake waits for each.
has_text() {
  file_text='' file_line=''
  while IFS= read -r file_line; do file_text=$file_text$file_line$newline; done <"$1"
  [ "$file_text$file_line" = "$2$newline" ]
}
# store FILE TEXT: replaces a file next to data/ atomically. Only the server's user can read it.
store() {
  if [ -f "$1" ] && has_text "$1" "$2"; then return; fi
  rm -f "$1.new"
  (umask 077 && printf '%s\n' "$2" >"$1.new")
  [ -z "$user" ] || chown "$user:$group" "$1.new"
  mv -T "$1.new" "$1"
}
# option_lines [NAME]: prints the configuration lines of one saved option, or of all.
option_lines() {
  printf '%s\n' "$options" | while IFS=$tab read -r name line; do
    if [ -n "$name" ] && [ "${1-$name}" = "$name" ]; then printf '%s\n' "$line"; fi
  done
}
inside_volume() {
  case $(realpath -m -- "$1")/ in "$root"/*) return 0 ;; *) return 1 ;; esac
}
# Keeps the server's threads from preempting the mount, which every commit waits for.
give_way() {
  chrt --batch --pid 0 $$ || echo "hexad: the server keeps its scheduling policy, and commits less" >&2
}
become() {
  [ -z "$user_filter" ] || preload_filter "$user_filter" "$1"
  umask 077
  if [ -z "$user" ]; then exec "$@"; fi
  exec setpriv --reuid="$user" --regid="$group" --init-groups --pdeathsig keep "$@"
}

# find_version [VERSION]: sets $programs and $version to the first installation, or the first of VERSION.
# The directories of --bin come from a register, so root runs nothing in them.
find_version() {
  while IFS= read -r programs; do
    version=''
    [ -z "$programs" ] || read_version </dev/null 2>"$recipe_dir/errors"
    if [ -n "$version" ] && [ "${1:-$version}" = "$version" ]; then return; fi
    [ -n "${1-}" ] ||
      refuse "user ${user:-$(id -u)} cannot run $title from $programs: $(tail -n 1 "$recipe_dir/errors")" \
             "install it where that user can read it, then: $bin_advice"
  done <<LIST
${program_dirs:+$program_dirs$newline}$(default_programs)
LIST
  return 1
}
is_newer() { [ "$1" != "$2" ] && printf '%s\n' "$2" "$1" | sort -CV; }
# shellcheck disable=SC2317 # a recipe may replace it
record_version() { store version "$version"; }
