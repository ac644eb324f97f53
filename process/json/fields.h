// Field lists: one function per struct that both writes it as JSON and reads it.
//
//   void HostFields(JsonValue json, Host& host) {
//     json.Field("name", host.name);
//     json.Defaulted("port", host.port);
//     json.Field("disks", host.disks, ListOf(DiskFields));
//     json.Require(!host.disks.empty(), "it has no disks");
//   }
//   const std::string text = WriteJson(host, HostFields);
//   const absl::StatusOr<Host> host = ReadJson(text, Host(), HostFields);
//
// A field's last argument is its codec: any function like HostFields. A codec for a single value
// converts it to its stored form, calls Bind, and converts it back. Writing works on a copy.
//
// Reading ignores unknown keys, and stops at the first error, by an exception that ReadJson catches.
// Writing checks nothing. Only fields.cc compiles the JSON library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace hexad::process {

// A position in a document that is being read or written. Once a later field has been written,
// the position of an earlier one is good only for limits.
class JsonValue {
 public:
  // The default codec.
  struct Plain {
    template <class T>
    void operator()(JsonValue json, T& value) const {
      json.Bind(value);
    }
  };

  explicit JsonValue(const nlohmann::json* in, const char* key = "") : in_(in), key_(key) {}
  explicit JsonValue(nlohmann::ordered_json* out, const char* key = "") : out_(out), key_(key) {}

  bool is_reading() const { return in_ != nullptr; }

  // Always written, and required. Returns its position.
  template <class T, class Codec = Plain>
  JsonValue Field(const char* key, T& value, Codec codec = {}) const {
    const JsonValue field = At(key);
    codec(field, value);
    return field;
  }
  // Always written. If it is missing, `value` does not change.
  template <class T, class Codec = Plain>
  void Defaulted(const char* key, T& value, Codec codec = {}) const {
    OmittedIf(false, key, value, codec);
  }
  // As Defaulted, but not written if `is_omitted`.
  template <class T, class Codec = Plain>
  void OmittedIf(bool is_omitted, const char* key, T& value, Codec codec = {}) const {
    if (is_reading() ? Contains(key) : !is_omitted) Field(key, value, codec);
  }
  template <class T, class Codec>
  void OmittedIfEmpty(const char* key, std::vector<T>& list, Codec codec) const {
    OmittedIf(list.empty(), key, list, codec);
  }
  // Present exactly if `value` is.
  template <class T, class Codec = Plain>
  void Optional(const char* key, std::optional<T>& value, Codec codec = {}) const {
    if (Contains(key)) value.emplace();
    if (value) Field(key, *value, codec);
  }
  // For other readers.
  template <class T>
  void WriteOnly(const char* key, T value) const {
    if (!is_reading()) Field(key, value);
  }

  // Reads or writes this position.
  void Bind(bool& value) const;
  void Bind(int& value) const;
  void Bind(uint32_t& value) const;
  void Bind(int64_t& value) const;
  void Bind(uint64_t& value) const;
  void Bind(std::string& value) const;
  void Bind(std::vector<std::string>& value) const;
  void Bind(std::optional<int64_t>& value) const;  // nothing is null
  // An enum as its number, or a strong type (quorum/base/strong.h) as its value.
  template <class T>
  void Bind(T& value) const {
    auto stored = Underlying(value);
    Bind(stored);
    value = static_cast<T>(stored);
  }
  // An enum with the values 0 to `last`, as a string. False for an unknown name.
  template <class Enum, class Namer>
  bool BindName(Enum& value, Enum last, Namer name_of) const {
    std::string name(name_of(value));
    Bind(name);
    for (int number = 0; number <= static_cast<int>(last); ++number) {
      value = static_cast<Enum>(number);
      if (name == name_of(value)) return true;
    }
    return false;
  }

  // A limit: reading fails unless it holds.
  void Require(bool holds, std::string_view otherwise) const;
  void RequireValid(bool holds) const;  // otherwise "its KEY is invalid"
  // Of what is being read, for limits. While writing they are true, or empty.
  bool IsString() const;
  bool IsUnsigned(uint64_t most = UINT64_MAX) const;
  bool IsArray(size_t least, size_t most) const;
  std::string Dump() const;

  // A required field or element.
  JsonValue At(const char* key) const;
  JsonValue At(int index) const;
  // Visits each element that is being read, or `count` new ones.
  void ForEach(size_t count, const std::function<void(JsonValue)>& visit) const;

 private:
  template <class T>
  static auto Underlying(const T& value) {
    if constexpr (std::is_enum_v<T>) {
      return static_cast<int>(value);
    } else {
      return value.value();
    }
  }
  template <class T>
  void Transfer(T& value) const;
  bool Contains(const char* key) const;  // false while writing

  const nlohmann::json* in_ = nullptr;  // exactly one of the two is set
  nlohmann::ordered_json* out_ = nullptr;
  const char* key_;  // of the field that it is, or is an element of
};

// The codec of a vector. Reading appends to it.
template <class Codec>
auto ListOf(Codec codec) {
  return [codec](JsonValue json, auto& list) {
    size_t next = 0;
    json.ForEach(list.size(), [&](JsonValue element) {
      codec(element, json.is_reading() ? list.emplace_back() : list[next++]);
    });
  };
}

// The codec of a number without a sign or a fraction. The default codec converts any number.
inline auto Unsigned(uint64_t most = UINT64_MAX) {
  return [most](JsonValue json, auto& number) {
    json.RequireValid(json.IsUnsigned(most));
    json.Bind(number);
  };
}

// The codec of an enum that has a function NameOf.
template <class Enum>
auto NamesUpTo(Enum last) {
  return [last](JsonValue json, Enum& value) {
    json.RequireValid(json.BindName(value, last, [](Enum one) { return NameOf(one); }));
  };
}

struct JsonStyle {
  int indent = -1;  // -1: one line
  bool sorts_keys = true;
  bool throws_unless_utf8 = false;  // otherwise other bytes become U+FFFD
};

std::string WriteJsonText(const JsonStyle& style, const std::function<void(JsonValue)>& write);
absl::Status ReadJsonText(std::string_view text, const std::function<void(JsonValue)>& read);

template <class T, class Codec>
std::string WriteJson(T value, Codec codec, const JsonStyle& style = {}) {
  return WriteJsonText(style, [&](JsonValue json) { codec(json, value); });
}

// Reads over `defaults`. DATA_LOSS, in the JSON library's words, for bad syntax, a missing field or a
// wrong type. INVALID_ARGUMENT, in the codec's words, if it calls Require or throws std::logic_error.
template <class T, class Codec>
absl::StatusOr<T> ReadJson(std::string_view text, T defaults, Codec codec) {
  absl::Status read = ReadJsonText(text, [&](JsonValue json) { codec(json, defaults); });
  if (!read.ok()) return read;
  return defaults;
}

}  // namespace hexad::process
