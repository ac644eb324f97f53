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
  return method == kReadPage || method == kReadMany || method == kReadRun;
}

std::vector<NodeInput> ReadCalls::Start(UnaryCall& call) {
  const PageQuestions reads = call.method() == kReadPage ? ParseQuestions<v1::ReadPageRequest>(call)
                              : call.method() == kReadMany
                                  ? ParseQuestions<v1::ReadManyRequest>(call)
                                  : ParseQuestions<v1::ReadRunRequest>(call);
  if (!reads.ok()) {
    call.Fail(reads.status());
    return {};
  }
  if (reads->empty()) {
    SendPages(call, {});
    return {};
  }
  std::vector<NodeInput> inputs;
  inputs.reserve(reads->size());
  Waiting waiting{&call, std::vector<proto::ReadAnswer>(reads->size()),
                  std::vector<bool>(reads->size()), reads->size()};
  const absl::MutexLock lock(&mutex_);
  waiting_.emplace(CallId(next_id_), std::move(waiting));
  for (const quorum::ReadPage& read : *reads) {
    inputs.emplace_back(ReadAsked{CallId(next_id_++), read});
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
  SendPages(*ended.mapped().call, ended.mapped().answers);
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
