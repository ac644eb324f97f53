#include "process/messages/paste.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace hexad::process {
namespace {

// Set once, while the command line is read.
std::string& Folder() {
  static std::string folder = kDefaultFolder;
  return folder;
}

CommandRewriter& Rewriter() {
  static auto* const rewriter = new CommandRewriter;  // threads may outlive main
  return *rewriter;
}

bool MeansItself(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
         std::string_view("_@%+=:,./-").find(c) != std::string_view::npos;
}

}  // namespace

void SuggestCommandsFor(const std::string& folder) {
  // A folder that begins with a dash would be taken for an option.
  Folder() = folder.starts_with('-') ? "./" + folder : folder;
}

void RewriteCommandsWith(CommandRewriter rewrite) { Rewriter() = std::move(rewrite); }

std::string Quoted(const std::string& word) {
  if (!word.empty() && std::ranges::all_of(word, MeansItself)) return word;
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

std::string Command(const std::vector<std::string>& words) {
  if (auto instead = Rewriter() ? Rewriter()(words) : std::nullopt) return *std::move(instead);
  std::string command = "hexad";
  for (const std::string& word : words) absl::StrAppend(&command, " ", Quoted(word));
  const bool elsewhere = std::ranges::find(words, "--dir") != words.end();
  if (elsewhere || Folder() == kDefaultFolder) return command;
  return absl::StrCat(command, " --dir ", Quoted(Folder()));
}

}  // namespace hexad::process
