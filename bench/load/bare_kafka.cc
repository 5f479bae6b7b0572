#include "bare_kafka.h"

#include "bare_replicas.h"
#include "kafka/codec.h"
#include "kafka/frame.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/produce.h"

#include <fmt/format.h>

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
constexpr int kBacklog = 1024;
constexpr std::int32_t kPartitions = 12;

using Frame = std::vector<Slice>;

class BareKafka {
 public:
  BareKafka(const std::string& folder, std::uint16_t port)
      : port_(port),
        log_(folder, Placement::kOverwrite),
        followers_(folder, Placement::kOverwrite, kBlockBytes, kBlocksAtOnce),
        listener_(listen()) {}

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
      if (ready.front().revents != 0) accept();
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

  int listen() const {
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port_);
    if (::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 || ::listen(fd, kBacklog) != 0)
      fail_socket("listen");
    return fd;
  }

  void accept() {
    const int fd = ::accept(listener_, nullptr, nullptr);
    if (fd < 0) fail_socket("accept");
    set(fd, TCP_NODELAY);
    clients_.emplace_back(fd);
  }

  static void set(int fd, int option) {
    const int on = 1;
    ::setsockopt(fd, IPPROTO_TCP, option, &on, sizeof on);
  }

  // Takes all requests that are there. Returns false at the end of the connection.
  bool receive(Client& client, std::string& produced) {
    const ssize_t count = ::recv(client.fd, input_.data(), input_.size(), 0);
    if (count <= 0) return false;
    client.received.append(input_.data(), static_cast<std::size_t>(count));
    if (client.is_librdkafka)
      set(client.fd, TCP_QUICKACK);  // it holds its next small request back until then

    while (const std::size_t bytes = frame_bytes(client.received)) {
      const std::string_view frame = std::string_view(client.received).substr(0, bytes);
      for (const Slice& piece : answer(frame, client, produced)) client.answers += piece.text();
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
    const auto size = kafka::frame_size(std::as_bytes(std::span(received)).first(kafka::kFrameSizeBytes));
    if (!size) fail(kafka::to_string(size.error()));
    const std::size_t all = kafka::kFrameSizeBytes + *size;
    return all <= received.size() ? all : 0;
  }

  Frame answer(std::string_view frame, Client& client, std::string& produced) const {
    const Slice request = Slice::copy_of(std::as_bytes(std::span(frame)).subspan(kafka::kFrameSizeBytes));
    Slice body;
    const auto header = kafka::parse_header(request, body);
    if (!header) fail(kafka::to_string(header.error()));
    switch (header->api_key) {
      case kafka::ApiKey::kProduce:
        produced += frame;
        return encoded(*header, answer_to(decoded<kafka::ProduceRequest>(*header, body)));
      case kafka::ApiKey::kEndTxn:
        produced += frame;
        return encoded(*header, kafka::EndTxnResponse());
      case kafka::ApiKey::kAddPartitionsToTxn:
        return encoded(*header, answer_to(decoded<kafka::AddPartitionsToTxnRequest>(*header, body)));
      case kafka::ApiKey::kInitProducerId:
        return encoded(*header, kafka::InitProducerIdResponse{.producer_id = 1});
      case kafka::ApiKey::kFindCoordinator:
        return encoded(*header, coordinator());
      case kafka::ApiKey::kMetadata:
        return encoded(*header, answer_to(decoded<kafka::MetadataRequest>(*header, body)));
      case kafka::ApiKey::kListOffsets:
        return encoded(*header, empty_log());
      case kafka::ApiKey::kApiVersions:
        client.is_librdkafka = true;  // the light client does not ask
        return encoded(*header, versions());
      default:
        fail("the bare program only takes messages, not " + kafka::to_string(header->api_key));
    }
  }

  template <class Request>
  static Request decoded(const kafka::RequestHeader& header, const Slice& body) {
    auto request = kafka::decode<Request>(body, header.api_version);
    if (!request) fail(kafka::to_string(request.error()));
    return std::move(*request);
  }

  template <class Response>
  static Frame encoded(const kafka::RequestHeader& header, const Response& response) {
    return kafka::encode_response(header.correlation_id, response, header.api_version);
  }

  static kafka::ApiVersionsResponse versions() {
    kafka::ApiVersionsResponse response;
    // Fetch must be there for librdkafka to send batches of today's format.
    for (const auto key :
         {kafka::ApiKey::kProduce, kafka::ApiKey::kFetch, kafka::ApiKey::kMetadata,
          kafka::ApiKey::kApiVersions, kafka::ApiKey::kFindCoordinator, kafka::ApiKey::kInitProducerId,
          kafka::ApiKey::kAddPartitionsToTxn, kafka::ApiKey::kEndTxn}) {
      const auto& range = kafka::find_api(key)->advertised;
      // Its topics have no ids.
      const auto max = static_cast<std::int16_t>(key == kafka::ApiKey::kProduce ? kafka::kProduceByIdSince - 1
                                                                                : range.max);
      response.api_keys.push_back({static_cast<std::int16_t>(key), range.min, max});
    }
    return response;
  }

  kafka::MetadataResponse answer_to(const kafka::MetadataRequest& request) const {
    kafka::MetadataResponse response;
    response.brokers.push_back({.node_id = 1, .host = "127.0.0.1", .port = port_, .rack = {}});
    response.controller_id = 1;
    if (!request.topics) return response;
    for (const auto& asked : *request.topics) {
      auto& topic = response.topics.emplace_back();
      topic.name = asked.name;
      for (std::int32_t index = 0; index < kPartitions; ++index) {
        auto& partition = topic.partitions.emplace_back();
        partition.partition_index = index;
        partition.leader_id = 1;
        partition.replica_nodes = partition.isr_nodes = {1};
      }
    }
    return response;
  }

  static kafka::ListOffsetsResponse empty_log() {
    kafka::ListOffsetsResponse response;
    response.topics.emplace_back().partitions.emplace_back().offset = 0;
    return response;
  }

  // Each version has one of the two forms.
  kafka::FindCoordinatorResponse coordinator() const {
    kafka::FindCoordinatorResponse response;
    auto& listed = response.coordinators.emplace_back();
    response.node_id = listed.node_id = 1;
    response.host = listed.host = "127.0.0.1";
    response.port = listed.port = port_;
    return response;
  }

  static kafka::AddPartitionsToTxnResponse answer_to(const kafka::AddPartitionsToTxnRequest& request) {
    kafka::AddPartitionsToTxnResponse response;
    for (const auto& topic : request.topics) {
      auto& answered = response.results.emplace_back();
      answered.name = topic.name;
      for (const std::int32_t partition : topic.partitions)
        answered.results_by_partition.push_back({partition});
    }
    return response;
  }

  static kafka::ProduceResponse answer_to(const kafka::ProduceRequest& request) {
    kafka::ProduceResponse response;
    for (const auto& topic : request.topic_data) {
      auto& answered = response.responses.emplace_back();
      answered.name = topic.name;
      for (const auto& partition : topic.partition_data)
        answered.partition_responses.emplace_back().index = partition.index;
    }
    return response;
  }

  const std::uint16_t port_;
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
