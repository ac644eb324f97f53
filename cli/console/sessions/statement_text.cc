#include "cli/console/sessions/statement_text.h"

#include <algorithm>

#include "absl/strings/ascii.h"

namespace hexad::console {
namespace {

struct SqlToken {
  enum Kind { kSpace, kConstant, kText };
  Kind kind;
  size_t size;  // at least 1
};

char CharAt(std::string_view sql, size_t at) { return at < sql.size() ? sql[at] : '\0'; }

bool IsIdentifierChar(char c) {
  return absl::ascii_isalnum(c) || c == '_' || !absl::ascii_isascii(c);
}

size_t EndOfDelimiter(std::string_view sql, std::string_view delimiter, size_t from) {
  const size_t at = sql.find(delimiter, from);
  return at == std::string_view::npos ? sql.size() : at + delimiter.size();
}

// Of 'text' or E'text'. Only the latter has backslash escapes.
size_t StringSize(std::string_view sql) {
  const bool escapes = sql[0] != '\'';
  for (size_t at = escapes ? 2 : 1; at < sql.size(); ++at) {
    if (sql[at] == '\'' && CharAt(sql, at + 1) != '\'') return at + 1;
    if (sql[at] == '\'' || (escapes && sql[at] == '\\')) ++at;
  }
  return sql.size();
}

size_t NestedCommentSize(std::string_view sql) {
  size_t at = 2;
  for (int depth = 1; depth > 0 && at < sql.size();) {
    const std::string_view pair = sql.substr(at, 2);
    if (pair == "/*") ++depth;
    if (pair == "*/") --depth;
    at += pair == "/*" || pair == "*/" ? 2 : 1;
  }
  return at;
}

// `after_operand`: a minus sign would subtract.
SqlToken NextSqlToken(std::string_view sql, bool after_operand) {
  const char first = sql[0];
  if (absl::ascii_isspace(first)) return {SqlToken::kSpace, 1};
  if (sql.starts_with("--")) return {SqlToken::kSpace, EndOfDelimiter(sql, "\n", 2)};
  if (sql.starts_with("/*")) return {SqlToken::kSpace, NestedCommentSize(sql)};
  if (first == '"') return {SqlToken::kText, EndOfDelimiter(sql, "\"", 1)};
  if (first == '\'' || sql.starts_with("E'") || sql.starts_with("e'")) {
    return {SqlToken::kConstant, StringSize(sql)};
  }
  size_t end = 1;
  const bool has_prefix = first == '.' || (first == '-' && !after_operand);
  if (absl::ascii_isdigit(CharAt(sql, has_prefix ? 1 : 0))) {
    while (IsIdentifierChar(CharAt(sql, end)) || CharAt(sql, end) == '.') ++end;
    return {SqlToken::kConstant, end};
  }
  if (first == '$') {  // $1, or $tag$text$tag$
    while (IsIdentifierChar(CharAt(sql, end))) ++end;
    if (CharAt(sql, end) != '$') return {SqlToken::kText, end};
    return {SqlToken::kConstant, EndOfDelimiter(sql, sql.substr(0, end + 1), end + 1)};
  }
  if (IsIdentifierChar(first)) {
    while (IsIdentifierChar(CharAt(sql, end)) || CharAt(sql, end) == '$') ++end;
  }
  return {SqlToken::kText, end};
}

}  // namespace

std::string NormalizeStatement(std::string_view sql) {
  std::string text;
  bool after_operand = false;
  while (!sql.empty() && text.size() <= kMaxStatementBytes) {
    const SqlToken token = NextSqlToken(sql, after_operand);
    if (token.kind != SqlToken::kSpace) {
      text += token.kind == SqlToken::kConstant ? std::string_view("?") : sql.substr(0, token.size);
      const char last = text.back();
      after_operand = IsIdentifierChar(last) || last == '?' || last == ')' || last == '"';
    } else if (!text.empty() && text.back() != ' ') {
      text += ' ';
    }
    sql.remove_prefix(std::min(token.size, sql.size()));
  }
  if (text.size() > kMaxStatementBytes) return text.substr(0, kMaxStatementBytes) + "...";
  while (text.ends_with(' ') || text.ends_with(';')) text.pop_back();
  return text;
}

}  // namespace hexad::console
