// HttpProducer: posts batches of messages to the servers in turn. The window decides how many requests are under way.
//
// --set batch=n: messages of a request; the default is 1000.
#pragma once

#include "driver.h"
#include "http_connection.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <poll.h>
#include <vector>

namespace kontiki::bench {

// The requests of one protocol.
class SendFormat {
 public:
  virtual ~SendFormat() = default;
  // Adds the message with this index to the body of a request.
  virtual void add(std::string& body, std::size_t index, std::string_view payload) const = 0;
  // Ends the body, and sends the request.
  virtual void post(HttpConnection& connection, std::string& body) const = 0;
  // The answer has this text once for each message that was stored.
  virtual std::string_view written_mark() const = 0;
};

class HttpProducer : public Producer {
 public:
  HttpProducer(const DriverOptions& options, std::unique_ptr<SendFormat> format, OnAcked on_acked)
      : format_(std::move(format)),
        batch_(static_cast<std::size_t>(std::max(1, int_setting(options, "batch", 1000)))),
        on_acked_(std::move(on_acked)) {
    const std::vector<Server> servers = parse_servers(options.servers);
    for (std::size_t i = 0; i * batch_ < options.window; ++i)
      lanes_.emplace_back(servers[i % servers.size()]);
  }

  bool send(std::int32_t, std::string_view payload, std::uint64_t number) override {
    if (gathered_.size() == batch_ && !post()) return false;
    format_->add(body_, gathered_.size(), payload);
    gathered_.push_back(number);
    return true;
  }

  // A batch that is not full leaves when the caller has nothing more to send.
  void poll(std::chrono::microseconds timeout) override {
    if (gathered_.size() == batch_ || (!gathered_.empty() && timeout.count() > 0)) post();
    waits_.clear();
    for (const Lane& lane : lanes_) waits_.push_back({lane.connection.fd(), POLLIN, 0});
    const timespec until{.tv_sec = timeout.count() / 1'000'000,
                         .tv_nsec = timeout.count() % 1'000'000 * 1000};
    if (::ppoll(waits_.data(), waits_.size(), &until, nullptr) <= 0) return;
    for (std::size_t i = 0; i < lanes_.size(); ++i)
      if (waits_[i].revents != 0) take_answer(lanes_[i]);
  }

 private:
  // A connection with one request at a time.
  struct Lane {
    explicit Lane(const Server& server) : connection(server) {}
    HttpConnection connection;
    std::vector<std::uint64_t> numbers;  // of the records under way
  };

  bool post() {
    const auto lane = std::ranges::find_if(lanes_, [](const Lane& one) { return one.numbers.empty(); });
    if (lane == lanes_.end()) return false;
    format_->post(lane->connection, body_);
    body_.clear();
    lane->numbers.swap(gathered_);
    return true;
  }

  void take_answer(Lane& lane) {
    const std::string_view mark = format_->written_mark();
    const std::string answer = lane.connection.receive_answer();
    std::size_t written = 0;
    for (std::size_t at = 0; (at = answer.find(mark, at)) != answer.npos; at += mark.size()) ++written;
    for (const std::uint64_t number : lane.numbers) on_acked_(number, written == lane.numbers.size());
    lane.numbers.clear();
  }

  const std::unique_ptr<SendFormat> format_;
  const std::size_t batch_;
  const OnAcked on_acked_;
  std::deque<Lane> lanes_;
  std::vector<pollfd> waits_;
  // The next request.
  std::string body_;
  std::vector<std::uint64_t> gathered_;
};

}  // namespace kontiki::bench
