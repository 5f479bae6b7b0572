// DescribeClients (Kontiki's API key 32030, version 0): the clients that are connected to the broker that gets it. It
// takes the right to describe the cluster.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct DescribeClientsRequest {
  std::int32_t max_clients = 10'000;  // the throttled ones come first, then the busiest

  friend bool operator==(const DescribeClientsRequest&, const DescribeClientsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("max_clients", max_clients);
  }
};

struct DescribeClientsResponse {
  // All connections that have the same first five fields. Rates are for a second, over the last 5 to 10 seconds.
  struct Client {
    std::string user = {};  // empty: it needs no login
    std::string client_id = {};
    std::string host = {};
    std::string software_name = {};  // empty unless it has sent ApiVersions 3 or newer
    std::string software_version = {};
    std::int32_t connections = 0;
    double request_rate = 0;
    double received_byte_rate = 0;
    double sent_byte_rate = 0;
    bool is_throttled = false;      // now, or in the last five seconds
    std::int64_t throttled_ms = 0;  // the sum over its connections
    // The quotas that apply to it; 0: none.
    double producer_byte_rate = 0;
    double consumer_byte_rate = 0;
    double request_percentage = 0;

    friend bool operator==(const Client&, const Client&) = default;
    template <class V>
    void fields(V& v) {
      v("user", user);
      v("client_id", client_id);
      v("host", host);
      v("software_name", software_name);
      v("software_version", software_version);
      v("connections", connections);
      v("request_rate", request_rate);
      v("received_byte_rate", received_byte_rate);
      v("sent_byte_rate", sent_byte_rate);
      v("is_throttled", is_throttled);
      v("throttled_ms", throttled_ms);
      v("producer_byte_rate", producer_byte_rate);
      v("consumer_byte_rate", consumer_byte_rate);
      v("request_percentage", request_percentage);
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::int32_t left_out = 0;  // clients beyond max_clients
  std::vector<Client> clients = {};

  friend bool operator==(const DescribeClientsResponse&, const DescribeClientsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("left_out", left_out);
    v("clients", clients);
  }
};

}  // namespace kontiki::kafka
