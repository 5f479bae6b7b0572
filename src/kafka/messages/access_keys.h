// AccessKeys (Kontiki's API key 32010, version 0): lists, adds or deletes the keys with which users sign requests of
// SQS. Any broker takes it. Listing takes the right to describe the cluster, and a change the right to alter it.
// The client makes the key, so a repeat adds nothing and no answer holds a secret.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct AccessKeysRequest {
  static constexpr std::int8_t kList = 0;
  static constexpr std::int8_t kAdd = 1;
  static constexpr std::int8_t kDelete = 2;

  std::int8_t action = kList;
  std::string user = {};    // kAdd; kList, where empty means all users
  std::string id = {};      // kAdd and kDelete
  std::string secret = {};  // kAdd

  friend bool operator==(const AccessKeysRequest&, const AccessKeysRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("action", action);
    v("user", user);
    v("id", id);
    v("secret", secret);
  }
};

struct AccessKeysResponse {
  struct Key {
    std::string id = {};
    std::string user = {};
    std::int64_t created_ms = 0;

    friend bool operator==(const Key&, const Key&) = default;
    template <class V>
    void fields(V& v) {
      v("id", id);
      v("user", user);
      v("created_ms", created_ms);
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};  // for people; may be empty
  std::vector<Key> keys = {};      // kList; by id

  friend bool operator==(const AccessKeysResponse&, const AccessKeysResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("keys", keys);
  }
};

}  // namespace kontiki::kafka
