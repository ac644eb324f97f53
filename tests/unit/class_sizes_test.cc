// No class of the product has more than 600 lines of code and 40 methods, over all its files: another
// .cc file does not make a class smaller, a part with a name of its own does.
//
// Blank lines and comments are free. A method is a declaration in the class's own body; what a
// nested class declares is counted as lines only.
//
// The counter is tested first, on planted classes: a counter that cannot fail proves nothing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <regex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr int kMostLines = 600;
constexpr int kMostMethods = 40;

// Classes that are larger. This list only gets shorter.
const std::set<std::string> kTooLarge = {
    "Session",  "VolumePages",    "VolumeCore",   "TimelineLog",
    "NodeCore", "StatementTypes", "MountedFiles",
};

struct Size {
  int lines = 0;
  int methods = 0;
};

// --- reading C++ as far as that needs ------------------------------------------------------------

// Behind the comment, the text in quotes or the directive that begins at `at`; `at` if none does.
size_t BehindNoCode(std::string_view text, size_t at) {
  const auto behind = [&](std::string_view end, size_t from) {
    return std::min(text.find(end, from), text.size() - end.size()) + end.size();
  };
  const std::string_view rest = text.substr(at);
  if (rest.starts_with("//")) return behind("\n", at) - 1;
  if (rest.starts_with("/*")) return behind("*/", at + 2);
  if (rest.starts_with("R\"")) {
    const std::string mark(rest.substr(2, rest.find('(') - 2));
    return behind(")" + mark + "\"", at);
  }
  const bool begins_line = at == 0 || text[at - 1] == '\n';
  if (rest.starts_with('#') && begins_line) {
    size_t end = text.find('\n', at);
    while (end != std::string_view::npos && text[end - 1] == '\\') end = text.find('\n', end + 1);
    return std::min(end, text.size());
  }
  const bool is_separator = at > 0 && std::isalnum(static_cast<unsigned char>(text[at - 1])) != 0;
  if (rest.front() != '"' && (rest.front() != '\'' || is_separator)) return at;
  size_t end = at + 1;
  while (end < text.size() && text[end] != rest.front()) end += text[end] == '\\' ? 2 : 1;
  return std::min(end + 1, text.size());
}

// The code without comments, directives, and what stands between quotes. Line breaks stay.
std::string CodeOf(std::string_view text) {
  std::string code;
  for (size_t at = 0; at < text.size();) {
    const size_t end = BehindNoCode(text, at);
    if (end == at) {
      code += text[at++];
      continue;
    }
    const std::string_view left_out = text.substr(at, end - at);
    if (left_out.find_first_of("/#") != 0) code += '0';  // a text in quotes is code
    code.append(static_cast<size_t>(std::ranges::count(left_out, '\n')), '\n');
    at = end;
  }
  return code;
}

// Behind the brace that closes the one at `open`.
size_t BehindBraces(std::string_view code, size_t open) {
  int depth = 0;
  for (size_t i = open; i < code.size(); ++i) {
    if (code[i] == '{') ++depth;
    if (code[i] == '}' && --depth == 0) return i + 1;
  }
  return code.size();
}

size_t SkipSpace(std::string_view code, size_t at) {
  return std::min(code.find_first_not_of(" \n\t", at), code.size());
}

// A class or a function with its body, or a statement.
struct Item {
  std::string head;  // what stands before the body
  std::string body;  // with its braces
};

// Items in the order of the text. `namespace x {` is none: what it holds is.
std::vector<Item> ItemsOf(std::string_view code) {
  std::vector<Item> items;
  for (size_t at = SkipSpace(code, 0); at < code.size(); at = SkipSpace(code, at)) {
    const size_t mark = std::min(code.find_first_of(";{}", at), code.size() - 1);
    const std::string head(code.substr(at, mark - at));
    if (code[mark] != '{' || head.starts_with("namespace") || head.starts_with("extern")) {
      if (code[mark] == ';') items.push_back({head, ""});
      at = mark + 1;
      continue;
    }
    // `: a_{1}, b_{2} {` of a constructor has bodies before its own.
    size_t end = BehindBraces(code, mark);
    for (size_t next = SkipSpace(code, end); next < code.size(); next = SkipSpace(code, end)) {
      if (code[next] != ',' && code[next] != '{') break;
      end = BehindBraces(code, code.find('{', next));
    }
    items.push_back({head, std::string(code.substr(mark, end - mark))});
    at = end;
  }
  return items;
}

