// Commands to suggest for a host, which may be a pod of the Helm chart.
#pragma once

#include <optional>
#include <string>

namespace hexad::process {

struct Pod {
  std::string name;
  std::string service;  // RELEASE-COMPONENT
  std::string name_space;

  std::string Kubectl(const std::string& arguments) const;
  // REQUIRES: its component has no hyphen.
  std::string release() const { return service.substr(0, service.rfind('-')); }
  std::string HelmUpgrade(const std::string& arguments) const;
};

// If the name has the form SERVICE-N.SERVICE.NAMESPACE.svc.DOMAIN.
std::optional<Pod> PodOf(const std::string& host);

std::string LogCommandOn(const std::string& host, const std::string& unit);

}  // namespace hexad::process
