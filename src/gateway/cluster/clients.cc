#include "gateway/cluster/clients.h"

#include "kafka_client/jobs/misspelled_queue.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kSweepUs = 30 * kSecondUs;

}  // namespace

class Clients::LocalDialer : public Dialer {
 public:
  LocalDialer(Clients& clients, Identity identity) : clients_(clients), identity_(std::move(identity)) {}

  std::int32_t home() const override { return clients_.broker_.id(); }
  std::string_view user() const override { return identity_.user; }

  Task<std::unique_ptr<Link>> dial(std::int32_t node) override {
    if (clients_.links_ >= clients_.links_max_)
      for (const auto& [identity, client] : clients_.all_) client->close_idle_links();
    if (clients_.links_ >= clients_.links_max_)
      co_await refuse(Code::kUnavailable,
                      "HTTP requests use all their connections to the brokers. Try again.");
    co_return co_await clients_.broker_.link_to(node, identity_, "kontiki-http", clients_.links_);
  }

  Task<Problem> explain(Problem problem) override {
    const bool is_cut_off = co_await clients_.broker_.is_cut_off();
    if (is_cut_off)
      problem.message = fmt::format(
          "Broker {} reaches no majority of the brokers. Start the stopped brokers, or repair the network.",
          home());
    co_return problem;
  }

 private:
  Clients& clients_;
  const Identity identity_;
};

Client::Client(Clients& clients, const Identity& identity)
    : kafka_client::Client(clients.loop_, std::make_unique<Clients::LocalDialer>(clients, identity),
                           clients.answers_),
      broker_(clients.broker_),
      applied_topics_(clients.applied_topics_),
      identity_(identity) {}

Task<bool> Client::is_user_deleted() {
  if (identity_.user.empty() || identity_.has_token) co_return false;
  const ScramCredentials credentials = co_await broker_.credentials_of(identity_.user);
  co_return credentials.empty();
}

void Client::forget_topics_after_change() {
  const std::uint64_t changes = broker_.metadata_changes();
  if (std::exchange(metadata_changes_, changes) != changes) forget_topics();
}

Task<AppliedTopic> applied_topic(Client& client, const std::string& name) {
  return client.applied_topics().find(name);
}

Task<TopicRef> found_or_created_topic(Client& client, const std::string& name) {
  const Task<TopicRef> finding = client.topic(name);
  const Outcome<TopicRef> found = co_await attempt(finding);
  if (found) co_return *found;
  if (found.error().code == Code::kNoTopic) co_await kafka_client::refuse_misspelled_queue(client, name);
  co_return co_await client.topic_or_new(name);
}

Task<TopicToWrite> topic_to_write(Client& client, const std::string& name) {
  TopicRef topic = co_await found_or_created_topic(client, name);
  AppliedTopic applied = co_await applied_topic(client, name);
  if (!applied.is_described_by(topic)) {
    client.forget_topics();
    topic = co_await found_or_created_topic(client, name);
    applied = co_await applied_topic(client, name);
  }
  TopicToWrite found{std::move(topic), std::move(applied.settings), applied.level};
  co_return found;
}

ClientRef Clients::of(const Identity& identity) {
  if (timer_ == env::TimerId::kNone) timer_ = loop_.executor.schedule(kSweepUs, [this] { sweep(); });
  ClientRef& client = all_[identity];
  if (client == nullptr) client = std::make_shared<Client>(*this, identity);
  client->forget_topics_after_change();
  return client;
}

void Clients::sweep() {
  std::erase_if(all_, [](const auto& one) { return !one.second->sweep() && one.second.use_count() == 1; });
  timer_ = all_.empty() ? env::TimerId::kNone : loop_.executor.schedule(kSweepUs, [this] { sweep(); });
}

}  // namespace kontiki::gateway
