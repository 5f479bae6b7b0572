// AuditJson: the visitor that writes a Kafka message as JSON for the audit log. It leaves out all bytes, which hold
// salts and salted passwords, and hides each text that may be a secret. ErrorsIn finds the error codes of an answer.
// Both live on the stack of one call.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <boost/json/value.hpp>

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace kontiki::broker {

class AuditJson {
 public:
  AuditJson(kafka::ApiKey key, std::int16_t version) : key_(key), version_(version) {}

  template <class T>
  void operator()(const char* name, const T& value, kafka::Field field = {}) {
    if (field.in(version_)) add(name, json_of(value));
  }
  template <class T>
  void tagged(const char* name, const T& value, int, kafka::Field field, const T& otherwise = T{}) {
    if (value != otherwise) (*this)(name, value, field);
  }

  template <class T>
  boost::json::value json_of(const T& value) {
    if constexpr (std::is_arithmetic_v<T>) {
      return value;
    } else {
      boost::json::object outer = std::exchange(object_, {});
      const_cast<T&>(value).fields(*this);  // as for the encoder: taken as const
      hide_secret_value();
      return std::exchange(object_, std::move(outer));
    }
  }

 private:
  static constexpr std::size_t kBytesMax =
      256u << 10;  // about; an array beyond it ends with the number of the rest

  template <class T>
  boost::json::value json_of(const std::vector<T>& values) {
    boost::json::array shown;
    for (; shown.size() < values.size() && bytes_ < kBytesMax; bytes_ += 4)
      shown.push_back(json_of(values[shown.size()]));
    if (shown.size() < values.size())
      shown.push_back(boost::json::object{{"omitted", values.size() - shown.size()}});
    return shown;
  }
  template <class T>
  boost::json::value json_of(const std::optional<T>& value) {
    return value ? json_of(*value) : boost::json::value();
  }
  boost::json::value json_of(const std::string& text);
  static boost::json::value json_of(const Uuid& id) { return boost::json::string(id.text()); }
  static boost::json::value json_of(kafka::ErrorCode error) {
    return boost::json::string(kafka::to_string(error));
  }
  static boost::json::value json_of(const Slice&) { return kHidden; }
  void add(std::string_view name, boost::json::value value);
  void hide_secret_value();

  static constexpr const char* kHidden = "(hidden)";
  const kafka::ApiKey key_;
  const std::int16_t version_;
  boost::json::object object_;  // of the struct that is visited
  std::size_t bytes_ = 0;
};

class ErrorsIn {
 public:
  template <class Response>
  explicit ErrorsIn(const Response& response) {
    look(response);
  }

  template <class T>
  void operator()(const char*, const T& value, kafka::Field = {}) {
    look(value);
  }
  template <class T>
  void tagged(const char*, const T&, int, kafka::Field, const T& = T{}) {}
  const std::set<kafka::ErrorCode>& codes() const { return codes_; }

 private:
  template <class T>
  void look(const T& value) {
    if constexpr (requires(T& changeable) { changeable.fields(*this); }) const_cast<T&>(value).fields(*this);
  }
  template <class T>
  void look(const std::vector<T>& values) {
    for (const T& value : values) look(value);
  }
  template <class T>
  void look(const std::optional<T>& value) {
    if (value) look(*value);
  }
  void look(kafka::ErrorCode error) {
    if (error != kafka::ErrorCode::kNone) codes_.insert(error);
  }

  std::set<kafka::ErrorCode> codes_;
};

}  // namespace kontiki::broker
