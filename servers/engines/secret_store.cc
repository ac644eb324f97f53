#include "servers/engines/secret_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <random>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"
#include "process/write_file.h"

namespace hexad::servers {
namespace {

constexpr char kSecretTag[] = "@secret";

struct SecretReference {
  std::string id;
  std::string name;
};

bool IsSecretId(const std::string& id) {
  return !id.empty() && id.find_first_not_of("0123456789abcdef") == std::string::npos;
}

std::optional<SecretReference> ParseSecretReference(const std::string& word) {
  const std::vector<std::string> parts = absl::StrSplit(word, absl::MaxSplits(':', 2));
  if (parts.size() != 3 || parts[0] != kSecretTag || !IsSecretId(parts[1])) return std::nullopt;
  return SecretReference{.id = parts[1], .name = parts[2]};
}

absl::Status SyncSecretDirectory(const std::filesystem::path& directory) {
  const process::UniqueFd fd(open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const int error = fd.is_open() && fsync(fd.get()) == 0 ? 0 : errno;
  return absl::ErrnoToStatus(error, absl::StrCat("cannot sync ", directory.string()));
}

}  // namespace

bool MayContainPassword(const ServerOption& option) {
  const std::string text = absl::AsciiStrToLower(absl::StrJoin(option.words, " "));
  for (const char* hint : {"pass", "pwd", "auth", "secret", "token", "key", "user", "conninfo",
                           "command", "init", "module", "wsrep", "://"}) {
    if (absl::StrContains(text, hint)) return true;
  }
  return absl::StrContains(option.name, '.');
}

std::optional<std::string> ConcealedOptionName(const std::string& word) {
  const auto reference = ParseSecretReference(word);
  return reference ? std::optional(reference->name) : std::nullopt;
}

std::vector<std::string> TakeReferences(std::vector<std::string>& words) {
  std::vector<std::string> references;
  for (std::string& word : std::exchange(words, {})) {
    const bool is_reference = ConcealedOptionName(word).has_value();
    (is_reference ? references : words).push_back(std::move(word));
  }
  return references;
}

SecretStore::SecretStore(const std::string& directory, std::string volume)
    : directory_(absl::StrCat(directory, "/", volume)), volume_(std::move(volume)) {}

absl::StatusOr<std::string> SecretStore::Store(const std::string& contents) const {
  const std::filesystem::path own = directory_;
  for (const std::filesystem::path& path : {own.parent_path(), own}) {
    if (mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
      return absl::ErrnoToStatus(errno, absl::StrCat("cannot create ", path.string()));
    }
    RETURN_IF_ERROR(SyncSecretDirectory(path / ".."));
  }
  std::string id;
  std::error_code error;
  for (std::filesystem::directory_iterator file(own, error), end; !error && file != end;
       file.increment(error)) {
    const std::string name = file->path().filename();
    const auto stored = hexad::process::ReadFile(file->path());
    if (IsSecretId(name) && stored.ok() && *stored == contents) id = std::max(id, name);
  }
  if (error) return absl::ErrnoToStatus(error.value(), absl::StrCat("cannot list ", directory_));
  if (id.empty()) {
    std::random_device device;
    id = absl::StrCat(absl::Hex(device(), absl::kZeroPad8), absl::Hex(device(), absl::kZeroPad8));
    RETURN_IF_ERROR(process::WriteFileAtomically(own / id, contents, 0600));
  }
  RETURN_IF_ERROR(SyncSecretDirectory(own));
  return id;
}

absl::StatusOr<std::vector<std::string>> SecretStore::Conceal(
    const Engine& engine, const std::vector<std::string>& options) const {
  std::vector<std::string> concealed;
  for (const ServerOption& option : engine.parse(options)) {
    if (!MayContainPassword(option)) {
      concealed.insert(concealed.end(), option.words.begin(), option.words.end());
      continue;
    }
    std::string contents;
    for (const std::string& word : option.words) contents.append(word).push_back('\0');
    ASSIGN_OR_RETURN(const auto id, Store(contents));
    concealed.push_back(absl::StrCat(kSecretTag, ":", id, ":", option.name));
  }
  return concealed;
}

absl::StatusOr<std::vector<std::string>> SecretStore::Reveal(
    const Engine& engine, const std::vector<std::string>& concealed) const {
  std::vector<std::string> options;
  for (const std::string& word : concealed) {
    const auto reference = ParseSecretReference(word);
    if (!reference) {
      options.push_back(word);
      continue;
    }
    const std::string path = absl::StrCat(directory_, "/", reference->id);
    const auto contents = hexad::process::ReadFile(path);
    if (!contents.ok() || !contents->ends_with('\0')) {
      return process::Failed(
          absl::StatusCode::kFailedPrecondition,
          {absl::StrCat("cannot read the option ", reference->name, " of volume ", volume_),
           contents.ok() ? path + " is truncated" : std::string(contents.status().message()),
           absl::StrCat("restore the file, or pass the option again: ",
                        process::Command({engine.name, volume_}), " -- OPTION")});
    }
    const std::vector<std::string> words = absl::StrSplit(*contents, absl::ByChar('\0'));
    options.insert(options.end(), words.begin(), words.end() - 1);
  }
  return options;
}

absl::StatusOr<std::vector<std::string>> SecretStore::Merge(
    const Engine& engine, const std::vector<std::string>& concealed, OptionChange change) const {
  const std::vector<std::string> replaced = OptionNames(engine, change.set);
  std::vector<std::string> kept;
  for (const std::string& word : concealed) {
    const auto reference = ParseSecretReference(word);
    const bool is_lost = reference && !Reveal(engine, {word}).ok();
    const bool is_dropped = is_lost && (std::erase(change.reset, reference->name) > 0 ||
                                        std::ranges::count(change.reset, std::string("all")) > 0 ||
                                        std::ranges::count(replaced, reference->name) > 0);
    if (!is_dropped) kept.push_back(word);
  }
  ASSIGN_OR_RETURN(const auto saved, Reveal(engine, kept));
  ASSIGN_OR_RETURN(const auto merged, MergeOptions(engine, saved, change));
  return Conceal(engine, merged);
}

absl::Status SecretStore::Remove() const {
  std::error_code error;
  std::filesystem::remove_all(directory_, error);
  return absl::ErrnoToStatus(error.value(), absl::StrCat("cannot delete ", directory_));
}

}  // namespace hexad::servers
