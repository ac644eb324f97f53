#include "launcher/hosts/unreachable.h"

#include <future>
#include <string>

#include "absl/strings/str_cat.h"
#include "proto/tls/diagnosis.h"

namespace hexad::launcher {
namespace {

process::Problem DiagnoseProcess(
    const ClusterRecord& record, const std::string& process,
    const absl::StatusOr<const proto::tls::Credentials*>& credentials) {
  const NodeRecord* node = record.FindNode(process);
  const std::string address = node != nullptr
                                  ? node->address
                                  : record.FindCompute(process).value_or(ComputeRecord()).address;
  const char* const server = node != nullptr ? proto::tls::kNodeServer : proto::tls::kComputeServer;
  const absl::Status cause = credentials.ok()
                                 ? proto::tls::DiagnoseConnection(address, *credentials, server)
                                 : credentials.status();
  process::Problem story{process + " does not respond", std::string(cause.message()),
                         process::Command({"logs", process})};
  if (cause.ok()) {
    story.why = address + " accepts connections, but a request timed out";
  } else if (absl::IsFailedPrecondition(cause)) {
    story.next = absl::StrCat("check the clocks; or run ", process::Command({"init"}),
                              ", and hexad join with the host's new bundle");
  } else {
    story.next =
        "check that the host is up, has run hexad join, and lets this port through; " + story.next;
  }
  return story;
}

}  // namespace

std::vector<process::Problem> ExplainUnreachable(const LocalCluster& local,
                                                 const ProcessNames& processes) {
  const control::Cluster cluster = local.cluster();
  std::vector<std::future<process::Problem>> pending;
  pending.reserve(processes.size());
  for (const std::string& process : processes) {
    pending.push_back(std::async(std::launch::async, [&local, &cluster, &process] {
      return DiagnoseProcess(local.record(), process, cluster.credentials());
    }));
  }
  std::vector<process::Problem> stories;
  stories.reserve(pending.size());
  for (std::future<process::Problem>& story : pending) stories.push_back(story.get());
  return stories;
}

}  // namespace hexad::launcher
