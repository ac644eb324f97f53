#include "proto/tls/credentials.h"

#include <fcntl.h>
#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_metadata_processor.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <openssl/crypto.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <ctime>
#include <map>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/unique_fd.h"
#include "proto/status.h"

namespace hexad::proto::tls {
namespace {

constexpr unsigned kReloadSeconds = 1;

class RoleCheck final : public grpc::AuthMetadataProcessor {
 public:
  bool IsBlocking() const override { return false; }

  grpc::Status Process(const InputMetadata& metadata, grpc::AuthContext* context, OutputMetadata*,
                       OutputMetadata*) override {
    const auto role = RoleOfCaller(*context);
    const auto path = metadata.find(":path");
    if (!role.has_value() || path == metadata.end()) {
      return {grpc::StatusCode::PERMISSION_DENIED, "the caller's certificate has no role"};
    }
    return ToGrpc(Authorize(*role, {path->second.data(), path->second.size()}));
  }
};

// Makes `fd` refer to a new in-memory file. gRPC reads key and certificate separately, and starts
// again if the modification time changed meanwhile, so each version has its own.
absl::Status ReplaceMemoryFile(int& fd, const std::string& text, int64_t version) {
  process::UniqueFd next(memfd_create("hexad-tls", MFD_CLOEXEC));
  const std::array<timespec, 2> times = {timespec{version, 0}, timespec{version, 0}};
  const bool ready =
      next.is_open() && write(next.get(), text.data(), text.size()) == std::ssize(text) &&
      futimens(next.get(), times.data()) == 0 && (fd < 0 || dup3(next.get(), fd, O_CLOEXEC) >= 0);
  if (!ready) return absl::ErrnoToStatus(errno, "cannot copy certificates to memory");
  if (fd < 0) fd = next.Release();
  return absl::OkStatus();
}

struct OpenDirectories {
  absl::Mutex mutex;
  std::map<std::string, Credentials*> credentials ABSL_GUARDED_BY(mutex);
};

// gRPC may be in a handshake at the exit, so OpenSSL must not free its state in an exit handler.
// Only the first use of OpenSSL can decide that, so this runs before main.
[[gnu::constructor]] void KeepOpenSslAtExit() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

}  // namespace

Credentials::Credentials(std::string directory, Observer observer)
    : directory_(std::move(directory)), observer_(std::move(observer)) {}

absl::StatusOr<const Credentials*> Credentials::Open(const std::string& directory,
                                                     Observer observer) {
  if (directory.empty()) return nullptr;
  static auto* const open = new OpenDirectories;  // gRPC's threads read the files until the exit
  const absl::MutexLock lock(&open->mutex);
  if (const auto known = open->credentials.find(directory); known != open->credentials.end()) {
    Credentials& credentials = *known->second;
    const absl::MutexLock reloading(&credentials.mutex_);
    if (credentials.identity_.expires_s > std::time(nullptr)) return &credentials;
    if (absl::Status renewed = credentials.Reload(); !renewed.ok()) return renewed;
    return &credentials;
  }
  std::unique_ptr<Credentials> credentials(new Credentials(directory, std::move(observer)));
  if (absl::Status started = credentials->Start(); !started.ok()) return started;
  return open->credentials[directory] = credentials.release();
}

absl::Status Credentials::Start() {
  namespace experimental = grpc::experimental;
  const absl::MutexLock lock(&mutex_);
  if (absl::Status loaded = Reload(); !loaded.ok()) return loaded;
  // New threads inherit the mask. These two must not take the signals that a program waits for.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const std::string ca = absl::StrCat("/proc/self/fd/", watched_[0]);
  const std::string pair = absl::StrCat("/proc/self/fd/", watched_[1]);
  const auto provider = std::make_shared<experimental::FileWatcherCertificateProvider>(
      pair, pair, ca, kReloadSeconds);
  std::thread([this] { Watch(); }).detach();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);

  experimental::TlsChannelCredentialsOptions client;
  client.set_certificate_provider(provider);
  client.watch_root_certs();
  client.watch_identity_key_cert_pairs();
  for_channel_ = experimental::TlsCredentials(client);
  experimental::TlsServerCredentialsOptions server(provider);
  server.watch_root_certs();
  server.watch_identity_key_cert_pairs();
  server.set_cert_request_type(GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  for_listener_ = experimental::TlsServerCredentials(server);
  for_listener_->SetAuthMetadataProcessor(std::make_shared<RoleCheck>());
  return absl::OkStatus();
}

// A renewal replaces the files one by one, so an error is reported only when it is seen twice.
void Credentials::Watch() {
  absl::Status previous;
  absl::Status reported;
  for (;;) {
    std::this_thread::sleep_for(std::chrono::seconds(kReloadSeconds));
    mutex_.Lock();
    const int64_t version = versions_;
    const absl::Status status = Reload();
    const bool renewed = versions_ != version;
    mutex_.Unlock();
    const bool lasts = std::exchange(previous, status).code() == status.code();
    if (observer_ == nullptr) continue;
    if (renewed) observer_(identity());
    if (!status.ok() && lasts && reported.ok()) observer_(status);
    if (status.ok() || lasts) reported = status;
  }
}

absl::Status Credentials::Reload() {
  auto files = ReadCertificateFiles(directory_);
  if (!files.ok()) return files.status();
  const int64_t now_s = std::time(nullptr);
  if (*files == read_ && now_s < identity_.expires_s) return absl::OkStatus();
  auto checked = CheckCertificate(*files, directory_, now_s);
  if (!checked.ok()) return checked.status();
  auto identity = IdentityOf(*checked, directory_);
  if (!identity.ok()) return identity.status();
  if (versions_ > 0 && identity->role != identity_.role) {
    return absl::FailedPreconditionError(
        absl::StrCat(directory_, "/tls.crt has role ", NameOf(identity->role),
                     ", but this process started with role ", NameOf(identity_.role)));
  }
  if (absl::Status published = Publish(checked->files); !published.ok()) return published;
  read_ = *std::move(files);
  in_use_ = std::move(checked->files);
  identity_ = *std::move(identity);
  return absl::OkStatus();
}

// OpenSSL skips PEM blocks of another kind, so one file serves as both key and certificate.
absl::Status Credentials::Publish(const CertificateFiles& files) {
  absl::Status status = ReplaceMemoryFile(watched_[0], files.ca, versions_ + 1);
  if (status.ok()) {
    status = ReplaceMemoryFile(watched_[1], files.key + files.certificate, versions_ + 1);
  }
  if (status.ok()) ++versions_;
  return status;
}

Identity Credentials::identity() const {
  const absl::MutexLock lock(&mutex_);
  return identity_;
}

CertificateFiles Credentials::files() const {
  const absl::MutexLock lock(&mutex_);
  return in_use_;
}

absl::Status Credentials::Require(Role needed, const std::string& purpose) const {
  const Role role = identity().role;
  if (Includes(role, needed)) return absl::OkStatus();
  return absl::PermissionDeniedError(absl::StrCat(directory_, "/tls.crt has role ", NameOf(role),
                                                  ", but ", purpose, " needs role ",
                                                  NameOf(needed)));
}

std::optional<Role> RoleOfCaller(const grpc::AuthContext& context) {
  const auto names = context.FindPropertyValues(GRPC_X509_CN_PROPERTY_NAME);
  if (names.size() != 1) return std::nullopt;
  return RoleOfCommonName({names.front().data(), names.front().size()});
}

}  // namespace hexad::proto::tls
