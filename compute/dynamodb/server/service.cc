#include "compute/dynamodb/server/service.h"

#include <string_view>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "compute/dynamodb/server/error_response.h"
#include "compute/dynamodb/server/overview.h"
#include "compute/dynamodb/values/error.h"
#include "compute/io/clocks.h"
#include "process/baton.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr Duration kRetryFor = Duration::Seconds(5);
constexpr Duration kRetryChecksFor = Duration::Millis(1500);
constexpr Duration kRetryPause = Duration::Millis(20);

// Each blocks one of the server's threads, and needs others to be free.
constexpr int kMaxProcedures = 8;

class VolumeLimiter final : public Limiter {
 public:
  VolumeLimiter(Traffic& traffic, std::string volume)
      : traffic_(traffic), volume_(std::move(volume)) {}

  absl::Status Admit(const Consumption& wanted, std::span<const Consumption> pending) override {
    absl::Status admitted = traffic_.Admit(volume_, wanted, pending);
    has_refused_ = has_refused_ || !admitted.ok();
    return admitted;
  }
  bool has_refused() const { return has_refused_; }

 private:
  Traffic& traffic_;
  const std::string volume_;
  bool has_refused_ = false;
};

std::string VolumeOf(std::string_view path) {
  if (path.starts_with('/')) path.remove_prefix(1);
  if (path.ends_with('/')) path.remove_suffix(1);
  return path.empty() ? "dynamodb" : absl::StrReplaceAll(std::string(path), {{"%40", "@"}});
}

HttpResponse ResponseToRefusal(const absl::Status& error) {
  const std::string type = ErrorType(error);
  if (type == kUnavailableError) return {503, ErrorBody(error)};
  return {type == kDeniedError ? 403 : 400, ErrorBody(error)};
}

absl::Status Authorize(const AccessKey& key, const std::string& volume, Permission needed) {
  if (key.On(volume) >= needed) return absl::OkStatus();
  if (key.patterns.empty())
    return ApiError(kDeniedError, "Only the health check at / needs no signature");
  return ApiError(
      kDeniedError,
      Concat("This key may not ", needed == Permission::kRead ? "read" : "write", " volume ",
             Quote(absl::CHexEscape(volume)), "; see the server's file of keys"));
}

}  // namespace

Service::Service(Parts parts, metrics::MetricsServer& metrics)
    : parts_(std::move(parts)),

      forwarded_(metrics.Counter("hexad_dynamodb_forwarded_total",
                                 "Requests that the writer answered for this compute")),
      denied_(metrics.Counter("hexad_dynamodb_unauthenticated_total",
                              "Requests refused for their signature or origin")),
      throttled_(metrics.Counter("hexad_dynamodb_throttled_total",
                                 "Requests that --throttle refused, in whole or in part")) {
  for (const Operation& operation : AllOperations()) {
    for (const int status : {2, 4, 5}) {
      const metrics::Labels labels = {{"operation", std::string(operation.name)},
                                      {"status", Concat(status, "xx")}};
      requests_[{&operation, status}] =
          &metrics.Counter("hexad_dynamodb_requests_total", "Answered DynamoDB requests", labels);
    }
  }
}

void Service::Handle(HttpRequest request, Respond respond) {
  std::string origin(request.Header("origin"));
  if (origin.empty()) return Admit(std::move(request), std::move(respond));
  if (const absl::Status allowed = parts_.authenticator.CheckOrigin(origin); !allowed.ok()) {
    denied_.Increment();
    return respond(ResponseToRefusal(allowed));
  }
  if (request.method == "OPTIONS") return respond({200, "{}", false, origin});  // a CORS preflight
  Admit(std::move(request),
        [origin = std::move(origin), respond = std::move(respond)](HttpResponse response) {
          response.allowed_origin = origin;
          respond(std::move(response));
        });
}

void Service::Admit(HttpRequest request, Respond respond) {
  auto key = parts_.authenticator.Identify(request);
  if (!key.ok()) {
    denied_.Increment();
    return respond(ResponseToRefusal(key.status()));
  }
  if (request.method == kWriterProbe)
    return respond({parts_.volumes.HoldsLease() ? 200 : kNotTheWriter, "{}"});
  if (request.method != "GET" && request.method != "POST")
    return respond(
        ErrorResponse(405, "UnknownOperationException", "Use POST, or GET for a health check"));
  const auto call =
      std::make_shared<Call>(Call{std::move(request), std::move(respond),
                                  compute::MonotonicNow() + kRetryFor, *std::move(key)});
  if (absl::Status prepared = Prepare(*call); !prepared.ok()) return Finish(call, prepared);
  Attempt(call);
}

