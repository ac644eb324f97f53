// Stores a struct as its fields in order. The struct lists them in `static auto Fields(auto& self)`.
// Numbers are varints. Strings, lists and structs begin with their length, so a later format can append
// fields to a struct: those that a stored one lacks keep their defaults. With `FieldsInUse()`, a struct
// stores only so many, which earlier releases can then read.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>

#include "absl/status/statusor.h"
#include "quorum/base/bytes.h"

namespace hexad::dynamodb {

template <class T>
void EncodeField(const T& field, std::string& out) {
  if constexpr (std::is_scalar_v<T>) {
    AppendVarint(out, static_cast<uint64_t>(field));
  } else if constexpr (requires { T::Fields(field); }) {
    size_t left = std::tuple_size_v<decltype(T::Fields(field))>;
    if constexpr (requires { field.FieldsInUse(); }) left = field.FieldsInUse();
    AppendVarint(out, left);
    const auto encode = [&](const auto& member) {
      if (left == 0) return;
      --left;
      EncodeField(member, out);
    };
    std::apply([&](const auto&... members) { (encode(members), ...); }, T::Fields(field));
  } else if constexpr (std::is_same_v<T, std::string>) {
    AppendVarint(out, field.size());
    out += field;
  } else {
    AppendVarint(out, field.size());
    for (const auto& element : field) EncodeField(element, out);
  }
}

template <class T>
void DecodeField(ByteReader& in, T& field) {
  if constexpr (std::is_scalar_v<T>) {
    field = static_cast<T>(in.Varint());
  } else if constexpr (requires { T::Fields(field); }) {
    uint64_t left = in.Varint();
    const auto decode = [&](auto& member) {
      if (left == 0) return;
      --left;
      DecodeField(in, member);
    };
    std::apply([&](auto&... members) { (decode(members), ...); }, T::Fields(field));
    if (left > 0) in.Bytes(SIZE_MAX);  // fails the reader
  } else if constexpr (std::is_same_v<T, std::string>) {
    field = in.Bytes(in.Varint());
  } else {
    for (uint64_t count = in.Varint(); count > 0 && in.ok(); --count)
      DecodeField(in, field.emplace_back());
  }
}

template <class T>
std::string EncodeRecord(const T& record) {
  std::string stored;
  EncodeField(record, stored);
  return stored;
}

template <class T>
absl::StatusOr<T> DecodeRecord(std::string_view stored) {
  ByteReader in(stored);
  T record;
  DecodeField(in, record);
  if (in.AtEnd()) return record;
  return absl::DataLossError(
      "a stored record is damaged; backtrack the volume, or restore a backup");
}

}  // namespace hexad::dynamodb
