#include "compute/sql/language/table_constraints.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/sql/language/edited_statement.h"
#include "compute/sql/language/statement_words.h"

namespace hexad::compute::sql {
namespace {

using Kind = TableConstraint::Kind;
using Action = TableConstraint::Action;

// Each new name is compared with all before it.
constexpr size_t kMostConstraints = 2'000;

class DefinitionReader {
 public:
  explicit DefinitionReader(std::string_view create_table) : statement_(create_table) {}

  TableDefinition Read() {
    const size_t open = FirstParenthesis();
    const size_t close = statement_.Matching(open);
    if (open == 0 || close <= open) return {};
    table_.name = Name(open - 1);
    const std::vector<Range> items = ItemsOf(open);
    for (const Range& item : items) {
      if (!BeginsConstraint(item.first)) table_.columns.push_back(Name(item.first));
    }
    for (const Range& item : items) ReadItem(item);
    return std::move(table_);
  }

  std::string WithNotNull(const std::vector<std::string>& columns) const {
    EditedStatement edited = statement_;
    for (const Range& item : ItemsOf(FirstParenthesis())) {
      const auto is = [&](const std::string& column) { return SameWord(column, Name(item.first)); };
      if (BeginsConstraint(item.first) || std::ranges::none_of(columns, is)) continue;
      edited.PutAfter(item.second - 1, " NOT NULL");
    }
    return edited.Text();
  }

 private:
  using Range = std::pair<size_t, size_t>;

  size_t FirstParenthesis() const {
    size_t open = 0;
    while (open < statement_.size() && !statement_[open].Is("(")) ++open;
    return open;
  }

  bool Is(size_t i, std::string_view word) const { return statement_.IsWord(i, word); }
  std::string Name(size_t i) const {
    const Token& token = statement_[i];
    return token.kind == TokenKind::kWord ? absl::AsciiStrToLower(std::string(token.text))
                                          : Unquoted(token.text);
  }
  bool BeginsConstraint(size_t i) const {
    return Is(i, "CONSTRAINT") || Is(i, "PRIMARY") || Is(i, "UNIQUE") || Is(i, "CHECK") ||
           Is(i, "FOREIGN");
  }

  // What commas part between a parenthesis and its other one.
  std::vector<Range> ItemsOf(size_t open) const {
    std::vector<Range> items;
    size_t begin = open + 1;
    for (size_t i = begin; i <= statement_.Matching(open); ++i) {
      if (statement_[i].Is("(")) i = statement_.Matching(i);
      if (!statement_[i].Is(",") && i < statement_.Matching(open)) continue;
      if (i > begin) items.emplace_back(begin, i);
      begin = i + 1;
    }
    return items;
  }

  std::vector<std::string> NamesAt(size_t open) const {
    std::vector<std::string> names;
    if (!statement_[open].Is("(")) return names;
    for (const Range& item : ItemsOf(open)) names.push_back(Name(item.first));
    return names;
  }

  void ReadItem(Range item) {
    const bool of_table = BeginsConstraint(item.first);
    std::vector<std::string> own;
    if (!of_table) own.push_back(Name(item.first));
    std::string name;
    for (size_t i = of_table ? item.first : item.first + 1; i < item.second; ++i) {
      if (Is(i, "CONSTRAINT")) {
        name = Name(++i);
      } else if (Is(i, "PRIMARY")) {
        Add({.kind = Kind::kPrimaryKey, .columns = of_table ? NamesAt(i + 2) : own}, name);
      } else if (Is(i, "UNIQUE")) {
        Add({.kind = Kind::kUnique, .columns = of_table ? NamesAt(i + 1) : own}, name);
      } else if (Is(i, "CHECK") && statement_[i + 1].Is("(")) {
        AddCheck(i + 1, name);
      } else if (Is(i, "FOREIGN")) {
        own = NamesAt(i + 2);
      } else if (Is(i, "REFERENCES")) {
        AddForeignKey(i, item.second, own, name);
      } else if (Is(i, "NULL")) {
        name.clear();  // of NOT NULL
      }
      if (statement_[i].Is("(")) i = std::max(i, statement_.Matching(i));
    }
  }

