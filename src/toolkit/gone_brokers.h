// GoneBrokers: ends librdkafka's connections to a broker that the cluster has declared gone. A machine that vanishes closes
// none, so librdkafka would wait for its timeout. While an answer is overdue, a thread asks the other brokers in turn. A slow
// or throttling broker stays in their lists, and keeps its connections.
// Owned by a Client, and outlives librdkafka's threads, which call it.
#pragma once

#include "env/network.h"
#include "toolkit/cluster_info.h"
#include "toolkit/rdkafka.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <sys/socket.h>
#include <thread>
#include <vector>

namespace kontiki::toolkit {

class GoneBrokers {
 public:
  // Before the client is made of `conf`. Its callbacks for sockets must call the next two functions.
  void listen(rd_kafka_conf_t* conf);
  int connect(int socket, const sockaddr* address, int length, const char* name);  // 0, or the error number
  int close(int socket);

  void start(const std::string& brokers, const std::vector<BrokerInfo>& known);
  void stop() { thread_ = {}; }

 private:
  struct Socket {
    std::string name;  // HOST:PORT
    std::thread::id thread;
    std::int32_t node = -1;  // -1: not known
    int unanswered = 0;      // requests
    bool has_answered = false;
    int waiting_looks = 0;  // in a row, without an answer in between
  };
  using Addresses = std::map<std::int32_t, env::Address>;

  void count(std::int32_t node, bool is_answer);
  std::set<std::int32_t> look(const Addresses& addresses);  // returns the brokers whose answers are overdue
  void disconnect(std::int32_t node);
  void run(const std::string& brokers, Addresses addresses, const std::stop_token& token);

  std::mutex mutex_;
  std::map<int, Socket> sockets_;  // the open ones, by descriptor; guarded by mutex_
  std::jthread thread_;
};

}  // namespace kontiki::toolkit
