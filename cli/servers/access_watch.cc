#include "cli/servers/access_watch.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/servers/options/server_facts.h"
#include "launcher/volumes.h"
#include "servers/engines/saved_options.h"

namespace hexad::cli {
namespace {

std::vector<std::string> SavedOptionNames(const control::ServerSpec& spec) {
  std::vector<std::string> names;
  const servers::Engine* engine = servers::FindEngine(spec.engine);
  if (engine == nullptr) return names;
  for (const servers::ServerOption& option : ParseSavedOptions(*engine, spec.options)) {
    if (std::ranges::count(names, option.name) == 0) names.push_back(option.name);
  }
  return names;
}

}  // namespace

AccessWatch::AccessWatch(const launcher::Launcher& launcher, std::string volume)
    : launcher_(launcher), volume_(std::move(volume)) {
  const auto spec = FindServerSpec(launcher_, volume_);
  if (!spec.ok()) return;  // the command reports an error itself
  before_ = *spec;
  needed_password_ = !AdmitsWithoutPassword(launcher_, volume_).value_or(true);
}

void AccessWatch::ReportBacktrack(const Session& session) const {
  Report(session,
         {"accounts, passwords and login rules went back too; repeat any later change to them"});
}

void AccessWatch::ReportReset(const Session& session) const {
  if (!before_ || before_->port == 0) return;
  std::vector<std::string> notes = {
      launcher_.record().on_hosts() ? "it keeps its options and its superuser's password; other "
                                      "accounts and their passwords are the parent's again"
                                    : "it keeps its options, passwords and login rules; which "
                                      "accounts exist depends on the parent"};
  if (std::ranges::any_of(SavedOptionNames(*before_), servers::EndsWithReset))
    notes.emplace_back(
        "its WAL archiving has ended, because the new data would reuse file names; give it a new "
        "destination");
  Report(session, std::move(notes));
}

void AccessWatch::Report(const Session& session, std::vector<std::string> notes) const {
  if (!before_) return;
  const std::vector<std::string> names =
      SavedOptionNames(FindServerSpec(launcher_, volume_).value_or(*before_));
  std::vector<std::string> warnings;
  for (const std::string& name : SavedOptionNames(*before_)) {
    if (servers::RestrictsLogins(name) && std::ranges::count(names, name) == 0)
      warnings.push_back(absl::StrCat("without the option ", name,
                                      ", the server may admit clients that it refused before"));
  }
  if (needed_password_ && AdmitsWithoutPassword(launcher_, volume_).value_or(false))
    warnings.push_back(absl::StrCat(
        "the server of volume ", volume_,
        " now admits its superuser without a password; to set one, see docs/guides/databases.md"));
  if (!session.json) {
    for (const std::string& note : notes) session.Say(note);
  }
  for (const std::string& warning : warnings) std::cerr << "warning: " << warning << "\n";
  warnings.insert(warnings.end(), notes.begin(), notes.end());
  if (session.json && !warnings.empty()) session.Add("warnings", warnings);
}

}  // namespace hexad::cli
