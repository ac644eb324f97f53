// Commands that messages suggest. Each can be pasted into a shell: a word that a shell would take
// apart is quoted, and the command goes to the cluster that the user's own command named.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace hexad::process {

inline constexpr char kDefaultFolder[] = ".hexad";

// From now on commands are for the cluster in this folder, as the user wrote it. REQUIRES: no other
// thread runs yet.
void SuggestCommandsFor(const std::string& folder);

// From now on Command returns what `rewrite` does, if anything: a cluster on hosts is restarted with
// systemctl, not with hexad. Any thread may call `rewrite`. REQUIRES: no other thread runs yet.
using CommandRewriter = std::function<std::optional<std::string>(const std::vector<std::string>&)>;
void RewriteCommandsWith(CommandRewriter rewrite);

// Command({"restart", "n3"}) is "hexad restart n3 --dir 'my project/.hexad'". The default folder is
// not named, and neither is a second one if the words hold a --dir.
std::string Command(const std::vector<std::string>& words);

// As one word of a POSIX shell.
std::string Quoted(const std::string& word);

}  // namespace hexad::process
