// DescribeTies (Kontiki's API key 32055, version 0): the groups, queues and earlier topics that are tied to some topics. Its
// cost does not depend on the other topics. Any broker takes it. The answer leaves out unknown topics, and
// the topics and groups that the user may not describe.
#pragma once

#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

// A share group, and a topic that it reads.
struct LetterSource {
  std::string topic = {};
  std::string group = {};

  friend bool operator==(const LetterSource&, const LetterSource&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("group", group);
  }
};

struct TopicTies {
  std::string topic = {};
  std::vector<std::string> readers = {};  // share groups
  std::vector<std::string> senders = {};  // queues whose dead letters it takes
  std::vector<Uuid> earlier_ids = {};     // of the topics from which mirrors have copied it, the newest first
  bool has_results = false;               // the topic results.NAME exists, and takes results
  // These write their dead letters to the topic. It is empty unless the request asks for it.
  std::vector<LetterSource> letter_sources = {};

  friend bool operator==(const TopicTies&, const TopicTies&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("readers", readers);
    v("senders", senders);
    v("earlier_ids", earlier_ids);
    v.tagged("has_results", has_results, 0, since(0));
    v.tagged("letter_sources", letter_sources, 10, since(0));
  }
};

struct DescribeTiesRequest {
  static constexpr std::size_t kTopicsMax = 1000;

  std::vector<std::string> topics = {};
  // The answer has only letter_sources. It also has them for a topic that its first letter will create.
  bool wants_letter_sources = false;

  friend bool operator==(const DescribeTiesRequest&, const DescribeTiesRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topics", topics);
    v.tagged("wants_letter_sources", wants_letter_sources, 10, since(0), false);
  }
};

struct DescribeTiesResponse {
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<TopicTies> topics = {};

  friend bool operator==(const DescribeTiesResponse&, const DescribeTiesResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("topics", topics);
  }
};

}  // namespace kontiki::kafka
