// Client: a producer or consumer of librdkafka, with errors told in sentences. It serves consume and bench, and
// produce with some client files. Used on the command's thread (librdkafka has threads of its own).
#pragma once

#include "kafka_client/needs.h"
#include "toolkit/cluster_info.h"
#include "toolkit/rdkafka.h"
#include "toolkit/session.h"
#include "toolkit/shared.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::toolkit {

// A reader without an end looks for added partitions this often.
inline constexpr std::chrono::milliseconds kNewPartitionsPeriod{5000};

class Client {
 public:
  using Settings = std::vector<std::pair<std::string, std::string>>;
  using DeliveryCallback = void (*)(rd_kafka_t*, const rd_kafka_message_t*, void*);
  // Adds to the configuration. The function is kept until librdkafka's threads have ended.
  using Prepare = std::function<void(rd_kafka_conf_t*)>;

  // Makes a client and waits until a broker has answered, at most kReachTimeout; a second where nobody listens.
  // `brokers`: HOST:PORT,...; empty: those of the ClientConfig, else localhost:9092.
  static Outcome<std::unique_ptr<Client>> connect(rd_kafka_type_t type, const std::string& brokers,
                                                  const Settings& settings = {},
                                                  DeliveryCallback delivered = nullptr, Prepare prepare = {});
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  rd_kafka_t* handle() { return handle_.get(); }

  // For all other requests to the same cluster. It connects at its first use.
  Session& session() const { return *session_; }

  // The brokers of the latest answer; sends no request.
  const std::vector<BrokerInfo>& known_brokers() const { return known_; }
  // One topic; kNotFound if it does not exist. A producer's question creates the topic if the cluster does
  // that, and then waits for its leaders.
  Outcome<TopicInfo> topic(const std::string& name);

  // The failure of having tried `what`, with the cause that librdkafka knows best.
  Failure failure(
      rd_kafka_resp_err_t error, std::string_view what,
      const kafka_client::Need& need = kafka_client::Need(kafka_client::AclOperation::kDescribe)) const;
  // Which brokers this machine cannot connect to where the cluster says that they are; empty: all can be reached.
  std::string out_of_reach() const;
  // librdkafka's words, if its latest failure was a refused login; else empty. It goes on trying.
  std::string refused_login() const;
  bool was_throttled() const;  // a broker has told this producer of a quota

 private:
  struct Log;
  explicit Client(std::unique_ptr<Session> session);
  Outcome<void> reach();
  Outcome<MetadataHandle> metadata(rd_kafka_topic_t* only, std::string_view what);

  const std::unique_ptr<Session> session_;
  std::vector<BrokerInfo> known_;  // as the cluster last said
  std::unique_ptr<Log> log_;       // outlives handle_, whose threads write to it
  Handle handle_;
};

// The exit code that an error of librdkafka or of the cluster leads to.
ExitCode exit_code_of(rd_kafka_resp_err_t error);

// What an error says, without librdkafka's prefix.
std::string describe(rd_kafka_resp_err_t error, const kafka_client::Need& need);

}  // namespace kontiki::toolkit
