// A ClusterStatus for people (a table per thing) and for programs (JSON).
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <ostream>
#include <string>
#include <vector>

#include "control/status/picture.h"
#include "control/status/slack.h"

namespace hexad::cli {

nlohmann::ordered_json StatusJson(const control::ClusterStatus& cluster);

// So many more nodes, or whole AZs, may be lost; and after any one AZ so many nodes. -1: not even
// none.
nlohmann::ordered_json ToJson(const quorum::Slack& slack);

struct StatusText {
  std::string folder;  // as the user wrote it
  bool colour = false;
  bool suggestions = true;  // the last line: commands to paste
  std::vector<std::string> timed_faults = {};
  std::vector<std::string> users = {};  // of UsersText
};
void PrintStatus(const control::ClusterStatus& cluster, const StatusText& how, std::ostream& out);

// "Can go back to LSN ...", and who holds garbage collection back; nothing if neither is known.
void PrintPast(const control::VolumePicture& volume, std::ostream& out);

// "any 2 nodes or one AZ and still write; one AZ and one node and still read".
std::string CanLoseInWords(const quorum::Slack& write, const quorum::Slack& read,
                           bool only_deletions = false);
// The same for one volume. A server under a lease has no reads without writes.
std::string CanLoseInWords(const control::VolumeSlack& slack, bool only_deletions = false);

}  // namespace hexad::cli