int LinesOf(const Item& item) {
  const std::string text = item.head + item.body;
  int lines = 0;
  for (size_t at = SkipSpace(text, 0); at < text.size();) {
    ++lines;
    const size_t end = text.find('\n', at);
    at = end == std::string::npos ? text.size() : SkipSpace(text, end);
  }
  return lines;
}

// "A" of `class A final : public B`, "A" of `class A::B`; nothing if it is no class.
std::string ClassIn(const Item& item) {
  static const std::regex kClass(R"(^(?:template[^]*>\s*)?(?:class|struct)\s+(\w+)[^()=]*$)");
  std::smatch match;
  return !item.body.empty() && std::regex_match(item.head, match, kClass) ? match[1].str() : "";
}

// "A" of `int A::F(`, of a function with a body.
std::string ClassOfMethod(const Item& item) {
  static const std::regex kMethod(
      R"((?:^|[\s*&])(\w+)(?:<[^(]*>)?::[\w:]*(?:~?\w+|operator\W+)\s*$)");
  std::smatch match;
  const std::string name = item.head.substr(0, item.head.find('('));
  return !item.body.empty() && std::regex_search(name, match, kMethod) ? match[1].str() : "";
}

int MethodsIn(const Item& of_class) {
  static const std::regex kNoise(
      R"(\b(public|private|protected)\s*:|\b[A-Z]+(_[A-Z]+)+\([^()]*\))");
  static const std::regex kOther(R"(^\s*(using|friend|static_assert|enum|struct|class)\b)");
  static const std::regex kMethod(R"(^[^=(]*(\w|operator\W+)\()");
  static const std::regex kAngles("<[^<>]*>");
  const std::string inside = of_class.body.substr(1, of_class.body.size() - 2);
  int methods = 0;
  for (const Item& item : ItemsOf(inside)) {
    std::string head = std::regex_replace(item.head, kNoise, "");
    for (std::string before; before != head;) {
      before = head;
      head = std::regex_replace(head, kAngles, "");
    }
    methods += !std::regex_search(head, kOther) && std::regex_search(head, kMethod);
  }
  return methods;
}

// --- counting ------------------------------------------------------------------------------------

std::string OwnName(const std::string& path, const std::string& name) { return path + " " + name; }

// By name. `sources`: text by path. A class of a .cc file is that file's own.
std::map<std::string, Size> SizesOf(const std::map<std::string, std::string>& sources) {
  std::map<std::string, Size> sizes;
  std::map<std::string, std::vector<Item>> items;
  for (const auto& [path, text] : sources) items[path] = ItemsOf(CodeOf(text));
  std::set<std::string> of_headers;
  for (const auto& [path, of_file] : items) {
    const bool is_header = path.ends_with(".h");
    for (const Item& item : of_file) {
      const std::string name = ClassIn(item);
      if (name.empty()) continue;
      const bool is_nested = item.head.find(name + "::") != std::string::npos;
      if (is_header) of_headers.insert(name);
      Size& size = sizes[is_header || is_nested ? name : OwnName(path, name)];
      size.lines += LinesOf(item);
      if (!is_nested) size.methods += MethodsIn(item);
    }
  }
  for (const auto& [path, of_file] : items) {
    for (const Item& item : of_file) {
      const std::string name = ClassOfMethod(item);
      const auto local = sizes.find(OwnName(path, name));
      if (local != sizes.end()) {
        local->second.lines += LinesOf(item);
      } else if (of_headers.contains(name)) {
        sizes[name].lines += LinesOf(item);
      }
    }
  }
  return sizes;
}

