#include "process/messages/host_commands.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/messages/paste.h"

namespace hexad::process {

std::string Pod::Kubectl(const std::string& arguments) const {
  return absl::StrCat("kubectl -n ", Quoted(name_space), " ", arguments);
}

std::string Pod::HelmUpgrade(const std::string& arguments) const {
  return absl::StrCat("helm -n ", Quoted(name_space), " upgrade ", Quoted(release()),
                      " CHART --reuse-values", arguments.empty() ? "" : " ", arguments);
}

std::optional<Pod> PodOf(const std::string& host) {
  const std::vector<std::string> labels = absl::StrSplit(host, '.');
  if (labels.size() < 5 || labels[3] != "svc" || !labels[0].starts_with(labels[1] + "-"))
    return std::nullopt;
  return Pod{labels[0], labels[1], labels[2]};
}

std::string LogCommandOn(const std::string& host, const std::string& unit) {
  if (const auto pod = PodOf(host)) return pod->Kubectl("logs " + Quoted(pod->name));
  return absl::StrCat("on ", host, ": journalctl -u ", Quoted(unit));
}

}  // namespace hexad::process
