// IncrementalAlterConfigs (API key 44): changes single settings of topics and brokers.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

// An operation of Kontiki's own, for topics: the request applies only if the setting has this value. Otherwise it fails with
// INVALID_UPDATE_VERSION. An empty value also stands for a setting that the topic lacks.
inline constexpr std::int8_t kExpectConfig = 64;

struct IncrementalAlterConfigsRequest {
  struct Config {
    std::string name;
    std::int8_t config_operation = 0;  // 0: set, 1: delete, 2: append, 3: subtract
    std::optional<std::string> value = std::string();

    friend bool operator==(const Config&, const Config&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("config_operation", config_operation);
      v("value", value);
    }
  };

  struct Resource {
    std::int8_t resource_type = 0;  // 2: topic, 4: broker
    std::string resource_name;
    std::vector<Config> configs;

    friend bool operator==(const Resource&, const Resource&) = default;
    template <class V>
    void fields(V& v) {
      v("resource_type", resource_type);
      v("resource_name", resource_name);
      v("configs", configs);
    }
  };

  std::vector<Resource> resources;
  bool validate_only = false;

  friend bool operator==(const IncrementalAlterConfigsRequest&,
                         const IncrementalAlterConfigsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("resources", resources);
    v("validate_only", validate_only);
  }
};

struct IncrementalAlterConfigsResponse {
  struct Response {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message;
    std::int8_t resource_type = 0;
    std::string resource_name;

    friend bool operator==(const Response&, const Response&) = default;
    template <class V>
    void fields(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
      v("resource_type", resource_type);
      v("resource_name", resource_name);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Response> responses;

  friend bool operator==(const IncrementalAlterConfigsResponse&,
                         const IncrementalAlterConfigsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("responses", responses);
  }
};

}  // namespace kontiki::kafka
