// Starts the candidates of clones: as systemd units, which outlive the manager, or as its children,
// which do not. Only one thread may use it, which must outlive it.
#pragma once

#include <sys/types.h>

#include <set>
#include <string>

#include "absl/status/status.h"

namespace hexad::servers {

class CandidateStarter {
 public:
  // `unit` is a template's name, without the @. It applies only if systemd has started this process.
  explicit CandidateStarter(const std::string& unit);
  ~CandidateStarter();  // stops its children, and waits for them
  CandidateStarter(const CandidateStarter&) = delete;
  CandidateStarter& operator=(const CandidateStarter&) = delete;

  // Does not wait. Later errors appear in this process's output. REQUIRES: the name is valid.
  absl::Status Start(const std::string& volume);
  void ReapChildren();

 private:
  std::string unit_;
  std::set<pid_t> children_;
};

}  // namespace hexad::servers
