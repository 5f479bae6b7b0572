#include "bare_kafka.h"

#include "bare_answers.h"
#include "bare_replicas.h"

#include <array>
#include <list>
#include <netinet/tcp.h>
#include <poll.h>
#include <utility>
#include <vector>

namespace kontiki::bench {
namespace {

constexpr std::size_t kBlockBytes = 1280;  // a request with one message of 1 KiB; larger ones take several
constexpr std::size_t kBlocksAtOnce = 256;
constexpr std::size_t kReceiveBytes = 40 << 10;

class BareKafka {
 public:
  BareKafka(const std::string& folder, std::uint16_t port)
      : answers_(port, 1),
        log_(folder, Placement::kOverwrite),
        followers_(folder, Placement::kOverwrite, kBlockBytes, kBlocksAtOnce),
        listener_(listen_on(port)) {}

  [[noreturn]] void run() {
    while (true) {
      std::vector<pollfd> ready{{listener_, POLLIN, 0}};
      for (const Client& client : clients_) ready.push_back({client.fd, POLLIN, 0});
      if (::poll(ready.data(), ready.size(), -1) < 0) fail_socket("poll");
      std::string produced;
      auto client = clients_.begin();
      for (std::size_t i = 1; i < ready.size(); ++i) {
        const auto at = client++;
        if (ready[i].revents != 0 && !receive(*at, produced)) clients_.erase(at);
      }
      if (!produced.empty()) replicate(std::move(produced));
      for (Client& one : clients_)
        if (!one.answers.empty()) send_all(one.fd, std::exchange(one.answers, {}));
      if (ready.front().revents != 0) clients_.emplace_back(accept_from(listener_));
    }
  }

 private:
  struct Client {
    explicit Client(int descriptor) : fd(descriptor) {}
    ~Client() { ::close(fd); }
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;
    int fd;
    std::string received = {};  // and not served yet
    std::string answers = {};   // leave after the turn's flush
    bool is_librdkafka = false;
  };

  // Takes all requests that are there. Returns false at the end of the connection.
  bool receive(Client& client, std::string& produced) {
    const ssize_t count = ::recv(client.fd, input_.data(), input_.size(), 0);
    if (count <= 0) return false;
    client.received.append(input_.data(), static_cast<std::size_t>(count));
    if (client.is_librdkafka)
      switch_on(client.fd, TCP_QUICKACK);  // it holds its next small request back until then

    while (const std::size_t bytes = frame_bytes(client.received)) {
      const std::string_view frame = std::string_view(client.received).substr(0, bytes);
      const BareAnswers::Answer answer = answers_.to(Slice::copy_of(frame));
      if (answer.waits()) produced += frame;
      client.is_librdkafka |= answer.api_key == kafka::ApiKey::kApiVersions;  // the light client does not ask
      client.answers += answer.frame;
      client.received.erase(0, bytes);
    }
    return true;
  }

  void replicate(std::string blocks) {
    blocks.resize((blocks.size() + kBlockBytes - 1) / kBlockBytes * kBlockBytes);
    followers_.forward(blocks);
    log_.append(blocks);
    followers_.await_first();
  }

  // Of the first request, its size included; 0 if it is not whole.
  static std::size_t frame_bytes(const std::string& received) {
    if (received.size() < kafka::kFrameSizeBytes) return 0;
    const std::size_t all = BareAnswers::frame_bytes(received);
    return all <= received.size() ? all : 0;
  }

  const BareAnswers answers_;
  BareLog log_;
  Followers followers_;
  const int listener_;
  std::list<Client> clients_;
  std::array<char, kReceiveBytes> input_{};
};

}  // namespace

void serve_bare_kafka(const std::string& folder, std::uint16_t port) {
  BareKafka(folder, port).run();
}

}  // namespace kontiki::bench
