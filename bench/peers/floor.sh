# A server whose log file is on the floor (bench/floor/floor_file.h): the limit of the same server on a volume. Sourced by run.
declare -A floor_files=()

floor_missing() { missing_programs hexad-bench-floor; }

# SYSTEM FILE OPTION...
floor_start() {
  floor_files[$1]=$2
  spawn "$1.floor" "$work/$1.floor.log" "$programs/hexad-bench-floor" --folder "$work/$1.floor" cover "${@:2}"
  wait_until "the floor of $1" "mountpoint -q $2" "$1.floor"
}

floor_describe() { echo "promise: none. A sync of the log passes FUSE and waits until 4 of 6 nodes of the floor have as many bytes as it has grown by"; }

# SYSTEM
floor_stop() {
  local file=${floor_files[$1]:-}
  end_spawned "$1.floor"
  if [[ -z $file ]] || ! grep -qF " $file " /proc/mounts; then return; fi
  if [[ $(id -u) -eq 0 ]]; then umount -l "$file"; else fusermount3 -uz "$file"; fi
}
