# shellcheck shell=sh
# Runs hexad again after exit code 0 or any signal, but not after an error, while the marker exists.
while [ -e "$HEXAD_LOOP_MARKER" ]; do
  # shellcheck disable=SC2086 # several words
  "$HEXAD_LOOP_PROGRAM" $HEXAD_LOOP_ARGUMENTS --detached --dir "$HEXAD_LOOP_CLUSTER"
  code=$?
  [ $code = 0 ] || [ $code -gt 128 ] || exit $code
  [ ! -e "$HEXAD_LOOP_MARKER" ] || /bin/sleep "$HEXAD_LOOP_DELAY"
done
