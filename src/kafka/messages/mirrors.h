// Mirrors (Kontiki's API key 32032, version 0): lists, creates, changes, promotes or deletes mirrors. Any broker takes it.
// Listing takes the right to describe the cluster, and a change the right to alter it. No answer holds
// the secret. See docs/design/backup.md.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct MirrorsRequest {
  static constexpr std::int8_t kList = 0;    // an empty name means all mirrors
  static constexpr std::int8_t kCreate = 1;  // TOPIC_ALREADY_EXISTS if another `id` has the name
  static constexpr std::int8_t kAlter = 2;
  static constexpr std::int8_t kDelete = 3;   // POLICY_VIOLATION while it has copies that are not promoted
  static constexpr std::int8_t kPromote = 4;  // begins a new attempt, which a puller finishes or refuses
  static constexpr std::int8_t kForcePromotion = 5;
  // The puller's answers to an attempt. INVALID_UPDATE_VERSION if the attempt is over.
  static constexpr std::int8_t kFinishPromotion = 6;
  static constexpr std::int8_t kRefusePromotion = 7;

  std::int8_t action = kList;
  std::string name = {};
  // The client chooses it for kCreate, so that a repeat is harmless. For other changes zero means any.
  Uuid id = {};
  // For kCreate and kAlter. Null leaves the value as it is.
  std::optional<std::string> from = {};    // "host:port,host:port"
  std::optional<std::string> topics = {};  // an expression for whole names; empty means all
  std::optional<std::string> secret = {};  // the client's settings, with the contents of their files
  // It can be set once. INCONSISTENT_CLUSTER_ID for another one, and for the id of this cluster.
  std::optional<std::string> source_cluster_id = {};
  std::int64_t bytes_per_second = -1;  // 0: unlimited; -1: as it is
  std::int64_t attempt = 0;            // kFinishPromotion and kRefusePromotion
  std::string refusal = {};            // kRefusePromotion: a sentence
  bool lists_copies = true;            // kList
  std::int32_t timeout_ms = 10'000;
  std::optional<std::string> exclude = {};  // kCreate and kAlter
  std::string only = {};  // an expression for the copies that are promoted or listed; empty means all
  std::vector<Uuid> promoted = {};  // kFinishPromotion with `only`: the copies that the puller has checked
  Slice long_secret = {};           // in place of a `secret` that is too long for a text
  std::int8_t copies_schemas = -1;  // kCreate and kAlter: 0 or 1; -1: as it is

  friend bool operator==(const MirrorsRequest&, const MirrorsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("action", action);
    v("name", name);
    v("id", id);
    v("from", from);
    v("topics", topics);
    v("secret", secret);
    v("source_cluster_id", source_cluster_id);
    v("bytes_per_second", bytes_per_second);
    v("attempt", attempt);
    v("refusal", refusal);
    v("lists_copies", lists_copies);
    v("timeout_ms", timeout_ms);
    v.tagged("exclude", exclude, 0, since(0));
    v.tagged("only", only, 1, since(0));
    v.tagged("promoted", promoted, 2, since(0));
    v.tagged("long_secret", long_secret, 3, since(0));
    v.tagged("copies_schemas", copies_schemas, 7, since(0), std::int8_t{-1});
  }
};

struct MirrorsResponse {
  struct Copy {
    std::string topic = {};
    Uuid topic_id = {};
    Uuid source_topic_id = {};
    std::int32_t partitions = 0;
    std::string stop = {};  // the puller's word for the cause; empty while the copy follows its source
    std::string stop_reason = {};
    bool is_promoted = false;
    std::vector<std::int32_t> stopped_partitions = {};  // empty: a stop is for all

    friend bool operator==(const Copy&, const Copy&) = default;
    template <class V>
    void fields(V& v) {
      v("topic", topic);
      v("topic_id", topic_id);
      v("source_topic_id", source_topic_id);
      v("partitions", partitions);
      v("stop", stop);
      v("stop_reason", stop_reason);
      v.tagged("is_promoted", is_promoted, 0, since(0));
      v.tagged("stopped_partitions", stopped_partitions, 1, since(0));
    }
  };
  struct Mirror {
    std::string name = {};
    Uuid id = {};
    std::string from = {};
    std::string topics = {};
    bool has_secret = false;
    std::string source_cluster_id = {};
    std::int64_t bytes_per_second = 0;
    std::int64_t created_ms = 0;
    std::int8_t phase = 0;  // a metadata::MirrorPhase
    std::int64_t attempt = 0;
    std::string refusal = {};       // of the last attempt
    std::vector<Copy> copies = {};  // by name
    std::string exclude = {};
    std::string only = {};      // of the running promotion
    bool hides_topics = false;  // the user may not describe some copies
    bool omits_schemas = false;
    std::int32_t hidden_trouble = 0;  // so many hidden copies have stopped

    friend bool operator==(const Mirror&, const Mirror&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("id", id);
      v("from", from);
      v("topics", topics);
      v("has_secret", has_secret);
      v("source_cluster_id", source_cluster_id);
      v("bytes_per_second", bytes_per_second);
      v("created_ms", created_ms);
      v("phase", phase);
      v("attempt", attempt);
      v("refusal", refusal);
      v("copies", copies);
      v.tagged("exclude", exclude, 0, since(0));
      v.tagged("only", only, 1, since(0));
      v.tagged("hides_topics", hides_topics, 2, since(0));
      v.tagged("hidden_trouble", hidden_trouble, 5, since(0));
      v.tagged("omits_schemas", omits_schemas, 7, since(0));
    }
  };

  ErrorCode error_code = ErrorCode::kNone;  // RESOURCE_NOT_FOUND: there is no such mirror
  std::string error_message = {};           // for people; may be empty
  std::vector<Mirror> mirrors = {};         // by name. After a change: that mirror, without its copies

  friend bool operator==(const MirrorsResponse&, const MirrorsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("mirrors", mirrors);
  }
};

}  // namespace kontiki::kafka
