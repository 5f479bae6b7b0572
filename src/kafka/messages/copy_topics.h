// CopyTopics (Kontiki's API key 32033, version 0): a puller creates a mirror's copies, adds their partitions, changes their
// settings or stops them. Any broker takes it. It takes the right to alter the cluster, and may be repeated.
#pragma once

#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct CopyTopicsRequest {
  struct Config {
    std::string name = {};
    std::optional<std::string> value = {};  // null: back to the default

    friend bool operator==(const Config&, const Config&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("value", value);
    }
  };
  struct Topic {
    std::string name = {};
    Uuid source_topic_id = {};    // zero if the source has no ids
    std::int32_t partitions = 0;  // the copy gets at least so many. With 0 it must exist
    std::vector<Config> configs = {};
    // Not null: the copy stops, and nothing else changes. The empty word lets it go on.
    std::optional<std::string> stop = {};
    std::string stop_reason = {};
    std::int32_t stop_partition = -1;  // only this one stops

    friend bool operator==(const Topic&, const Topic&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("source_topic_id", source_topic_id);
      v("partitions", partitions);
      v("configs", configs);
      v("stop", stop);
      v("stop_reason", stop_reason);
      v.tagged("stop_partition", stop_partition, 0, since(0), std::int32_t{-1});
    }
  };

  Uuid mirror_id = {};
  std::vector<Topic> topics = {};
  std::int32_t timeout_ms = 10'000;

  friend bool operator==(const CopyTopicsRequest&, const CopyTopicsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("mirror_id", mirror_id);
    v("topics", topics);
    v("timeout_ms", timeout_ms);
  }
};

struct CopyTopicsResponse {
  struct Topic {
    std::string name = {};
    // TOPIC_ALREADY_EXISTS: it is no copy of this mirror. INCONSISTENT_TOPIC_ID: it is the copy of another topic.
    // RESOURCE_NOT_FOUND: there is no such mirror. POLICY_VIOLATION: the mirror is promoted, or a bound is reached.
    ErrorCode error_code = ErrorCode::kNone;
    std::string error_message = {};
    // The settings that this cluster refuses. The copy does without them.
    std::vector<std::string> left_out = {};

    friend bool operator==(const Topic&, const Topic&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("error_code", error_code);
      v("error_message", error_message);
      v("left_out", left_out);
    }
  };

  std::vector<Topic> topics = {};  // in the order of the request

  friend bool operator==(const CopyTopicsResponse&, const CopyTopicsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("topics", topics);
  }
};

}  // namespace kontiki::kafka
