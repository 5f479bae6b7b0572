// ClientTraffic: the names that a connection's client gives itself, and its recent rates. A value; time is its user's. It
// moves to another shard with the connection.
#pragma once

#include "base/slice.h"
#include "kafka/header.h"

#include <cstddef>
#include <cstdint>
#include <string>

namespace kontiki::broker {

struct ConnectedClient;

class ClientTraffic {
 public:
  void received(const kafka::RequestHeader& header, const Slice& body, std::size_t bytes,
                std::int64_t now_us) {
    if (!is_named_) learn_names(header, body, now_us);
    advance(now_us);
    ++current_.requests;
    current_.received_bytes += bytes;
  }
  void sent(std::size_t bytes, std::int64_t now_us) {
    advance(now_us);
    current_.sent_bytes += bytes;
  }
  // `frame`: without its size. Clients name their software before they log in.
  void received_before_login(const Slice& frame, std::int64_t now_us);

  bool has_begun() const { return has_begun_; }
  const std::string& client_id() const { return client_id_; }
  // Confluent's bindings give names of their own.
  bool is_librdkafka() const {
    return software_name_.contains("rdkafka") || software_name_.starts_with("confluent-kafka");
  }
  void show(ConnectedClient& into, std::int64_t now_us) const;

 private:
  static constexpr std::int64_t kWindowUs = 5'000'000;
  struct Window {
    std::uint64_t requests = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t sent_bytes = 0;
  };

  void learn_names(const kafka::RequestHeader& header, const Slice& body, std::int64_t now_us);
  void advance(std::int64_t now_us) {
    if (now_us - current_since_us_ >= kWindowUs) begin_window(now_us);
  }
  void begin_window(std::int64_t now_us);

  bool has_begun_ = false;
  bool is_named_ = false;  // a request other than ApiVersions has come
  std::string client_id_;
  std::string software_name_;
  std::string software_version_;
  std::int64_t begun_us_ = 0;
  std::int64_t current_since_us_ = 0;
  Window current_;
  Window previous_;
};

}  // namespace kontiki::broker
