// DescribeCluster (API key 60): the cluster id, the brokers and the controller.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct DescribeClusterRequest {
  bool include_cluster_authorized_operations = false;
  std::int8_t endpoint_type = 1;  // 1: brokers, 2: controllers
  bool include_fenced_brokers = false;
  bool include_feature_level =
      false;  // Kontiki's own, as the next two, which need the right to describe the cluster
  enum Scope : std::int8_t { kNoFindings = 0, kOwnFindings = 1, kAllFindings = 2 };
  std::int8_t findings = kNoFindings;  // those of the answering broker, or the health of the cluster
  std::int32_t redialled_broker = -1;  // in their place: whether new connections with this broker fail

  friend bool operator==(const DescribeClusterRequest&, const DescribeClusterRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("include_cluster_authorized_operations", include_cluster_authorized_operations);
    v("endpoint_type", endpoint_type, since(1));
    v("include_fenced_brokers", include_fenced_brokers, since(2));
    v.tagged("include_feature_level", include_feature_level, 32000, since(0));
    v.tagged("findings", findings, 32020, since(0));
    v.tagged("redialled_broker", redialled_broker, 32021, since(0), std::int32_t{-1});
  }
};

struct DescribeClusterResponse {
  struct Broker {
    std::int32_t broker_id = 0;
    std::string host;
    std::int32_t port = 0;
    std::optional<std::string> rack;
    bool is_fenced = false;
    // Kontiki's own, with the feature level.
    bool is_gone = false;
    bool is_drained = false;

    friend bool operator==(const Broker&, const Broker&) = default;
    template <class V>
    void fields(V& v) {
      v("broker_id", broker_id);
      v("host", host);
      v("port", port);
      v("rack", rack);
      v("is_fenced", is_fenced, since(2));
      v.tagged("is_gone", is_gone, 32000, since(0));
      v.tagged("is_drained", is_drained, 32001, since(0));
    }
  };

  // Kontiki's own: a broker that keeps the cluster from the next feature level.
  struct LevelHolder {
    std::int32_t broker_id = 0;
    std::int32_t offered_level = -1;  // -1: it does not answer

    friend bool operator==(const LevelHolder&, const LevelHolder&) = default;
    template <class V>
    void fields(V& v) {
      v("broker_id", broker_id);
      v("offered_level", offered_level);
    }
  };

  // Kontiki's own: something that is wrong. See model/finding.h.
  struct Finding {
    std::string kind;
    std::string severity;  // "unavailable", "degraded", "warning" or "note"
    std::int32_t broker_id = -1;
    std::string topic;  // empty: none
    std::int32_t partition = -1;
    std::string what;  // without a capital and a full stop
    std::string advice;

    friend bool operator==(const Finding&, const Finding&) = default;
    template <class V>
    void fields(V& v) {
      v("kind", kind);
      v("severity", severity);
      v("broker_id", broker_id);
      v("topic", topic);
      v("partition", partition);
      v("what", what);
      v("advice", advice);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message;
  std::int8_t endpoint_type = 1;
  std::string cluster_id;
  std::int32_t controller_id = -1;
  std::vector<Broker> brokers;
  // The minimum: not asked for.
  std::int32_t cluster_authorized_operations = std::numeric_limits<std::int32_t>::min();
  std::int32_t feature_level = -1;  // -1: not asked for, or unknown to the broker
  std::vector<LevelHolder> level_holders = {};
  // Kontiki's own, with the feature level: the identity providers of which the answering broker has no keys.
  std::vector<std::string> keyless_issuers = {};
  // Kontiki's own, with the findings: the brokers with which the answering one has links, and itself. -1: no findings.
  std::int32_t reached_brokers = -1;
  std::vector<Finding> findings = {};

  friend bool operator==(const DescribeClusterResponse&, const DescribeClusterResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("endpoint_type", endpoint_type, since(1));
    v("cluster_id", cluster_id);
    v("controller_id", controller_id);
    v("brokers", brokers);
    v("cluster_authorized_operations", cluster_authorized_operations);
    v.tagged("feature_level", feature_level, 32000, since(0), std::int32_t{-1});
    v.tagged("level_holders", level_holders, 32001, since(0));
    v.tagged("keyless_issuers", keyless_issuers, 32010, since(0));
    v.tagged("reached_brokers", reached_brokers, 32020, since(0), std::int32_t{-1});
    v.tagged("findings", findings, 32021, since(0));
  }
};

}  // namespace kontiki::kafka
