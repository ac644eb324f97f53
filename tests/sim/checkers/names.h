// I6, registers: a name that was decided stays, whichever disks are replaced (docs/internals/repair.md,
// "Registers"). Each change of a name appends to its value. So of two values that were told one
// begins with the other, and a call finds at least what was told before the call began.
#pragma once

#include <map>
#include <string>

#include "tests/sim/checker.h"

namespace hexad::sim {

class NamesChecker : public Checker {
 public:
  std::string name() const override { return "I6 names"; }
  void See(const Event& event) override {
    if (const auto* asked = std::get_if<NameAsked>(&event)) {
      at_least_[asked->process] = longest_[*asked->key];
    } else if (const auto* told = std::get_if<NameTold>(&event)) {
      const std::string& value = *told->value;
      std::string& longest = longest_[*told->key];
      Expect(value.starts_with(at_least_[told->process]) &&
                 (value.starts_with(longest) || longest.starts_with(value)),
             "process ", told->process, " finds \"", value, "\" under ", *told->key, ", and \"",
             longest, "\" was decided");
      if (value.size() > longest.size()) longest = value;
    } else if (const auto* peeked = std::get_if<NamePeeked>(&event)) {
      const std::string& decided = at_least_[peeked->process];
      Expect(peeked->value->starts_with(decided), "process ", peeked->process, " peeks at \"",
             *peeked->value, "\" under ", *peeked->key, ", and \"", decided, "\" was decided");
    }
  }

 private:
  std::map<std::string, std::string> longest_;  // by key
  std::map<ProcessId, std::string> at_least_;   // for its call
};

}  // namespace hexad::sim
