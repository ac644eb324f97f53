#include "launcher/engines/serve_script.h"

#include "absl/strings/str_cat.h"

namespace hexad::launcher {
namespace {

// Each engine's data has a folder of its own: ENGINE/data. Beside it stand `version`, which wrote it,
// and `volume`, as it was called then: in a clone that is the parent's name.
//
// What is made is renamed into its place. A volume keeps the order of what is written to it, so data
// that is there is whole, and needs no fsync before.
//
// `data` is the server's, whose clients may put links there that lead anywhere: only as_user touches
// what is in it.
constexpr char kServeBegin[] = R"sh(
set -eu
engine=$1 volume=$2 user=$3 temporary=$4
shift 4

refuse() {
  echo "hexad: $1.  Next: $2" >&2
  exit 78
}
as_user() {
  if [ -z "$user" ]; then "$@"; else setpriv --reuid="$user" --regid="$group" --init-groups "$@"; fi
}
# A thread of the server that wakes does not push the mount's aside, which all commits wait for.
give_way() {
  chrt --batch --pid 0 $$ || echo "hexad: the server keeps its scheduling policy, and commits less" >&2
}
become() {
  if [ -z "$user" ]; then exec "$@"; fi
  exec setpriv --reuid="$user" --regid="$group" --init-groups --pdeathsig keep "$@"
}
)sh";

constexpr char kServeEnd[] = R"sh(
for other in $engines; do
  [ "$other" = "$engine" ] || [ ! -d "$other/data" ] ||
    refuse "volume $volume holds data of $other, not of $engine" "hexad $other $volume"
done
if [ -n "$user" ]; then
  group=$(id -g "$user")
  mount --bind "$temporary" /run/hexad/temporary
  temporary=/run/hexad/temporary
  chown "$user:$group" "$temporary"
fi
mkdir -p "$engine"
cd "$engine"
find_programs
# Another machine may call the same user by another number.
[ -z "$user" ] || [ ! -d data ] || [ "$(stat -c %U data)" = "$user" ] || chown -R "$user:$group" data
if [ ! -d data ]; then
  echo "hexad: volume $volume is new to $engine: its data is made" >&2
  rm -rf new
  mkdir -m 700 new
  [ -z "$user" ] || chown "$user:$group" new
  make_data new >&2
  echo "$version" >version
  echo "$volume" >volume
  mv new data
elif [ "$(cat volume)" != "$volume" ]; then
  leave_parent
  echo "$volume" >volume.new
  mv volume.new volume
fi
prepare
echo "$version" >version.new
mv version.new version
serve "$@"
)sh";

}  // namespace

std::vector<std::string> CommandToServe(const Engine& engine, const Serving& serving) {
  std::string engines;
  for (const Engine& known : AllEngines()) absl::StrAppend(&engines, " ", known.name);
  std::vector<std::string> command = {
      "/bin/sh",
      "-c",
      absl::StrCat("engines='", engines, "'", kServeBegin, engine.script, kServeEnd),
      "hexad",
      engine.name,
      serving.volume,
      serving.user,
      serving.temporary};
  const auto add = [&command](const std::vector<std::string>& words) {
    command.insert(command.end(), words.begin(), words.end());
  };
  for (const Setting& setting : engine.settings) add(engine.words(setting.name, setting.value));
  add(engine.words("port", absl::StrCat(serving.port)));
  add(serving.options);
  return command;
}

}  // namespace hexad::launcher
