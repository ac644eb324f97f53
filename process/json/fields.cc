#include "process/json/fields.h"

#include <nlohmann/json.hpp>
#include <stdexcept>

namespace hexad::process {

template <class T>
void JsonValue::Transfer(T& value) const {
  if (is_reading()) {
    value = in_->get<T>();
  } else {
    *out_ = value;
  }
}

void JsonValue::Bind(bool& value) const { Transfer(value); }
void JsonValue::Bind(int& value) const { Transfer(value); }
void JsonValue::Bind(uint32_t& value) const { Transfer(value); }
void JsonValue::Bind(int64_t& value) const { Transfer(value); }
void JsonValue::Bind(uint64_t& value) const { Transfer(value); }
void JsonValue::Bind(std::string& value) const { Transfer(value); }
void JsonValue::Bind(std::vector<std::string>& value) const { Transfer(value); }

void JsonValue::Bind(std::optional<int64_t>& value) const {
  if (is_reading()) value = in_->is_null() ? std::nullopt : std::optional<int64_t>(0);
  if (value) Transfer(*value);
}

void JsonValue::Require(bool holds, std::string_view otherwise) const {
  if (is_reading() && !holds) throw std::invalid_argument(std::string(otherwise));
}

void JsonValue::RequireValid(bool holds) const {
  if (!holds) Require(false, std::string("its ") + key_ + " is invalid");
}

bool JsonValue::IsString() const { return !is_reading() || in_->is_string(); }

bool JsonValue::IsUnsigned(uint64_t most) const {
  return !is_reading() || (in_->is_number_unsigned() && in_->get<uint64_t>() <= most);
}

bool JsonValue::IsArray(size_t least, size_t most) const {
  return !is_reading() || (in_->is_array() && in_->size() >= least && in_->size() <= most);
}

std::string JsonValue::Dump() const { return is_reading() ? in_->dump() : ""; }

bool JsonValue::Contains(const char* key) const { return is_reading() && in_->contains(key); }

JsonValue JsonValue::At(const char* key) const {
  return is_reading() ? JsonValue(&in_->at(key), key) : JsonValue(&(*out_)[key], key);
}

JsonValue JsonValue::At(int index) const {
  return is_reading() ? JsonValue(&in_->at(index), key_) : JsonValue(&(*out_)[index], key_);
}

void JsonValue::ForEach(size_t count, const std::function<void(JsonValue)>& visit) const {
  if (is_reading()) {
    for (const nlohmann::json& element : *in_) visit(JsonValue(&element, key_));
    return;
  }
  *out_ = nlohmann::ordered_json::array();
  for (size_t index = 0; index < count; ++index) visit(JsonValue(&out_->emplace_back(), key_));
}

std::string WriteJsonText(const JsonStyle& style, const std::function<void(JsonValue)>& write) {
  nlohmann::ordered_json out;
  write(JsonValue(&out));
  using Handler = nlohmann::json::error_handler_t;
  const auto dump = [&style](const auto& json) {
    return json.dump(style.indent, ' ', /*ensure_ascii=*/false,
                     style.throws_unless_utf8 ? Handler::strict : Handler::replace);
  };
  return style.sorts_keys ? dump(nlohmann::json(out)) : dump(out);
}

absl::Status ReadJsonText(std::string_view text, const std::function<void(JsonValue)>& read) {
  try {
    const nlohmann::json in = nlohmann::json::parse(text);
    read(JsonValue(&in));
    return absl::OkStatus();
  } catch (const nlohmann::json::exception& error) {
    return absl::DataLossError(error.what());
  } catch (const std::logic_error& error) {
    return absl::InvalidArgumentError(error.what());
  }
}

}  // namespace hexad::process
