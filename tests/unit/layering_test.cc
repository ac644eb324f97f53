// The include matrix of layers.txt, read off every #include of the tree; the ban on threads,
// clocks, files and libraries in ring 0, read off its sources and off its archives' undefined
// symbols.
//
// The checkers are tested first, on planted violations: a checker that cannot fail proves nothing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "tests/unit/source_text.h"

namespace hexad {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// A line of layers.txt: a folder or file, its ring, its group of tests, and the folders whose
// headers it may include besides its own. The longest line that is part of a file's path holds for it.
struct Row {
  std::string folder;
  int ring = 0;
  std::string group;
  std::vector<std::string> may_include;
};

std::vector<Row> RowsOf(std::istream& lines) {
  std::vector<Row> rows;
  for (std::string line; std::getline(lines, line);) {
    if (line.empty() || line.front() == '#') continue;
    std::istringstream words(line);
    Row row;
    words >> row.folder >> row.ring >> row.group;
    for (std::string folder; words >> folder;) row.may_include.push_back(folder);
    rows.push_back(std::move(row));
  }
  return rows;
}

const std::vector<Row>& Matrix() {
  static const std::vector<Row> kMatrix = [] {
    std::ifstream file("layers.txt");
    return RowsOf(file);
  }();
  return kMatrix;
}

const Row* RowOf(const std::string& path) {
  const Row* longest = nullptr;
  for (const Row& row : Matrix()) {
    if (path != row.folder && !path.starts_with(row.folder + "/")) continue;
    if (longest == nullptr || row.folder.size() > longest->folder.size()) longest = &row;
  }
  return longest;
}

std::vector<std::string> Ring0Sources() {
  std::vector<std::string> sources = Sources(kFolders);
  std::erase_if(sources, [](const std::string& path) {
    const Row* row = RowOf(path);
    return row == nullptr || row->ring != 0;
  });
  return sources;
}

std::vector<std::string> IncludesOf(const std::string& text, char open) {
  static const RE2 kQuoted(R"re((?m)^\s*#\s*include\s*"([^"\n]+)")re");
  static const RE2 kAngled(R"((?m)^\s*#\s*include\s*<([^>\n]+)>)");
  return Matches(text, open == '<' ? kAngled : kQuoted);
}

bool MayInclude(const Row& row, const Row& target) {
  return std::ranges::any_of(row.may_include, [&](const std::string& folder) {
    return folder == "*" || folder == target.folder;
  });
}

// A line may name only lines above it, so there is no circle.
std::vector<std::string> Circles(const std::vector<Row>& rows) {
  std::vector<std::string> found;
  std::set<std::string> above = {"*"};
  for (const Row& row : rows) {
    for (const std::string& folder : row.may_include) {
      if (!above.contains(folder)) found.push_back(row.folder + " includes " + folder);
    }
    above.insert(row.folder);
  }
  return found;
}

// "quorum/log/path.h includes proto/wire.h" for every include that the matrix does not allow.
std::vector<std::string> WrongIncludes(const std::string& path, const std::string& text) {
  std::vector<std::string> wrong;
  const Row* row = RowOf(path);
  if (row == nullptr) return {path + " stands in no row of the matrix"};
  for (const std::string& include : IncludesOf(text, '"')) {
    const Row* target = RowOf(include);
    if (target == nullptr || target == row) continue;    // a library's header, or its own folder
    if (include == "process/status_macros.h") continue;  // it needs nothing but absl::Status
    if (!MayInclude(*row, *target)) wrong.push_back(path + " includes " + include);
  }
  return wrong;
}

using TextByPath = std::map<std::string, std::string>;

std::string WithoutExtension(const std::string& path) { return path.substr(0, path.rfind('.')); }
std::string TopDirectoryOf(const std::string& path) { return path.substr(0, path.find('/')); }

// The modules that include themselves through other modules. By default, a module is x.h with x.cc.
std::vector<std::string> ModulesInCycles(
    const TextByPath& files, std::string (*module_of)(const std::string&) = WithoutExtension) {
  std::map<std::string, std::set<std::string>> reachable;
  for (const auto& [path, text] : files) {
    for (const std::string& include : IncludesOf(text, '"')) {
      if (module_of(include) == module_of(path)) continue;
      reachable[module_of(path)].insert(module_of(include));
    }
  }
  // Warshall's transitive closure.
  for (const auto& [via, onward] : reachable) {
    for (auto& [from, targets] : reachable) {
      if (from != via && targets.contains(via)) targets.insert(onward.begin(), onward.end());
    }
  }
  std::vector<std::string> found;
  for (const auto& [from, targets] : reachable) {
    if (targets.contains(from)) found.push_back(from);
  }
  return found;
}

// The first word of code that assumes that the cluster runs on this machine; empty if none.
std::string LocalOnlyWord(const std::string& text) {
  static const RE2 kLocal(
      R"((\b(launcher|Launcher|LocalCluster|ClusterDir|ClusterRecord|(\w+_|get)?pid(s|_t)?)\b|/proc/))");
  std::string word;
  return RE2::PartialMatch(WithoutComments(text), kLocal, &word) ? word : "";
}

// What ring 0 must not say. Each is a word of code, not a part of another word.
const std::vector<std::string> kBannedTokens = {
    R"(std::(thread|jthread|mutex|shared_mutex|recursive_mutex|condition_variable|atomic|future))",
    R"(std::(chrono|random_device|mt19937|uniform_\w+_distribution|rand))",
    R"(std::(fstream|ifstream|ofstream|filesystem|cout|cerr|clog|getenv))",
    R"(\b(grpc|rocksdb|spdlog|sqlite3|prometheus)(::|_))",
    R"(\b(google::protobuf|absl::(Mutex|Now|Time|Notification|BitGen)))",
    R"(\b(clock_gettime|gettimeofday|pthread_\w+|usleep|nanosleep|srand|fopen|socket)\s*\()",
    R"(\b(thread_local|volatile|asm)\b)",
    R"(\b(double|float)\b)",  // no floating point in decisions
};
const std::set<std::string> kBannedHeaders = {
    "thread",   "mutex",  "shared_mutex", "condition_variable", "atomic",   "future",
    "chrono",   "random", "fstream",      "filesystem",         "iostream", "unistd.h",
    "ctime",    "time.h", "pthread.h",    "sys/socket.h",       "fcntl.h",  "latch",
    "semaphore"};

std::vector<std::string> BannedWords(const std::string& path, const std::string& text) {
  std::vector<std::string> found;
  const std::string code = WithoutComments(text);
  static const RE2 kBanned("(" + absl::StrJoin(kBannedTokens, "|") + ")");
  for (const std::string& word : Matches(code, kBanned)) found.push_back(path + " says " + word);
  for (const std::string& header : IncludesOf(code, '<')) {
    if (kBannedHeaders.contains(header)) found.push_back(path + " includes <" + header + ">");
  }
  return found;
}

// What an archive of ring 0 must not need from elsewhere (nm -C names).
std::vector<std::string> BannedSymbols(const std::string& nm_output) {
  static const RE2 kBanned(
      R"((grpc|rocksdb|google::protobuf|sqlite3|spdlog)|\b(clock_gettime|gettimeofday|time|open|)"
      R"(fopen64|fopen|socket|nanosleep)$|\bpthread_\w+|std::(thread|random_device|condition_)"
      R"(variable)|std::chrono::_V2::\w+::now|std::(__cxx11::)?(basic_)?[io]?fstream)");
  std::set<std::string> found;
  std::istringstream lines(nm_output);
  for (std::string line; std::getline(lines, line);) {
    const size_t at = line.find(" U ");
    if (at == std::string::npos) continue;
    const std::string symbol = line.substr(at + 3);
    if (RE2::PartialMatch(symbol, kBanned)) found.insert(symbol);
  }
  return {found.begin(), found.end()};
}

std::string Nm(const std::string& archive) {
  FILE* pipe = popen(("nm -C --undefined-only " + archive + " 2>&1").c_str(), "r");
  if (pipe == nullptr) return "";
  std::string output;
  std::array<char, 4096> buffer{};
  while (const size_t n = fread(buffer.data(), 1, buffer.size(), pipe)) {
    output.append(buffer.data(), n);
  }
  return pclose(pipe) == 0 ? output : "";
}

TEST(LayeringCheckers, CatchAPlantedInclude) {
  EXPECT_THAT(WrongIncludes("quorum/log/path.cc", "#include \"proto/wire.h\"\n"), SizeIs(1));
  EXPECT_THAT(WrongIncludes("quorum/base/bytes.h", "#include \"quorum/log/path.h\"\n"), SizeIs(1));
  EXPECT_THAT(WrongIncludes("storage-node/io/x.cc", "#include \"compute/engine.h\"\n"), SizeIs(1));
  EXPECT_THAT(WrongIncludes("compute/host/x.cc", "#include \"storage-node/log/plans.h\"\n"),
              SizeIs(1));
  EXPECT_THAT(WrongIncludes("cli/x.cc", "#include \"compute/host/engine.h\"\n"), SizeIs(1));
  EXPECT_THAT(WrongIncludes("compute/io/x.cc", "#include \"tests/sim/world.h\"\n"), SizeIs(1));
  EXPECT_THAT(WrongIncludes("somewhere/x.cc", ""), SizeIs(1));

  EXPECT_THAT(WrongIncludes("quorum/log/path.cc", "#include \"quorum/base/bytes.h\"\n"), IsEmpty());
  EXPECT_THAT(WrongIncludes("cli/bench/x.cc", "#include \"compute/engine.h\"\n"), IsEmpty());
}

TEST(LayeringCheckers, CatchAPlantedCircle) {
  std::istringstream lines("# comment\na 0 sql\nb 0 sql a c\nc 1 sql a b\n");
  EXPECT_THAT(Circles(RowsOf(lines)), ElementsAre("b includes c"));
}

TEST(LayeringCheckers, CatchAPlantedModuleCycle) {
  TextByPath files = {{"a.cc", "#include \"a.h\"\n#include \"c.h\"\n"},
                      {"c.h", "#include \"b.h\"\n"},
                      {"d.h", "#include \"a.h\"\n"}};
  EXPECT_THAT(ModulesInCycles(files), IsEmpty());
  files["b.cc"] = "#include \"a.h\"\n";
  EXPECT_THAT(ModulesInCycles(files), ElementsAre("a", "b", "c"));
}

TEST(LayeringCheckers, CatchAPlantedDirectoryCycle) {
  const TextByPath files = {{"a/x.cc", "#include \"b/core/y.h\"\n"},
                            {"b/z.cc", "#include \"a/w.h\"\n"}};
  EXPECT_THAT(ModulesInCycles(files), IsEmpty());
  EXPECT_THAT(ModulesInCycles(files, TopDirectoryOf), ElementsAre("a", "b"));
}

TEST(LayeringCheckers, CatchAPlantedLocalProcess) {
  EXPECT_EQ(LocalOnlyWord("if (volume.writer_pid == 0) return;"), "writer_pid");
  EXPECT_EQ(LocalOnlyWord("class ClusterDir;"), "ClusterDir");
  EXPECT_EQ(LocalOnlyWord("#include \"launcher/mounts.h\""), "launcher");
  EXPECT_EQ(LocalOnlyWord("bool rapid;  // no pid"), "");
}

TEST(LayeringCheckers, CatchAPlantedWord) {
  EXPECT_THAT(BannedWords("quorum/x.cc", "static std::mutex m;"), SizeIs(1));
  EXPECT_THAT(BannedWords("quorum/x.cc", "#include <chrono>\n"),
              ElementsAre("quorum/x.cc includes <chrono>"));
  EXPECT_THAT(BannedWords("quorum/x.cc", "double share = 0.5;"), SizeIs(1));
  EXPECT_THAT(BannedWords("quorum/x.cc", "auto now = absl::Now();"), SizeIs(1));
  EXPECT_THAT(BannedWords("quorum/x.cc", "// no std::mutex here, nor a double\nint doubled;"),
              IsEmpty());
}

TEST(LayeringCheckers, CatchAPlantedSymbol) {
  EXPECT_THAT(BannedSymbols("                 U clock_gettime\n"), ElementsAre("clock_gettime"));
  EXPECT_THAT(BannedSymbols("                 U pthread_mutex_lock\n"), SizeIs(1));
  EXPECT_THAT(BannedSymbols("                 U grpc::ClientContext::ClientContext()\n"),
              SizeIs(1));
  EXPECT_THAT(BannedSymbols("                 U std::chrono::_V2::steady_clock::now()\n"),
              SizeIs(1));
  EXPECT_THAT(BannedSymbols("0000 T clock_gettime\n                 U memcpy\n"), IsEmpty());
}

TEST(Layering, EveryIncludeIsAllowedByTheMatrix) {
  const std::vector<std::string> sources = Sources(kFolders);
  ASSERT_GT(sources.size(), 60u) << "run from the root of the tree";
  std::vector<std::string> wrong;
  for (const std::string& path : sources) {
    for (const std::string& one : WrongIncludes(path, ReadFile(path))) wrong.push_back(one);
  }
  EXPECT_THAT(wrong, IsEmpty());
}

TEST(Layering, TheMatrixHasNoCircleAndNothingThatNobodyUses) {
  EXPECT_THAT(Circles(Matrix()), IsEmpty());
  std::set<std::pair<std::string, std::string>> used;
  for (const std::string& path : Sources(kFolders)) {
    for (const std::string& include : IncludesOf(ReadFile(path), '"')) {
      const Row* target = RowOf(include);
      if (target != nullptr) used.insert({RowOf(path)->folder, target->folder});
    }
  }
  std::vector<std::string> unused;
  for (const Row& row : Matrix()) {
    for (const std::string& folder : row.may_include) {
      if (folder != "*" && !used.contains({row.folder, folder})) {
        unused.push_back(row.folder + " never includes " + folder);
      }
    }
  }
  EXPECT_THAT(unused, IsEmpty());
}

TEST(Layering, TheLauncherHasNoIncludeCycle) {
  TextByPath files;
  for (const std::string& path : Sources({"launcher"})) files[path] = ReadFile(path);
  ASSERT_GT(files.size(), 40u);
  EXPECT_THAT(ModulesInCycles(files), IsEmpty());
}

TEST(Layering, TopLevelDirectoriesHaveNoIncludeCycle) {
  TextByPath files;
  for (const std::string& path : Sources(kFolders)) files[path] = ReadFile(path);
  ASSERT_GT(files.size(), 60u);
  EXPECT_THAT(ModulesInCycles(files, TopDirectoryOf), IsEmpty());
}

TEST(Layering, ControlKnowsNoLocalProcess) {
  const std::vector<std::string> sources = Sources({"control"});
  ASSERT_GT(sources.size(), 40u);
  for (const std::string& path : sources) {
    std::string text = ReadFile(path);
    // These declare fields that only the launcher fills in.
    if (path == "control/status/picture.h" || path == "control/servers/replica_status.h") {
      RE2::GlobalReplace(&text, R"(int \w*pid = 0;)", "");
    }
    EXPECT_EQ(LocalOnlyWord(text), "") << path;
  }
}

TEST(Layering, OnlyConnectionsOpensAdministrativeChannels) {
  const RE2 opens(
      R"(proto::Connect|compute::ConnectNodes|Cluster::Connect\(|make_shared<compute::ClusterNodes>\([^*])");
  std::vector<std::string> found = Sources({"control", "launcher", "cli"});
  std::erase_if(found, [&](const std::string& path) {
    return !RE2::PartialMatch(WithoutComments(ReadFile(path)), opens);
  });
  EXPECT_THAT(found, ElementsAre("control/connections.cc"));
}

TEST(Layering, EveryLineOfTheMatrixHasADescription) {
  std::ifstream file("layers.txt");
  std::string above;
  for (std::string line; std::getline(file, line); above = line) {
    if (line.empty() || line.front() == '#') continue;
    EXPECT_TRUE(above.starts_with("# ")) << line;
  }
}

// A path in backticks, if it begins with one of the tree's folders: with its extension, or without.
std::vector<std::string> PathsOf(const std::string& text) {
  static const RE2 kPath(R"(`([\w-]+/[\w./-]+)`)");
  std::vector<std::string> paths;
  for (const std::string& path : Matches(text, kPath)) {
    if (std::ranges::count(kFolders, path.substr(0, path.find('/'))) != 0) paths.push_back(path);
  }
  return paths;
}

TEST(Layering, ArchitectureNamesFilesThatAreThere) {
  const std::vector<std::string> paths =
      PathsOf(ReadFile("ARCHITECTURE.md") + ReadFile("CONTRIBUTING.md"));
  EXPECT_GT(paths.size(), 60u);
  for (const std::string& path : paths) {
    EXPECT_TRUE(fs::exists(path) || fs::exists(path + ".h") || fs::exists(path + ".cc")) << path;
  }
}

TEST(Layering, NoFolderOfTheProductIsTooFull) {
  std::map<std::string, int> files;
  for (const std::string& path : Sources(kFolders)) {
    if (!path.starts_with("tests/")) ++files[fs::path(path).parent_path().string()];
  }
  for (const auto& [folder, count] : files) EXPECT_LE(count, 45) << folder;
}

TEST(Layering, RingZeroNamesNoThreadClockFileOrLibrary) {
  std::vector<std::string> found;
  const std::vector<std::string> sources = Ring0Sources();
  ASSERT_GT(sources.size(), 40u);
  for (const std::string& path : sources) {
    for (const std::string& one : BannedWords(path, ReadFile(path))) found.push_back(one);
  }
  EXPECT_THAT(found, IsEmpty());
}

TEST(Layering, RingZeroArchivesNeedNoThreadClockFileOrLibrary) {
  std::istringstream archives(HEXAD_RING0_ARCHIVES);
  size_t checked = 0;
  for (std::string archive; std::getline(archives, archive, ':');) {
    const std::string symbols = Nm(archive);
    ASSERT_NE(symbols, "") << "cannot read " << archive;
    EXPECT_THAT(BannedSymbols(symbols), IsEmpty()) << archive;
    ++checked;
  }
  EXPECT_GE(checked, 4u);
}

}  // namespace
}  // namespace hexad