absl::Status Service::Prepare(Call& call) const {
  const HttpRequest& request = call.request;
  if (request.method == "GET") call.request.body.clear();
  if (request.method == "GET" && request.target == "/") {
    call.deadline = compute::MonotonicNow() + kRetryChecksFor;
    return absl::OkStatus();
  }
  call.path = VolumeOf(request.target);
  RETURN_IF_ERROR(Authorize(call.key, call.volume(), Permission::kRead));
  if (request.method == "GET") {
    call.plan = [](Store& /*store*/) { return "{}"; };
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(call.operation, FindOperation(request.Header("x-amz-target")));
  ASSIGN_OR_RETURN(call.plan,
                   call.operation->Prepare(request.body, RegionOf(request), &call.needs));
  if (!parts_.volumes.is_replica() || call.path != call.volume()) call.needs.writer = true;
  return call.needs.kind == Operation::Kind::kRead
             ? absl::OkStatus()
             : Authorize(call.key, call.volume(), Permission::kWrite);
}

void Service::Attempt(const SharedCall& call) {
  if (call->path.empty()) return CheckHealth(call);
  call->needs.writer && !parts_.volumes.is_writer() ? Forward(call) : Run(call);
}

void Service::Run(const SharedCall& call) {
  const auto tables = parts_.volumes.Find(call->path);
  if (!tables.ok()) return Finish(call, tables.status());
  if (call->operation != nullptr) parts_.idle_branches.NoteRequest(call->volume());
  if (call->operation != nullptr && !(*tables)->database().is_past()) {
    if (call->operation->procedure != nullptr) return Finish(call, RunProcedure(*call, *tables));
    if (call->needs.precondition != nullptr) {
      if (auto met = RunProcedure(*call, *tables); !met.ok()) return Finish(call, std::move(met));
    }
  }
  Plan metered = [this, call, deadline = compute::MonotonicNow() + kRetryFor](
                     Store& store) -> absl::StatusOr<std::string> {
    // A client that has given up may have sent it again.
    if (compute::MonotonicNow() >= deadline)
      return absl::DeadlineExceededError("the write queue is stalled");
    VolumeLimiter limiter(parts_.traffic, call->volume());
    call->throttles = store.pager().throttles() && call->path == call->volume();
    if (call->throttles) store.LimitWith(limiter);
    auto result = call->plan(store);

    call->consumed = std::move(store.consumed());
    call->was_throttled = limiter.has_refused();
    return result;
  };
  TableVolume::Done done = std::bind_front(&Service::Finish, this, call);
  const Operation::Kind kind = call->needs.kind;
  if (kind == Operation::Kind::kRead) return (*tables)->Read(metered, std::move(done));
  INVARIANT(!parts_.volumes.is_replica());
  (*tables)->Write({std::make_shared<Plan>(std::move(metered)), std::move(done),
                    kind == Operation::Kind::kFreeingWrite});
}

absl::StatusOr<std::string> Service::RunProcedure(const Call& call,
                                                  std::shared_ptr<TableVolume> tables) {
  process::PassBaton();
  VolumeSite site(parts_, call.path, std::move(tables));
  absl::StatusOr<std::string> result =
      absl::UnavailableError("too many operations on backups and settings are under way");
  if (++procedures_ <= kMaxProcedures) {
    const absl::MutexLockMaybe lock(call.needs.kind == Operation::Kind::kRead ? nullptr
                                                                              : &backups_mutex_);
    if (call.operation->procedure != nullptr) {
      result = call.operation->RunAt(site, call.request.body, RegionOf(call.request));
    } else {
      const absl::Status met = call.needs.precondition(site);
      result = met.ok() ? absl::StatusOr<std::string>("") : met;
    }
  }
  --procedures_;
  return result;
}

void Service::Forward(const SharedCall& call) {
  if (!call->request.Header(kForwardedHeader).empty()) return call->respond({kNotTheWriter, "{}"});
  const bool is_read = call->needs.kind == Operation::Kind::kRead;
  auto response = parts_.forwarder.Forward(call->request);
  if (!response.ok())
    return Finish(
        call, is_read ? absl::UnavailableError(response.status().message()) : response.status());
  forwarded_.Increment();
  response->had_effect = !is_read;
  call->respond(*std::move(response));
}

// An unsigned check costs no read and no forwarding, and learns no names.
void Service::CheckHealth(const SharedCall& call) {
  const bool is_signed = !call->key.patterns.empty();
  const bool is_writer = parts_.volumes.is_writer();
  absl::Status files = parts_.authenticator.CheckKeys();
  files.Update(parts_.check_tls());
  if (is_signed && !files.ok())
    return call->respond(ResponseToError("", absl::InternalError(files.message())));
  if (is_signed && !is_writer) return Forward(call);
  if (is_writer ? !parts_.volumes.HoldsLease() : !parts_.forwarder.Writer().ok())
    return Finish(call, absl::UnavailableError("there is no writer with a quorum"));
  Finish(call, is_signed ? DescribeVolumes(parts_.volumes, parts_.traffic, call->key) : "{}");
}

void Service::Finish(const SharedCall& call, absl::StatusOr<std::string> result) {
  // This replica may lag too much, or lack a new table.
  const std::string type = ErrorType(result.status());
  const bool may_lag = !result.ok() && (type.empty() || type == kNotFoundError);
  if (may_lag && !std::exchange(call->needs.writer, true)) return Attempt(call);
  if (!result.ok() && IsTransient(result.status()) && retries_ &&
      compute::MonotonicNow() < call->deadline) {
    return parts_.environment.Post(kRetryPause, [this, call] { Attempt(call); });
  }
  HttpResponse response = result.ok() ? HttpResponse{200, *std::move(result)}
                                      : ResponseToError(call->path, result.status());
  response.had_effect = response.status == 200 && call->needs.kind != Operation::Kind::kRead;
  if (call->operation != nullptr)
    requests_.at({call->operation, response.status / 100})->Increment();
  if (call->was_throttled) throttled_.Increment();
  if (response.status < 500) parts_.traffic.Count(call->volume(), call->consumed, call->throttles);
  call->respond(std::move(response));
}

}  // namespace hexad::dynamodb
