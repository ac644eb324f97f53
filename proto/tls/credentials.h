// The mutual TLS credentials of a TLS directory (certificate.h), for channels and listeners.
//
// A thread reads the directory every second. gRPC reloads certificates too, but it aborts on an empty
// file and rejects all callers while key and certificate differ. So it watches in-memory files, which
// get each version only after it has been checked. Open connections keep their certificates.
//
// Wherever a pointer to this class is taken, null means plaintext. Thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "proto/tls/certificate.h"

namespace grpc {
class AuthContext;
class ChannelCredentials;
class ServerCredentials;
}  // namespace grpc

namespace hexad::proto::tls {

class Credentials {
 public:
  // Gets the new identity, or why the files are not used. Called once for each change.
  using Observer = std::function<void(const absl::StatusOr<Identity>&)>;

  // Null for an empty `directory`. Each directory has one object, which lives until the process
  // exits, and keeps its first observer. FAILED_PRECONDITION names the file that is unusable.
  static absl::StatusOr<const Credentials*> Open(const std::string& directory,
                                                 Observer observer = nullptr);

  const std::string& directory() const { return directory_; }
  Identity identity() const;
  CertificateFiles files() const;
  // PERMISSION_DENIED, naming `purpose`, unless our role includes `needed`.
  absl::Status Require(Role needed, const std::string& purpose) const;

  std::shared_ptr<grpc::ChannelCredentials> ForChannel() const { return for_channel_; }
  // These require a client certificate, and refuse each call that its role does not allow.
  std::shared_ptr<grpc::ServerCredentials> ForListener() const { return for_listener_; }

 private:
  Credentials(std::string directory, Observer observer);

  absl::Status Start();
  void Watch();
  absl::Status Reload() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Publish(const CertificateFiles& files) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string directory_;
  const Observer observer_;
  // Constant after Start.
  std::shared_ptr<grpc::ChannelCredentials> for_channel_;
  std::shared_ptr<grpc::ServerCredentials> for_listener_;

  mutable absl::Mutex mutex_;
  CertificateFiles read_ ABSL_GUARDED_BY(mutex_);  // the text that `in_use_` came from
  CertificateFiles in_use_ ABSL_GUARDED_BY(mutex_);
  Identity identity_ ABSL_GUARDED_BY(mutex_);
  int64_t versions_ ABSL_GUARDED_BY(mutex_) = 0;
  std::array<int, 2> watched_ ABSL_GUARDED_BY(mutex_) = {-1, -1};  // CA; key with certificate
};

// Of a call that came over TLS.
std::optional<Role> RoleOfCaller(const grpc::AuthContext& context);

}  // namespace hexad::proto::tls
