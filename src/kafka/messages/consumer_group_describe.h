// ConsumerGroupDescribe (API key 69): the state and members of groups whose coordinator assigns.
#pragma once

#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct ConsumerGroupDescribeRequest {
  std::vector<std::string> group_ids;
  bool include_authorized_operations = false;

  friend bool operator==(const ConsumerGroupDescribeRequest&, const ConsumerGroupDescribeRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("group_ids", group_ids);
    v("include_authorized_operations", include_authorized_operations);
  }
};

struct ConsumerGroupDescribeResponse {
  struct TopicPartitions {
    Uuid topic_id;
    std::string topic_name;
    std::vector<std::int32_t> partitions;

    friend bool operator==(const TopicPartitions&, const TopicPartitions&) = default;
    template <class V>
    void fields(V& v) {
      v("topic_id", topic_id);
      v("topic_name", topic_name);
      v("partitions", partitions);
    }
  };

  struct Assignment {
    std::vector<TopicPartitions> topic_partitions;

    friend bool operator==(const Assignment&, const Assignment&) = default;
    template <class V>
    void fields(V& v) {
      v("topic_partitions", topic_partitions);
    }
  };

  struct Member {
    std::string member_id;
    std::optional<std::string> instance_id;
    std::optional<std::string> rack_id;
    std::int32_t member_epoch = 0;
    std::string client_id;
    std::string client_host;
    std::vector<std::string> subscribed_topic_names;
    std::optional<std::string> subscribed_topic_regex;
    Assignment assignment;
    Assignment target_assignment;
    std::int8_t member_type = -1;  // 0: speaks the older protocol; 1: this one

    friend bool operator==(const Member&, const Member&) = default;
    template <class V>
    void fields(V& v) {
      v("member_id", member_id);
      v("instance_id", instance_id);
      v("rack_id", rack_id);
      v("member_epoch", member_epoch);
      v("client_id", client_id);
      v("client_host", client_host);
      v("subscribed_topic_names", subscribed_topic_names);
      v("subscribed_topic_regex", subscribed_topic_regex);
      v("assignment", assignment);
      v("target_assignment", target_assignment);
      v("member_type", member_type, since(1));
    }
  };

  struct Group {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message;
    std::string group_id;
    std::string group_state;
    std::int32_t group_epoch = 0;
    std::int32_t assignment_epoch = 0;
    std::string assignor_name;
    std::vector<Member> members;
    // The minimum: not asked for.
    std::int32_t authorized_operations = std::numeric_limits<std::int32_t>::min();

    friend bool operator==(const Group&, const Group&) = default;
    template <class V>
    void fields(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
      v("group_id", group_id);
      v("group_state", group_state);
      v("group_epoch", group_epoch);
      v("assignment_epoch", assignment_epoch);
      v("assignor_name", assignor_name);
      v("members", members);
      v("authorized_operations", authorized_operations);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Group> groups;

  friend bool operator==(const ConsumerGroupDescribeResponse&,
                         const ConsumerGroupDescribeResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("groups", groups);
  }
};

}  // namespace kontiki::kafka
