#include "proto/receiver.h"

#include <cstdint>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace hexad::proto {

// gRPC aborts on unprintable metadata. Escaping does not change a valid node id.
std::string EncodeReceiver(const Receiver& receiver) {
  return absl::StrCat(receiver.cluster.value(), "/", receiver.disk.value(), "/",
                      absl::CHexEscape(receiver.node.value()));
}

absl::StatusOr<Receiver> DecodeReceiver(const std::string& value) {
  const std::vector<std::string> fields = absl::StrSplit(value, absl::MaxSplits('/', 2));
  uint64_t cluster = 0;
  uint64_t disk = 0;
  if (fields.size() != 3 || !absl::SimpleAtoi(fields[0], &cluster) ||
      !absl::SimpleAtoi(fields[1], &disk) || fields[2].empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the metadata ", kReceiverKey, " must have the form CLUSTER/DISK/NODE"));
  }
  return Receiver{NodeId(fields[2]), ClusterId(cluster), Incarnation(disk)};
}

absl::Status CheckReceiver(const Receiver& intended, const Receiver& actual) {
  const std::string& node = intended.node.value();
  const auto leads_to = [&](const std::string& other) {
    return absl::UnavailableError(absl::StrCat(node, "'s address leads to ", other,
                                               "; correct it in the cluster file or in DNS"));
  };
  if (intended.node != actual.node) return leads_to(actual.node.value());
  if (intended.cluster != ClusterId() && actual.cluster != ClusterId() &&
      intended.cluster != actual.cluster) {
    return leads_to(absl::StrCat(node, " of another cluster (", absl::Hex(actual.cluster.value()),
                                 ", not ", absl::Hex(intended.cluster.value()), ")"));
  }
  if (intended.disk != Incarnation() && intended.disk != actual.disk) {
    return absl::UnavailableError(absl::StrCat(node, " has disk ", absl::Hex(actual.disk.value()),
                                               ", not ", absl::Hex(intended.disk.value()),
                                               "; if two processes run as ", node,
                                               ", stop the old one"));
  }
  return absl::OkStatus();
}

}  // namespace hexad::proto