std::vector<std::string> Complaints(const std::map<std::string, Size>& sizes,
                                    const std::set<std::string>& allowed) {
  std::vector<std::string> complaints;
  std::set<std::string> needed;
  for (const auto& [name, size] : sizes) {
    if (size.lines <= kMostLines && size.methods <= kMostMethods) continue;
    needed.insert(name);
    if (allowed.contains(name)) continue;
    complaints.push_back(name + " has " + std::to_string(size.lines) + " lines and " +
                         std::to_string(size.methods) + " methods");
  }
  for (const std::string& name : allowed) {
    if (!needed.contains(name))
      complaints.push_back(name + " is small enough: take it off the list");
  }
  return complaints;
}

std::map<std::string, std::string> SourcesOfTheProduct() {
  std::map<std::string, std::string> sources;
  for (const char* folder :
       {"quorum", "backtrack", "proto", "topology", "process", "storage-node", "compute", "files",
        "replication", "control", "servers", "launcher", "cli", "bench"}) {
    for (const auto& entry : fs::recursive_directory_iterator(folder)) {
      const fs::path& path = entry.path();
      if (path.extension() != ".h" && path.extension() != ".cc") continue;
      std::ifstream in(path, std::ios::binary);
      sources[path.string()] = std::string(std::istreambuf_iterator<char>(in), {});
    }
  }
  return sources;
}

// --- tests ---------------------------------------------------------------------------------------

constexpr char kHeader[] = R"(
namespace x {
// A comment with a { brace.
class Planted final : public Base {
 public:
  explicit Planted(int a = 1) : a_{a} {}

  int Get() const { return a_; }
  void Set(const std::function<void(int)>& f, char c = '{') EXCLUDES(mutex_);
  bool operator==(const Planted&) const = default;

 private:
  struct Inner {
    void Free();
  };
  using Call = void (*)(int);
  std::function<void()> call_;
  int a_ GUARDED_BY(some_mutex_) = Compute(1);
};
}  // namespace x
)";

constexpr char kSource[] = R"(
#define NOT_CODE {
namespace x {
namespace {
int Planted2(int a) { return a; }
}  // namespace

const char* Planted::Name() {

  return "a \" { brace";
}

Planted::Inner::Inner() : a_{1}, b_{2} {
  Do();
}
x::Planted Other(const Planted& p) {
  return p;
}
}  // namespace x
)";

TEST(ClassSizeCounter, CountsAClassOverAllItsFiles) {
  const auto sizes = SizesOf({{"x/a.h", kHeader}, {"x/b.cc", kSource}});
  ASSERT_EQ(sizes.size(), 1u);
  EXPECT_EQ(sizes.at("Planted").methods, 4);
  EXPECT_EQ(sizes.at("Planted").lines, 14 + 3 + 3);
}

TEST(ClassSizeCounter, AClassOfASourceFileIsItsOwn) {
  const auto sizes = SizesOf({{"x/a.h", "class A {\n int F();\n};"},
                              {"x/b.cc", "class A {\n int G();\n};\nint A::G() { return 1; }"}});
  EXPECT_EQ(sizes.at("A").lines, 3);
  EXPECT_EQ(sizes.at("x/b.cc A").lines, 4);
}

TEST(ClassSizeCounter, ComplainsAboutWhatIsTooLargeAndWhatIsNoMore) {
  const std::map<std::string, Size> sizes = {
      {"Long", {601, 1}}, {"Many", {1, 41}}, {"Known", {601, 41}}, {"Small", {600, 40}}};
  EXPECT_THAT(Complaints(sizes, {"Known", "Small"}),
              ElementsAre("Long has 601 lines and 1 methods", "Many has 1 lines and 41 methods",
                          "Small is small enough: take it off the list"));
}

TEST(ClassSizes, NoClassOutgrowsItsReader) {
  const auto sources = SourcesOfTheProduct();
  ASSERT_GT(sources.size(), 60u) << "run from the root of the tree";
  EXPECT_THAT(Complaints(SizesOf(sources), kTooLarge), IsEmpty())
      << "give a part of it a name of its own";
}

}  // namespace
