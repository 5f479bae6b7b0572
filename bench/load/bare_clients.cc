#include "bare_clients.h"

#include "loopback.h"

#include <poll.h>
#include <utility>

namespace kontiki::bench {

struct BareClients::Client {
  explicit Client(int descriptor) : fd(descriptor) {}
  ~Client() { ::close(fd); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  const int fd;
  std::string unserved;  // the beginning of a request
  bool is_librdkafka = false;
};

// A client may leave before its answers.
void BareClients::Reply::send() const {
  try_send_all(client->fd, frames);
}

BareClients::Turn BareClients::next_turn() {
  std::vector<pollfd> ready;
  for (const auto& client : clients_) ready.push_back({client->fd, POLLIN, 0});
  ready.push_back({listener_, POLLIN, 0});
  if (::poll(ready.data(), ready.size(), -1) < 0) fail_socket("poll");
  Turn turn;
  for (std::size_t i = 0; i < clients_.size(); ++i)
    if (ready[i].revents != 0 && !receive(clients_[i], turn)) clients_[i] = nullptr;
  std::erase(clients_, nullptr);
  if (ready.back().revents != 0) clients_.push_back(std::make_shared<Client>(accept_from(listener_)));
  return turn;
}

// Takes all requests that are there. Returns false at the end of the connection.
bool BareClients::receive(const std::shared_ptr<Client>& client, Turn& turn) {
  const std::size_t had = client->unserved.size();
  if (had == input_.size()) fail(fmt::format("the bare program takes requests of at most {} bytes", had));
  std::memcpy(input_.data(), client->unserved.data(), had);
  const ssize_t count = ::recv(client->fd, input_.data() + had, input_.size() - had, 0);
  if (count <= 0) return false;
  // librdkafka holds its next small request back until this one is acknowledged.
  if (client->is_librdkafka) switch_on(client->fd, TCP_QUICKACK);

  Slice rest = Slice(input_).sub(0, had + static_cast<std::size_t>(count));
  std::string frames;
  while (rest.size() >= kafka::kFrameSizeBytes) {
    const std::size_t bytes = BareAnswers::frame_bytes(rest.text());
    if (bytes > rest.size()) break;
    const BareAnswers::Answer answer = answers_.to(rest.sub(0, bytes));
    if (answer.waits()) turn.produced += rest.text().substr(0, bytes);
    client->is_librdkafka |= answer.api_key == kafka::ApiKey::kApiVersions;  // the light client does not ask
    frames += answer.frame;
    rest = rest.sub(bytes);
  }
  client->unserved = rest.text();
  if (!frames.empty()) turn.replies.push_back({client, std::move(frames)});
  return true;
}

}  // namespace kontiki::bench
