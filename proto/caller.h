// A process can announce itself in the metadata of its Log streams and NodeService calls. Nodes list
// recent callers in Describe, so a control client finds mounts and standbys through the nodes alone.
// The list is unverified and kept only in memory: it must never decide who may write.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace grpc {
class ClientContext;
}

namespace hexad::v1 {
class Caller;
}

namespace hexad::proto {

inline constexpr char kCallerKey[] = "hexad-caller-bin";
inline constexpr char kMountCaller[] = "mount";
inline constexpr size_t kMaxCallerStateBytes = 2'048;  // gRPC limits all metadata to 8 KiB

// Any client of a node can read these fields, so they hold no secrets.
struct Caller {
  std::string kind = {};
  std::string volume = {};
  std::string name = {};     // distinguishes the callers of one kind and volume, for people
  std::string address = {};  // of its gRPC service, if any
  std::string state = {};    // defined by the kind; truncated to kMaxCallerStateBytes

  // Set by AnnounceCaller.
  uint64_t id = 0;  // random, and constant for the life of the process
  std::string host = {};
  std::string version = {};
  uint32_t max_level = 0;

  // Set by the node.
  bool connected = false;  // it has a Log stream open
  uint64_t idle_ms = 0;    // since its last call or stream; 0 while connected
};

// Applies to all later calls of this process. Returns its id. Thread-safe.
uint64_t AnnounceCaller(Caller caller);
// Does nothing in a process that has not announced itself.
void AddCallerMetadata(grpc::ClientContext& context);

void CallerToWire(const Caller& caller, v1::Caller* wire);
Caller CallerFromWire(const v1::Caller& wire);

}  // namespace hexad::proto
