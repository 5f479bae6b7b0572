// A blocking HTTP connection with one request at a time, for the drivers "http" and "sqs".
#pragma once

#include "loopback.h"
#include "servers.h"
#include "tcp.h"

#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::bench {

class HttpConnection {
 public:
  explicit HttpConnection(const Server& server) : host_(server.address()), fd_(connect_tcp(host_)) {}
  ~HttpConnection() { ::close(fd_); }
  HttpConnection(const HttpConnection&) = delete;
  HttpConnection& operator=(const HttpConnection&) = delete;

  int fd() const { return fd_; }
  const std::string& host() const { return host_; }

  void request(std::string_view target, std::string_view field, std::string_view body) {
    send_all(fd_, fmt::format("{} HTTP/1.1\r\nHost: {}\r\n{}\r\nContent-Length: {}\r\n\r\n", target, host_,
                              field, body.size()));
    send_all(fd_, body);
  }

  // Waits for the head of an answer. Returns its Content-Length, or 0 for a stream. Any status but 200 ends the program.
  std::size_t receive_head() {
    while (!input_.contains("\r\n\r\n")) receive();
    if (!input_.starts_with("HTTP/1.1 200"))
      fail(fmt::format("{} answers: {}", host_, input_.substr(0, 1000)));
    const std::size_t end = input_.find("\r\n\r\n");
    constexpr std::string_view kLength = "\r\nContent-Length: ";
    const std::size_t field = input_.find(kLength);
    const std::size_t length = field < end ? std::strtoul(&input_[field + kLength.size()], nullptr, 10) : 0;
    input_.erase(0, end + 4);
    return length;
  }

  std::string receive_answer() {
    const std::size_t length = receive_head();
    if (length == 0) return receive_chunks();
    while (input_.size() < length) receive();
    return std::exchange(input_, {});
  }

 private:
  // A large answer comes in chunks.
  std::string receive_chunks() {
    for (std::string body;;) {
      while (!input_.contains("\r\n")) receive();
      const std::size_t begin = input_.find("\r\n") + 2, size = std::strtoul(input_.c_str(), nullptr, 16);
      while (input_.size() < begin + size + 2) receive();
      body.append(input_, begin, size);
      input_.erase(0, begin + size + 2);
      if (size == 0) return body;
    }
  }

  void receive() {
    std::array<char, 64 << 10> bytes;
    const ssize_t got = ::recv(fd_, bytes.data(), bytes.size(), 0);
    if (got <= 0) fail(fmt::format("{} closed an HTTP connection", host_));
    input_.append(bytes.data(), static_cast<std::size_t>(got));
  }

  const std::string host_;
  const int fd_;
  std::string input_;
};

// Visits the text of each string field `name` in an answer. The strings must have no escapes.
template <class Visit>
void each_field(std::string_view json, std::string_view name, const Visit& visit) {
  const std::string mark = fmt::format(R"("{}":")", name);
  for (std::size_t at = 0; (at = json.find(mark, at)) != json.npos;) {
    const std::size_t begin = at + mark.size();
    at = json.find('"', begin);
    visit(json.substr(begin, at - begin));
  }
}

}  // namespace kontiki::bench
