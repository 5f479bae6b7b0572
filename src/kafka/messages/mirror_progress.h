// MirrorProgress (Kontiki's API key 32036, version 0): how far the puller of the broker that gets it has come.
// It takes the right to describe the cluster. kafka_client/mirrors/mirrors.h joins the answers of all brokers.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

// The words for the state of a mirror or a topic. docs/run/mirroring.md explains them.
namespace mirror_state {
inline constexpr const char* kCopying = "copying";
inline constexpr const char* kStarting = "starting";
inline constexpr const char* kPromoting = "promoting";
inline constexpr const char* kPromoted = "promoted";
inline constexpr const char* kSourceAway = "source_away";
inline constexpr const char* kLoginRefused = "login_refused";
inline constexpr const char* kDenied = "denied";
inline constexpr const char* kWrongCluster = "wrong_cluster";
inline constexpr const char* kFailing = "failing";
inline constexpr const char* kNameTaken = "name_taken";
// The metadata stores these three as the stop of a copy.
inline constexpr const char* kDeleted = "deleted";
inline constexpr const char* kMadeAnew = "made_anew";
inline constexpr const char* kCutBack = "cut_back";

// Only the metadata knows whether such a stop still holds. A puller may report one that is over.
inline bool is_stored_stop(const std::string& state) {
  return state == kDeleted || state == kMadeAnew;
}
}  // namespace mirror_state

struct MirrorProgressRequest {
  std::string name = {};  // empty: all mirrors

  friend bool operator==(const MirrorProgressRequest&, const MirrorProgressRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("name", name);
  }
};

struct MirrorProgressResponse {
  // The numbers are those of the partitions that this broker leads.
  struct Topic {
    std::string name = {};
    std::string state = {};  // empty: it has no trouble
    std::string reason = {};
    std::int32_t partitions = 0;    // whose lag is known
    std::int64_t lag = 0;           // in offsets, as of the last contact
    std::int64_t lag_ms = 0;        // the copy has all that the source had so long ago
    std::int64_t contact_ms = -1;   // since the oldest last answer of the source; -1: none has come
    std::int64_t lost_offsets = 0;  // that the source deleted before they were copied
    bool may_lack_deletions = false;
    std::vector<std::string> left_out = {};  // settings

    friend bool operator==(const Topic&, const Topic&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("state", state);
      v("reason", reason);
      v("partitions", partitions);
      v("lag", lag);
      v("lag_ms", lag_ms);
      v("contact_ms", contact_ms);
      v("lost_offsets", lost_offsets);
      v("may_lack_deletions", may_lack_deletions);
      v("left_out", left_out);
    }
  };
  struct Mirror {
    std::string name = {};
    // The broker that follows the topics and groups tells the next four. The state is empty in all other answers.
    std::string state = {};
    std::string reason = {};
    std::int64_t contact_ms = -1;
    std::vector<std::string> notes = {};  // sentences about groups that are not copied
    std::int64_t copied_bytes = 0;
    std::vector<Topic> topics = {};   // by name
    bool hides_topics = false;        // the user may not describe some
    std::int32_t hidden_trouble = 0;  // so many hidden topics have trouble

    friend bool operator==(const Mirror&, const Mirror&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("state", state);
      v("reason", reason);
      v("contact_ms", contact_ms);
      v("notes", notes);
      v("copied_bytes", copied_bytes);
      v("topics", topics);
      v.tagged("hides_topics", hides_topics, 0, since(0));
      v.tagged("hidden_trouble", hidden_trouble, 1, since(0));
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Mirror> mirrors = {};  // without promoted ones

  friend bool operator==(const MirrorProgressResponse&, const MirrorProgressResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("mirrors", mirrors);
  }
};

}  // namespace kontiki::kafka
