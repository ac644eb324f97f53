// The JSON that Hexad stores and exchanges is still that of commit 5dadd08e.
//
// That commit's encoders wrote golden/*.json. This test, linked with that commit, wrote
// golden/outcomes.txt: what each file decodes to, or its error, after each damage to each value.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "control/jobs/job_codec.h"
#include "control/recovery/plan_json.h"
#include "launcher/fault_journal.h"
#include "launcher/record_json.h"
#include "launcher/replicas/replica_files.h"
#include "process/read_file.h"
#include "proto/release.h"
#include "servers/reports/candidates.h"

namespace hexad::launcher {
namespace {

using Json = nlohmann::json;
using Text = absl::StatusOr<std::string>;

constexpr char kGoldenDirectory[] = "tests/unit/launcher/golden/";
constexpr char kGoldenVersion[] = "0.1.0";
constexpr int kGoldenSupervisor = 4'242'424;  // its pid

template <class T, class Encode>
Text Encoded(const absl::StatusOr<T>& value, const Encode& encode) {
  if (!value.ok()) return value.status();
  return encode(*value);
}

// Replaces the pid of a report's supervisor.
std::string WithSupervisor(const std::string& text, const char* key, int from, int to) {
  Json json = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!json.contains(key) || json[key] != from) return text;
  json[key] = to;
  return json.dump();
}

// Each value is replaced by these. A discarded one stands for a missing value.
const std::vector<Json>& Damages() {
  static const std::vector<Json> kDamages = {Json(Json::value_t::discarded),
                                             nullptr,
                                             true,
                                             0,
                                             -1,
                                             1.5,
                                             65'536,
                                             8'000'000'000'000'001,
                                             UINT64_MAX,
                                             "",
                                             "x\ty",
                                             "/" + std::string(4'096, 'x'),
                                             Json::array(),
                                             Json::object()};
  return kDamages;
}

class JsonFormats : public testing::Test {
 protected:
  // This process poses as the supervisors of a cluster directory in which nothing runs.
  void SetUp() override {
    std::string pattern = testing::TempDir() + "/hexad-json-XXXXXX";
    root_ = mkdtemp(pattern.data());
    std::filesystem::create_directories(root_ + "/pids");
    std::ofstream(root_ + "/cluster.json") << EncodeRecord({});
    dir_ = ClusterDir::Open(root_).value();
    proves_ownership_.open(root_ + "/cluster.json");
    for (const std::string& name : {SupervisorName("db", kCompute), replica_.supervisor()}) {
      ASSERT_TRUE(dir_->Remember(name, Inspect(getpid())->identity).ok());
    }
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  static void Put(const std::filesystem::path& path, const std::string& text) {
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }

  // Decodes `text` as the kind of file that `name` starts with, and encodes it again.
  Text Transcode(const std::string& name, const std::string& text) {
    using namespace control;  // NOLINT(google-build-using-namespace)
    using namespace servers;  // NOLINT(google-build-using-namespace)
    if (name.starts_with("cluster")) return Encoded(DecodeRecord(text), EncodeRecord);
    if (name == "process") return Encoded(DecodeIdentity(text), EncodeIdentity);
    if (name.starts_with("job_report")) return Encoded(DecodeJobReport(text), EncodeJobReport);
    if (name.ends_with("_spec")) {
      const JobKind kind = name == "backup_spec" ? JobKind::kBackup : JobKind::kMirror;
      return Encoded(DecodeJobSpec({kind, "db"}, text), EncodeJobSpec);
    }
    if (name == "settings") {
      return Encoded(DecodeSettings(text), [](const auto& spec) { return EncodeSettings(*spec); });
    }
    if (name == "plan") {
      return Encoded(ParsePlan(text), [](const auto& plan) { return PlanJson(plan).dump(); });
    }
    if (name.starts_with("candidate")) {
      proto::Caller caller;
      caller.kind = kCandidateCaller;
      caller.state = text;
      const auto candidate = DecodeCandidate(caller);
      return candidate ? Text(EncodeCandidate(*candidate)) : absl::UnknownError("ignored");
    }
    return name.starts_with("fault") ? TranscodeFault(text) : TranscodeServerFile(name, text);
  }

  Text TranscodeFault(const std::string& text) {
    const std::string path = dir_->fault_journal();
    Put(path, text + "\n");
    const FaultsRead read = ReadFaults(path);
    if (read.entries.empty()) return absl::UnknownError(absl::StrCat(read.damaged, " damaged"));
    std::filesystem::remove(path);
    EXPECT_TRUE(AppendFault(path, read.entries.front()).ok());
    return process::ReadFile(path);
  }

  Text TranscodeServerFile(const std::string& name, const std::string& text) {
    if (name == "supervisor_report") {
      Put(ReportPath(*dir_, "db", kCompute),
          WithSupervisor(text, "pid", kGoldenSupervisor, getpid()));
      return WithSupervisor(EncodeReport(LoadReports(*dir_, "db").at(0)), "pid", getpid(),
                            kGoldenSupervisor);
    }
    if (name.starts_with("replica_report")) {
      const std::string path = ReplicaReportFile(*dir_, replica_);
      Put(path, WithSupervisor(text, "supervisor", kGoldenSupervisor, getpid()));
      const auto report = LoadReplicaReport(*dir_, replica_);
      if (!report) return absl::UnknownError("ignored");
      EXPECT_TRUE(SaveReplicaReport(*dir_, replica_, *report).ok());
      return WithSupervisor(process::ReadFile(path).value(), "supervisor", getpid(),
                            kGoldenSupervisor);
    }
    const std::string path = absl::StrCat(dir_->server_folder("db"), "/", name, ".json");
    Put(path, text);
    if (name == "run") {
      EXPECT_TRUE(SaveServerRun(*dir_, "db", LoadServerRun(*dir_, "db")).ok());
    } else {
      const auto server = LoadServer(*dir_, "db");
      if (!server.ok()) return server.status();
      EXPECT_TRUE(SaveServer(*dir_, *server).ok());
    }
    return process::ReadFile(path);
  }

  // The error, or a JSON patch from `text` to what it is encoded as: "[]" if they are equal.
  std::string Outcome(const std::string& name, const std::string& text) {
    const Text result = Transcode(name, text);
    if (!result.ok()) {
      return absl::StrReplaceAll(
          result.status().ToString(absl::StatusToStringMode::kWithNoExtraData),
          {{dir_->folder(), "DIR"},
           {"\n", " "},
           {"this hexad " + std::string(proto::ThisRelease().version), "this hexad"}});
    }
    Json encoded = Json::parse(*result);
    if (encoded.value("hexad", "") == proto::ThisRelease().version)
      encoded["hexad"] = kGoldenVersion;
    const Json given = Json::parse(text, nullptr, /*allow_exceptions=*/false);
    return Json::diff(given.is_discarded() ? Json() : given, encoded).dump();
  }

  // Returns a hash of the outcome, and adds it to the legend.
  std::string Label(std::string outcome) {
    for (size_t run = 0; (run = outcome.find("xxxxxxxxxx", run)) != std::string::npos; ++run) {
      const size_t length = std::min(outcome.find_first_not_of('x', run), outcome.size()) - run;
      outcome.replace(run, length, absl::StrCat("<", length, " x>"));
    }
    uint32_t hash = 2'166'136'261;  // FNV-1a
    for (const unsigned char c : outcome) hash = (hash ^ c) * 16'777'619;
    std::string label = absl::StrCat(absl::Hex(hash >> 16, absl::kZeroPad4));
    legend_.insert(absl::StrCat(label, " ", outcome));
    return label;
  }

  // A row for the value at `at`, with a label per damage; then the rows of its parts.
  void AddRows(const std::string& name, const Json& golden, const Json::json_pointer& at) {
    const std::string path = at.to_string();
    const std::map<std::string, std::string> general = {
        {"\"path\":\"" + path + "\"", "\"path\":HERE"},
        {"key '" + (at.empty() ? "" : at.back()) + "'", "key HERE"}};
    absl::StrAppend(&rows_, name, path);
    for (const Json& damage : Damages()) {
      Json damaged = golden;
      std::string text;
      if (!damage.is_discarded()) {
        damaged[at] = damage;
        text = damaged.dump();
      } else if (at.empty()) {
        text = "{\"truncated\":";
      } else {
        text = golden.patch(Json::array({{{"op", "remove"}, {"path", path}}})).dump();
      }
      absl::StrAppend(&rows_, " ", Label(absl::StrReplaceAll(Outcome(name, text), general)));
    }
    rows_ += "\n";
    if (!golden[at].is_structured()) return;
    for (const auto& part : golden[at].items()) {
      AddRows(name, golden, at / part.key());
      if (golden[at].is_array() && part.value().is_object())
        break;  // the others have the same list
    }
  }

  static Json Golden(const std::string& name) {
    return Json::parse(process::ReadFile(kGoldenDirectory + name + ".json").value());
  }

  std::string root_;
  std::optional<ClusterDir> dir_;
  std::ifstream proves_ownership_;  // a process with an open file works in the directory
  const ReplicaId replica_{"db", 1};
  std::string rows_;
  std::set<std::string> legend_;
};

// These have every field of their kind.
constexpr const char* kFullGoldens[] = {
    "cluster_hosts", "process",   "backup_spec", "mirror_spec", "job_report", "settings",
    "plan",          "candidate", "fault",       "server",      "run",        "supervisor_report",
    "replica_report"};
// These lack every field that can be omitted.
constexpr const char* kSparseGoldens[] = {"cluster_local", "job_report_sparse", "candidate_sparse",
                                          "fault_sparse", "replica_report_sparse"};

TEST_F(JsonFormats, GoldenFilesDecodeAndEncodeToEqualJson) {
  for (const char* name : kFullGoldens) EXPECT_EQ(Outcome(name, Golden(name).dump()), "[]") << name;
  for (const char* name : kSparseGoldens)
    EXPECT_EQ(Outcome(name, Golden(name).dump()), "[]") << name;
}

// A supervisor adopts the server of an older one, and candidates of two releases work side by side.
TEST_F(JsonFormats, BothEncodingsOfAServerReportKeepTheirBytes) {
  using servers::ServerPhase;
  servers::ServerReport report{.phase = ServerPhase::kServing,
                               .generation = 9,
                               .epoch = 17,
                               .failure = {"cannot start", "the port is taken", "hexad logs db"},
                               .incident = {"it crashed", "signal 9", "hexad status"},
                               .notice = "imported data",
                               .endpoint = {{7400, 16, true, false, 5, 6, 7}},
                               .pid = 4242424,
                               .mount = 4300002,
                               .quorum = servers::WriteQuorum::kLost};
  const auto golden = [](const std::string& name) {
    return process::ReadFile(absl::StrCat(kGoldenDirectory, name, ".json")).value();
  };
  EXPECT_EQ(EncodeReport(report), golden("supervisor_report"));
  report.phase = ServerPhase::kStopping;
  EXPECT_EQ(servers::EncodeCandidate(report) + "\n", golden("candidate"));
  const std::vector<std::tuple<ServerPhase, int, std::string>> stored = {
      {ServerPhase::kIdle, 0, "idle"},         {ServerPhase::kNoStorage, 1, "idle"},
      {ServerPhase::kFailed, 2, "failed"},     {ServerPhase::kStarting, 3, "starting"},
      {ServerPhase::kServing, 4, "serving"},   {ServerPhase::kUnresponsive, 5, "unresponsive"},
      {ServerPhase::kStopping, 6, "stopping"}, {ServerPhase::kStopOverdue, 7, "stopping"},
      {ServerPhase::kStandby, 8, "standby"}};
  for (const auto& [phase, number, name] : stored) {
    report.phase = phase;
    EXPECT_EQ(Json::parse(EncodeReport(report)).at("phase"), number);
    EXPECT_EQ(Json::parse(servers::EncodeCandidate(report)).at("phase"), name);
  }
}

TEST_F(JsonFormats, DamagedFilesHaveTheRecordedOutcomes) {
  for (const char* name : kFullGoldens) AddRows(name, Golden(name), Json::json_pointer());
  const std::string outcomes = absl::StrCat(rows_, "\n", absl::StrJoin(legend_, "\n"), "\n");
  const std::string recorded = absl::StrCat(kGoldenDirectory, "outcomes.txt");
  if (outcomes == process::ReadFile(recorded).value()) return;
  const std::string found = testing::TempDir() + "hexad-json-outcomes.txt";
  std::ofstream(found) << outcomes;
  FAIL() << "the outcomes have changed. The columns are those of Damages(). Next: diff " << recorded
         << " " << found;
}

}  // namespace
}  // namespace hexad::launcher
