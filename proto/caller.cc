#include "proto/caller.h"

#include <grpcpp/client_context.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <random>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "proto/node.pb.h"
#include "proto/release.h"

namespace hexad::proto {
namespace {

constexpr size_t kMaxCallerFieldBytes = 256;

struct OwnCaller {
  absl::Mutex mutex;
  uint64_t id ABSL_GUARDED_BY(mutex) = 0;
  std::string metadata ABSL_GUARDED_BY(mutex);
};

OwnCaller& GetOwnCaller() {
  static auto* const own = new OwnCaller;  // threads may make calls until the process exits
  return *own;
}

}  // namespace

uint64_t AnnounceCaller(Caller caller) {
  std::array<char, kMaxCallerFieldBytes> host{};
  caller.host = gethostname(host.data(), host.size() - 1) == 0 ? host.data() : "unknown";
  caller.version = ThisRelease().version;
  caller.max_level = ThisRelease().max_level;
  OwnCaller& own = GetOwnCaller();
  const absl::MutexLock lock(&own.mutex);
  if (own.id == 0) {
    std::random_device entropy;
    own.id = std::uniform_int_distribution<uint64_t>(1)(entropy);
  }
  caller.id = own.id;
  v1::Caller wire;
  CallerToWire(caller, &wire);
  own.metadata = wire.SerializeAsString();
  return own.id;
}

void AddCallerMetadata(grpc::ClientContext& context) {
  OwnCaller& own = GetOwnCaller();
  const absl::MutexLock lock(&own.mutex);
  if (own.id != 0) context.AddMetadata(kCallerKey, own.metadata);
}

void CallerToWire(const Caller& caller, v1::Caller* wire) {
  wire->set_kind(caller.kind.substr(0, kMaxCallerFieldBytes));
  wire->set_volume(caller.volume.substr(0, kMaxCallerFieldBytes));
  wire->set_name(caller.name.substr(0, kMaxCallerFieldBytes));
  wire->set_address(caller.address.substr(0, kMaxCallerFieldBytes));
  wire->set_state(caller.state.substr(0, kMaxCallerStateBytes));
  wire->set_id(caller.id);
  wire->set_host(caller.host.substr(0, kMaxCallerFieldBytes));
  wire->set_version(caller.version.substr(0, kMaxCallerFieldBytes));
  wire->set_max_level(caller.max_level);
  wire->set_connected(caller.connected);
  wire->set_idle_ms(caller.idle_ms);
}

Caller CallerFromWire(const v1::Caller& wire) {
  return {.kind = wire.kind(),
          .volume = wire.volume(),
          .name = wire.name(),
          .address = wire.address(),
          .state = wire.state(),
          .id = wire.id(),
          .host = wire.host(),
          .version = wire.version(),
          .max_level = wire.max_level(),
          .connected = wire.connected(),
          .idle_ms = wire.idle_ms()};
}

}  // namespace hexad::proto