  void AddCheck(size_t open, std::string& name) {
    TableConstraint check{.kind = Kind::kCheck};
    const size_t close = statement_.Matching(open);
    if (close <= open + 1) return;
    const std::string_view last = statement_[close - 1].text;
    const char* const begin = statement_[open + 1].text.data();
    check.condition.assign(begin, last.data() + last.size());
    for (size_t i = open + 1; i < close; ++i) {
      const std::string column = Name(i);
      const bool known = std::ranges::count(table_.columns, column) > 0;
      if (known && std::ranges::count(check.columns, column) == 0) check.columns.push_back(column);
    }
    Add(std::move(check), name);
  }

  void AddForeignKey(size_t at, size_t end, const std::vector<std::string>& columns,
                     std::string& name) {
    TableConstraint key{.kind = Kind::kForeignKey, .columns = columns};
    key.parent = Name(at + 1);
    key.parent_columns = NamesAt(at + 2);
    for (size_t i = at; i < end && !Is(i, "CONSTRAINT"); ++i) {
      if (Is(i, "ON") && Is(i + 1, "DELETE")) key.on_delete = ActionAt(i + 2);
      if (Is(i, "ON") && Is(i + 1, "UPDATE")) key.on_update = ActionAt(i + 2);
      if (Is(i, "DEFERRABLE")) key.deferrable = !Is(i - 1, "NOT");
      if (Is(i, "INITIALLY")) key.initially_deferred = Is(i + 1, "DEFERRED");
      if (Is(i, "RESTRICT")) key.restricts = true;
      if (Is(i, "MATCH")) key.matches_full = !Is(i + 1, "SIMPLE");
    }
    Add(std::move(key), name);
  }
  Action ActionAt(size_t i) const {
    if (Is(i, "CASCADE")) return Action::kCascade;
    if (!Is(i, "SET")) return Action::kRefuse;
    return Is(i + 1, "NULL") ? Action::kSetNull : Action::kSetDefault;
  }

  // By its own name, or by PostgreSQL's: t_pkey, t_a_b_key, t_a_check, t_a_fkey.
  void Add(TableConstraint constraint, std::string& name) {
    if (table_.constraints.size() == kMostConstraints) return;
    constraint.name = std::exchange(name, {});
    if (constraint.name.empty()) {
      const bool named_by_columns =
          constraint.kind == Kind::kUnique || constraint.kind == Kind::kForeignKey ||
          (constraint.kind == Kind::kCheck && constraint.columns.size() == 1);
      const char* const label = constraint.kind == Kind::kPrimaryKey ? "_pkey"
                                : constraint.kind == Kind::kUnique   ? "_key"
                                : constraint.kind == Kind::kCheck    ? "_check"
                                                                     : "_fkey";
      const std::string columns =
          named_by_columns ? absl::StrCat("_", absl::StrJoin(constraint.columns, "_")) : "";
      constraint.name = Free(absl::StrCat(table_.name, columns, label));
    }
    table_.constraints.push_back(std::move(constraint));
  }

  // x, x1, x2 ...
  std::string Free(const std::string& wanted) const {
    std::string name = wanted;
    const auto taken = [&](const TableConstraint& one) { return one.name == name; };
    for (int i = 1; std::ranges::any_of(table_.constraints, taken); ++i) {
      name = absl::StrCat(wanted, i);
    }
    return name;
  }

  const EditedStatement statement_;
  TableDefinition table_;
};

}  // namespace

TableDefinition DefinitionOf(std::string_view create_table) {
  return DefinitionReader(create_table).Read();
}

std::string WithNotNull(std::string_view create_table, const std::vector<std::string>& columns) {
  return DefinitionReader(create_table).WithNotNull(columns);
}

}  // namespace hexad::compute::sql
