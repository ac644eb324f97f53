#include "cli/console/commit_feed.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cli/console/json_values.h"

namespace hexad::console {
namespace {

using Json = nlohmann::ordered_json;

constexpr size_t kKept = 3'600;
constexpr uint32_t kKeptCommits = 70;
constexpr uint32_t kNewestCommits = 16;
constexpr int kRanks = 6;
constexpr int64_t kSecondMillis = 1'000;
// A second is told this long after its end at the latest; if none was, the compute committed nothing.
constexpr int64_t kLatestMillis = 2'500;

Json SecondJson(const v1::CommitSecond& second, std::optional<int64_t> rows) {
  Json ranks = Json::array();
  for (int i = 0; i < kRanks; ++i) {
    ranks.push_back(i < second.rank_us_size() ? NullIfZero(second.rank_us(i)) : Json(nullptr));
  }
  return {{"t", second.t_ms()},
          {"commits", second.commits()},
          {"p50_us", NullIfZero(second.p50_us())},
          {"p99_us", NullIfZero(second.p99_us())},
          {"rank_us", std::move(ranks)},
          {"epoch", second.epoch_number()},
          {"lsn", second.vdl()},
          {"rows", NullIfNone(rows)}};
}

Json ReceiptJson(const v1::CommitReceipt& receipt) {
  Json acks = Json::array();
  for (const v1::CommitReceipt::Ack& ack : receipt.acks())
    acks.push_back({ack.node(), ack.after_us()});
  return {{"t", receipt.time_us() / 1'000},
          {"lsn", receipt.lsn()},
          {"epoch", receipt.epoch_number()},
          {"durable_us", receipt.has_durable_us() ? Json(receipt.durable_us()) : Json(nullptr)},
          {"acks", std::move(acks)}};
}

}  // namespace

RecentCounts::Counts RecentCounts::Update(int64_t now_ms, Counts totals) {
  constexpr int64_t kWindowMillis = 5'500;  // five samples, which come about once a second
  const auto has_fallen = [&totals](const auto& last) { return totals[last.first] < last.second; };
  if (!samples_.empty() && std::ranges::any_of(samples_.back().second, has_fallen)) {
    samples_.clear();  // another writer counts
  }
  samples_.emplace_back(now_ms, totals);
  while (samples_.front().first < now_ms - kWindowMillis) samples_.pop_front();
  for (const auto& [name, count] : samples_.front().second) totals[name] -= count;
  return totals;
}

// One a second: the newest that most nodes have answered, as of one that is under way the rest
// would look late. At first all, so that a page has something to compare with.
void CommitFeed::TakeReceipts(const v1::RecentCommitsAnswer& answer, News& news) {
  const v1::CommitReceipt* best = nullptr;
  for (const v1::CommitReceipt& receipt : answer.receipts()) {
    if (!receipt.has_durable_us()) continue;
    if (newest_receipt_ == 0) news.commits.push_back(ReceiptJson(receipt));
    if (best == nullptr || receipt.acks_size() >= best->acks_size()) best = &receipt;
  }
  if (best == nullptr) return;
  if (newest_receipt_ != 0) news.commits.push_back(ReceiptJson(*best));
  newest_receipt_ = best->lsn();
  for (const Json& commit : news.commits) commits_.push_back({commit["t"], commit});
  while (commits_.size() > kKeptCommits) commits_.pop_front();
}

void CommitFeed::Take(const v1::RecentCommitsAnswer& answer, int64_t now_ms,
                      std::optional<int64_t> rows, News& news) {
  for (const v1::CommitSecond& second : answer.seconds()) {
    const int64_t last = seconds_.empty() ? second.t_ms() - kSecondMillis : seconds_.back().t_ms;
    if (second.t_ms() <= last) continue;
    // Seconds without a commit were left out: no line is to be drawn across them.
    if (second.t_ms() - last > 2 * kSecondMillis) {
      // Between two epochs another process may have written.
      const bool same_epoch = seconds_.back().json["epoch"] == second.epoch_number();
      AddUnreported(last + kSecondMillis, /*idle=*/same_epoch, std::nullopt, news);
    }
    // The probe's answer is of now, not of a second that nobody watched.
    const bool watched = second.t_ms() > now_ms - kLatestMillis;
    news.seconds.push_back(SecondJson(second, watched ? rows : std::nullopt));
    seconds_.push_back({second.t_ms(), news.seconds.back()});
  }
  fourth_ = fourth_totals_.Update(now_ms, {answer.fourth_ack().begin(), answer.fourth_ack().end()});
  TakeReceipts(answer, news);
}

void CommitFeed::AddUnreported(int64_t t_ms, bool idle, std::optional<int64_t> rows, News& news) {
  Json second = SecondJson(v1::CommitSecond(), rows);
  second["t"] = t_ms;
  if (!idle) second["commits"] = nullptr;
  for (const char* kept : {"epoch", "lsn"}) {
    second[kept] = !idle || seconds_.empty() ? Json(nullptr) : seconds_.back().json[kept];
  }
  news.seconds.push_back(second);
  seconds_.push_back({t_ms, std::move(second)});
}

CommitFeed::News CommitFeed::Ask(const control::Cluster& cluster, const Writer& writer,
                                 int64_t now_ms, std::optional<int64_t> rows) {
  v1::RecentCommitsRequest request;
  request.set_volume(volume_);
  {
    absl::MutexLock lock(&mutex_);
    request.set_after_lsn(newest_receipt_);
    request.set_receipts(newest_receipt_ == 0 ? kKeptCommits : kNewestCommits);
    request.set_after_ms(seconds_.empty() ? 0 : seconds_.back().t_ms);
  }
  const auto answer = writer.RecentCommits(cluster, request);
  const bool idle = answer.ok() || !writer.runs();
  News news;
  absl::MutexLock lock(&mutex_);
  fourth_.clear();
  if (answer.ok()) Take(*answer, now_ms, rows, news);
  // After a long pause only its end is told.
  while (seconds_.empty() || now_ms - seconds_.back().t_ms > kLatestMillis) {
    const int64_t next = seconds_.empty() ? 0 : seconds_.back().t_ms + kSecondMillis;
    AddUnreported(std::max(next, now_ms - kLatestMillis), idle, rows, news);
  }
  while (seconds_.size() > kKept) seconds_.pop_front();
  return news;
}

void CommitFeed::FollowTimeline(uint64_t timeline) {
  absl::MutexLock lock(&mutex_);
  if (std::exchange(timeline_, timeline) == timeline) return;
  newest_receipt_ = 0;
  for (Event& second : seconds_) second.json["lsn"] = second.json["epoch"] = nullptr;
}

Json CommitFeed::SecondsAfter(int64_t t_ms) const {
  absl::MutexLock lock(&mutex_);
  Json after = Json::array();
  for (const Event& second : seconds_) {
    if (second.t_ms > t_ms) after.push_back(second.json);
  }
  return after;
}

std::vector<Json> CommitFeed::CommitsAfter(int64_t t_ms) const {
  absl::MutexLock lock(&mutex_);
  std::vector<Json> after;
  for (const Event& commit : commits_) {
    if (commit.t_ms > t_ms) after.push_back(commit.json);
  }
  return after;
}

Json CommitFeed::SecondAt(int64_t t_ms) const {
  absl::MutexLock lock(&mutex_);
  const auto after = std::ranges::upper_bound(seconds_, t_ms, {}, &Event::t_ms);
  return after == seconds_.begin() ? Json(nullptr) : std::prev(after)->json;
}

std::map<std::string, uint64_t> CommitFeed::fourth() const {
  absl::MutexLock lock(&mutex_);
  return fourth_;
}

}  // namespace hexad::console
