// Keeps server options that may contain a password out of the register, which every client can read.
//
// Each such option is stored in a file of mode 600, and the one word "@secret:ID:NAME" takes its
// place. The ID is random, so it reveals nothing. Files never change: a new password changes the word,
// and the previous options stay usable if the server does not start with the new ones.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "servers/engines/engine.h"
#include "servers/engines/server_options.h"

namespace hexad::servers {

// The name of the option that `word` stands for; nothing if it is an ordinary word.
std::optional<std::string> ConcealedOptionName(const std::string& word);
// Removes the words that stand for options, and returns them.
std::vector<std::string> TakeReferences(std::vector<std::string>& words);

// Errs towards secrecy: commands, URLs and the settings of extensions can all embed credentials.
bool MayContainPassword(const ServerOption& option);

class SecretStore {
 public:
  // The files are in DIRECTORY/VOLUME/, which is created when needed.
  SecretStore(const std::string& directory, std::string volume);

  // Returns the words to publish, once their files are durable. Equal options give equal words.
  absl::StatusOr<std::vector<std::string>> Conceal(const Engine& engine,
                                                   const std::vector<std::string>& options) const;
  // The inverse. FAILED_PRECONDITION if a file is unreadable: a server must not start without its
  // password.
  absl::StatusOr<std::vector<std::string>> Reveal(const Engine& engine,
                                                  const std::vector<std::string>& concealed) const;
  // MergeOptions from and to concealed words. It can replace or reset an option whose file is lost.
  absl::StatusOr<std::vector<std::string>> Merge(const Engine& engine,
                                                 const std::vector<std::string>& concealed,
                                                 OptionChange change) const;
  // For a volume that was dropped.
  absl::Status Remove() const;

 private:
  absl::StatusOr<std::string> Store(const std::string& contents) const;  // returns the ID

  std::string directory_;
  std::string volume_;
};

}  // namespace hexad::servers
