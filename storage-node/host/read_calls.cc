#include "storage-node/host/read_calls.h"

#include <iterator>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "proto/run_codec.h"
#include "quorum/base/check.h"

namespace hexad::storage_node {
namespace {

constexpr char kReadPage[] = "/hexad.v1.SegmentService/ReadPage";
constexpr char kReadMany[] = "/hexad.v1.SegmentService/ReadMany";
constexpr char kReadRun[] = "/hexad.v1.SegmentService/ReadRun";
constexpr char kScanRun[] = "/hexad.v1.SegmentService/ScanRun";

using PageQuestions = absl::StatusOr<std::vector<quorum::ReadPage>>;

PageQuestions QuestionsOf(const v1::ReadPageRequest& request) {
  return std::vector{proto::FromWire(request)};
}

PageQuestions QuestionsOf(const v1::ReadManyRequest& request) {
  if (request.reads_size() > proto::kMaxPagesAtOnce) {
    return absl::InvalidArgumentError(
        absl::StrCat(request.reads_size(), " pages in one call; at most ", proto::kMaxPagesAtOnce));
  }
  std::vector<quorum::ReadPage> reads;
  reads.reserve(request.reads_size());
  for (const v1::ReadPageRequest& read : request.reads()) reads.push_back(proto::FromWire(read));
  return reads;
}

PageQuestions QuestionsOf(const v1::ReadRunRequest& request) { return proto::FromWire(request); }

template <class Request>
PageQuestions ParseQuestions(UnaryCall& call) {
  Request request;
  if (call.ParseRequest(request)) return QuestionsOf(request);
  return absl::InvalidArgumentError(absl::StrCat("not a ", request.GetTypeName()));
}

// Sets `scan` if the call is one.
PageQuestions ParseCall(UnaryCall& call, std::optional<ScanCall>& scan) {
  if (call.method() == kReadPage) return ParseQuestions<v1::ReadPageRequest>(call);
  if (call.method() == kReadMany) return ParseQuestions<v1::ReadManyRequest>(call);
  if (call.method() == kReadRun) return ParseQuestions<v1::ReadRunRequest>(call);
  v1::ScanRunRequest request;
  if (!call.ParseRequest(request)) return absl::InvalidArgumentError("not a ScanRunRequest");
  auto parsed = ScanCall::Parse(request);
  if (!parsed.ok()) return parsed.status();
  scan = *std::move(parsed);
  return QuestionsOf(request.run());
}

void SendPages(UnaryCall& call, const std::vector<proto::ReadAnswer>& answers) {
  if (call.method() == kReadPage) {
    v1::ReadPageAnswer wire;
    proto::ToWire(answers.front(), &wire);
    call.Answer(wire);
  } else if (call.method() == kReadMany) {
    v1::ReadManyAnswer wire;
    for (const proto::ReadAnswer& answer : answers) proto::ToWire(answer, wire.add_answers());
    call.Answer(wire);
  } else {
    v1::ReadRunAnswer wire;
    proto::ToWire(answers, &wire);
    call.Answer(wire);
  }
}

}  // namespace

bool ReadCalls::Serves(const std::string& method) {
  return method == kReadPage || method == kReadMany || method == kReadRun || method == kScanRun;
}

std::vector<NodeInput> ReadCalls::Start(UnaryCall& call) {
  std::optional<ScanCall> scan;
  const PageQuestions reads = ParseCall(call, scan);
  if (!reads.ok()) {
    call.Fail(reads.status());
    return {};
  }
  Waiting waiting{&call, std::vector<proto::ReadAnswer>(reads->size()),
                  std::vector<bool>(reads->size()), reads->size(), std::move(scan)};
  if (reads->empty()) {
    Send(waiting);
    return {};
  }
  std::vector<NodeInput> inputs;
  inputs.reserve(reads->size());
  const absl::MutexLock lock(&mutex_);
  uint64_t& next_id = waiting.scan.has_value() ? next_scan_id_ : next_id_;
  waiting_.emplace(CallId(next_id), std::move(waiting));
  for (const quorum::ReadPage& read : *reads) {
    inputs.emplace_back(ReadAsked{CallId(next_id++), read});
  }
  return inputs;
}

void ReadCalls::Answer(CallId page, proto::ReadAnswer answer) {
  absl::ReleasableMutexLock lock(&mutex_);
  const auto after = waiting_.upper_bound(page);
  if (after == waiting_.begin()) return;
  auto& [first, waiting] = *std::prev(after);
  const uint64_t index = page.value() - first.value();
  if (index >= waiting.answers.size()) return;
  INVARIANT(!waiting.is_answered[index]);
  waiting.is_answered[index] = true;
  waiting.answers[index] = std::move(answer);
  if (--waiting.pages_left > 0) return;
  const Calls::node_type ended = waiting_.extract(std::prev(after));
  lock.Release();
  Send(ended.mapped());
}

void ReadCalls::Send(const Waiting& ended) {
  if (!ended.scan.has_value()) return SendPages(*ended.call, ended.answers);
  const v1::ScanRunAnswer answer = ended.scan->Run(ended.answers);
  if (answer.has_result()) {
    metrics_.scanned_pages.Increment(static_cast<double>(ended.answers.size()));
    metrics_.sent_scan_bytes.Increment(static_cast<double>(answer.result().size()));
  }
  ended.call->Answer(answer);
}

void ReadCalls::FailAll(const absl::Status& status) {
  Calls all;
  {
    const absl::MutexLock lock(&mutex_);
    all.swap(waiting_);
  }
  for (const auto& [first, waiting] : all) waiting.call->Fail(status);
}

}  // namespace hexad::storage_node
