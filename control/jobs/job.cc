#include "control/jobs/job.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ctime>
#include <utility>

#include "absl/strings/str_cat.h"

namespace hexad::control {
namespace {

constexpr Duration kReportStaleAfter = Duration::Seconds(15);

}  // namespace

const char* NameOf(JobKind kind) {
  static constexpr std::array kNames = {"backup", "mirror", "replication"};
  return kNames.at(static_cast<size_t>(kind));
}

const char* NameOf(JobPhase phase) {
  static constexpr std::array kNames = {"starting", "running", "failing",
                                        "ended",    "unable",  "stopped"};
  return kNames.at(static_cast<size_t>(phase));
}

std::string JobId::text() const { return absl::StrCat(NameOf(kind), " of ", volume); }

std::vector<std::string> JobId::StopWords() const {
  if (kind == JobKind::kReplication) return {"dynamodb", "replicate", "--stop", "--volume", volume};
  return {NameOf(kind), "stop", volume};
}

const char* NameOf(Verification verification) {
  constexpr std::array<const char*, 3> kNames = {"full", "sample", "off"};
  return kNames.at(static_cast<size_t>(verification));
}

std::string NewSeriesId(CommitTime now, uint64_t random) {
  const std::time_t seconds = now.value() / 1'000'000;
  std::tm utc = {};
  gmtime_r(&seconds, &utc);
  std::array<char, 32> text = {};
  std::strftime(text.data(), text.size(), "%Y%m%dt%H%M%Sz", &utc);
  return absl::StrCat(text.data(), "-", absl::Hex(static_cast<uint32_t>(random), absl::kZeroPad8));
}

void MirrorSpec::PutFirst(Peer peer) {
  // Hosts find a peer's files by its label, so a known peer keeps it.
  if (const auto known = std::ranges::find(peers, peer.path, &Peer::path); known != peers.end()) {
    peer.label = known->label;
    peers.erase(known);
  }
  const std::string wanted = peer.label;
  for (int number = 2; std::ranges::count(peers, peer.label, &Peer::label) != 0; ++number) {
    peer.label = absl::StrCat(wanted, "-", number);
  }
  peers.insert(peers.begin(), std::move(peer));
}

std::optional<Duration> JobReport::lag() const {
  if (current_at == CommitTime()) return std::nullopt;
  return Duration::Micros(std::max<int64_t>(reported_at.value() - current_at.value(), 0));
}

bool JobReport::IsFresh(CommitTime now) const {
  return std::abs(now.value() - reported_at.value()) < kReportStaleAfter.micros();
}

const JobReport* JobStatus::CurrentReport(CommitTime now) const {
  const bool is_current = spec.ok() && report.has_value() && report->revision == spec->revision;
  return is_current && report->IsFresh(now) ? &*report : nullptr;
}

}  // namespace hexad::control
