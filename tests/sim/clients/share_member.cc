#include "sim/clients/share_member.h"

#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/share_group_heartbeat.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::sim {
namespace {

using kafka::ErrorCode;

constexpr std::int16_t kShareFetchVersion = 2;
constexpr std::int64_t kBeatUs = 1'000'000;
constexpr std::int64_t kFinishingPauseUs = 10'000;
constexpr std::int8_t kAccept = 1, kRelease = 2, kReject = 3;

}  // namespace

ShareMember::ShareMember(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
                         Options options)
    : client_(node, bootstrap, seed, [this](const std::string& what) { watch_.garbled(who(), what); }),
      watch_(watch),
      options_(std::move(options)) {
  for (const std::string& topic : options_.topics) client_.follow(topic);
  start_over();
  JobTaker::Options taker{options_.number, options_.group, options_.topics, 2 * options_.pause_us};
  std::erase(taker.topics, options_.read_last);
  if (options_.has_taker && !taker.topics.empty())
    taker_.emplace(node, std::move(bootstrap), ~seed, watch, taker);
}

void ShareMember::begin() {
  next();
  if (taker_) taker_->begin();
}

void ShareMember::finish() {
  finishing_ = true;
  if (taker_) taker_->finish();
}

std::string ShareMember::state() const {
  return fmt::format("{} of {}: epoch {}, {} partitions", who(), options_.group, epoch_, assigned_.size());
}

// Its records stay locked.
void ShareMember::start_over() {
  id_ = fmt::format("s{}-{}", options_.number, ++lives_);
  epoch_ = 0;
  beat_us_ = 0;
  assigned_.clear();
  sessions_.clear();
}

void ShareMember::next() {
  const auto pause = static_cast<std::uint64_t>(finishing_ ? kFinishingPauseUs : options_.pause_us);
  client_.executor().schedule(static_cast<std::int64_t>(pause / 2 + client_.prng().below(pause)),
                              [this] { act(); });
}

void ShareMember::act() {
  const bool knows_all = std::ranges::all_of(
      options_.topics, [&](const std::string& name) { return client_.topic(name) != nullptr; });
  if (!knows_all) return client_.refreshing() ? next() : client_.refresh([this] { next(); });
  if (!finishing_ && client_.prng().chance(1, 200)) start_over();
  if (client_.now_us() >= beat_us_) {
    if (!client_.refreshing()) client_.refresh([] {});  // a partition may have had no leader
    return beat();
  }
  std::set<std::int32_t> leaders;
  for (const PartitionKey& key : assigned_)
    for (const std::string& name : options_.topics)
      if (client_.topic(name)->id == key.topic)
        if (const auto leader = client_.place(name, key.partition).leader; leader >= 0)
          leaders.insert(leader);
  if (leaders.empty()) return client_.refreshing() ? next() : client_.refresh([this] { next(); });
  // A cold disk gives a few records with each answer. Waits at idle brokers in between would make a backlog look stuck.
  if (const auto last = std::exchange(served_by_, std::nullopt);
      finishing_ && last && leaders.contains(*last))
    return fetch(*last);
  auto leader = leaders.begin();
  std::advance(leader, client_.prng().below(leaders.size()));
  fetch(*leader);
}

void ShareMember::beat() {
  Wire* wire = coordinator_ ? client_.wire_to(*coordinator_) : nullptr;
  if (wire == nullptr) {
    kafka::FindCoordinatorRequest find;
    find.coordinator_keys = {options_.group};
    return client_.any_wire().call<kafka::FindCoordinatorRequest>(
        find, 4, kAnswerTimeoutUs, [this](auto response) {
          if (response && response->coordinators.size() == 1 &&
              response->coordinators[0].error_code == ErrorCode::kNone)
            coordinator_ = client_.found(response->coordinators[0]);
          if (coordinator_ && client_.wire_to(*coordinator_) == nullptr && !client_.refreshing())
            return client_.refresh([this] { next(); });
          next();
        });
  }
  kafka::ShareGroupHeartbeatRequest request;
  request.group_id = options_.group;
  request.member_id = id_;
  request.member_epoch = epoch_;
  if (epoch_ == 0) request.subscribed_topic_names = options_.topics;
  wire->call<kafka::ShareGroupHeartbeatRequest>(request, 1, kAnswerTimeoutUs, [this](auto response) {
    const ErrorCode error = response ? response->error_code : ErrorCode::kNetworkException;
    if (error == ErrorCode::kNone) {
      epoch_ = response->member_epoch;
      beat_us_ = client_.now_us() + kBeatUs;
      if (response->assignment) {
        assigned_.clear();
        for (const auto& topic : response->assignment->topic_partitions)
          for (const std::int32_t partition : topic.partitions)
            assigned_.push_back({topic.topic_id, partition});
      }
    } else if (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedMemberEpoch) {
      epoch_ = 0;
    } else if (error == ErrorCode::kGroupIdNotFound || error == ErrorCode::kInvalidRequest) {
      // Which ends a real client.
      watch_.judge("share groups", fmt::format("{}: told {}", state(), kafka::to_string(error)));
    } else {
      coordinator_.reset();
    }
    next();
  });
}

bool ShareMember::puts_off(const PartitionKey& key) const {
  const KafkaClient::TopicView* topic = client_.topic(options_.read_last);
  return !finishing_ && topic != nullptr && topic->id == key.topic && key.partition > 0;
}

template <class Partition>
void ShareMember::say(const PartitionKey& key, const std::vector<Word>& words, Partition& partition) {
  for (const Word& word : words) {
    partition.acknowledgement_batches.push_back({word.offset, word.offset, {word.type}});
    watch_.lock_ends.acknowledging(id_, key, word.offset);
    if (word.type == kAccept) watch_.shares.accepting(options_.group, key, word.offset);
    if (word.type != kRelease) watch_.shares.ending(options_.group, key, word.offset);
  }
}

void ShareMember::hear(Words& said, const PartitionKey& key, ErrorCode error,
                       const std::optional<std::string>& message) {
  if (error == ErrorCode::kNone)
    for (const Word& word : said[key])
      if (word.type != kRelease) watch_.shares.ended(options_.group, key, word.offset);
  said.erase(key);
  if (error == ErrorCode::kInvalidRequest)
    watch_.judge("share groups", fmt::format("{}: told {}", state(), message.value_or("")));
}

void ShareMember::expect_all_heard(const Words& said) {
  for (const auto& [key, words] : said)
    if (!words.empty())
      watch_.judge("share groups", fmt::format("{}: acknowledgements got no answer", key.text()));
}

void ShareMember::acknowledge(std::int32_t broker, Session& session) {
  using Acknowledge = kafka::ShareAcknowledgeRequest;
  Acknowledge request;
  request.group_id = options_.group;
  request.member_id = id_;
  request.share_session_epoch = session.epoch++;
  for (const auto& [key, words] : session.words)
    if (!words.empty())
      say(key, words,
          request.topics.emplace_back(Acknowledge::Topic{key.topic, {{key.partition, {}}}}).partitions[0]);
  client_.wire_to(broker, 1)->call<Acknowledge>(
      request, kShareFetchVersion, kAnswerTimeoutUs,
      [this, broker](const auto& response) { acknowledged(broker, response); });
}

void ShareMember::acknowledged(std::int32_t broker,
                               const std::optional<kafka::ShareAcknowledgeResponse>& response) {
  if (!response || response->error_code != ErrorCode::kNone) {
    sessions_.erase(broker);
    return next();
  }
  Words said = std::exchange(sessions_[broker].words, {});
  for (const auto& topic : response->responses)
    for (const auto& got : topic.partitions)
      hear(said, {topic.topic_id, got.partition_index}, got.error_code, got.error_message);
  expect_all_heard(said);
  fetch(broker);
}

void ShareMember::fetch(std::int32_t broker) {
  Wire* wire = client_.wire_to(broker);
  if (wire == nullptr) return client_.refreshing() ? next() : client_.refresh([this] { next(); });
  Session& session = sessions_[broker];
  const bool has_words =
      std::ranges::any_of(session.words, [](const auto& one) { return !one.second.empty(); });
  if (options_.has_second_connection && has_words) return acknowledge(broker, session);
  Request request;
  request.group_id = options_.group;
  request.member_id = id_;
  request.share_session_epoch = session.epoch;
  if (!finishing_ && session.epoch > 0 && client_.prng().chance(1, 30)) {
    request.share_session_epoch = -1;  // the session ends, and its records are given up
    sessions_.erase(broker);
    return wire->call<Request>(request, kShareFetchVersion, kAnswerTimeoutUs,
                               [this](const auto&) { next(); });
  }
  request.max_wait_ms = finishing_ ? 50 : 200;
  request.max_bytes = 1 << 20;
  request.max_records = finishing_ ? 500 : static_cast<std::int32_t>(1 + client_.prng().below(20));
  std::set<PartitionKey> wanted;
  for (const std::string& name : options_.topics)
    for (const PartitionKey& key : assigned_)
      if (client_.topic(name)->id == key.topic && client_.place(name, key.partition).leader == broker &&
          !puts_off(key))
        wanted.insert(key);
  // A partition that the member gives up gets its last acknowledgements in the request that forgets it.
  session.partitions.insert(wanted.begin(), wanted.end());
  for (const PartitionKey& key : std::exchange(session.partitions, wanted)) {
    if (!wanted.contains(key)) request.forgotten_topics_data.push_back({key.topic, {key.partition}});
    auto& partition =
        request.topics.emplace_back(Request::Topic{key.topic, {{key.partition, {}}}}).partitions[0];
    say(key, session.words[key], partition);
  }
  const auto asked = watch_.shares.now();
  wire->call<Request>(request, kShareFetchVersion, kAnswerTimeoutUs,
                      [this, broker, request, asked](std::optional<Response> response) {
                        answered(broker, request, asked, std::move(response));
                      });
}

void ShareMember::answered(std::int32_t broker, const Request& request, ShareHistory::Moment asked,
                           std::optional<Response> response) {
  // What was said in a request without an answer is not known: its records come again, or not.
  if (!response || response->error_code != ErrorCode::kNone) {
    sessions_.erase(broker);
    return client_.refreshing() ? next() : client_.refresh([this] { next(); });
  }
  Session& session = sessions_[broker];
  session.epoch = request.share_session_epoch + 1;
  Words said = std::exchange(session.words, {});
  bool is_elsewhere = false;
  for (const auto& topic : response->responses)
    for (const auto& got : topic.partitions) {
      const PartitionKey key{topic.topic_id, got.partition_index};
      hear(said, key, got.acknowledge_error_code, got.acknowledge_error_message);
      is_elsewhere |= got.error_code != ErrorCode::kNone;
      if (!got.acquired_records.empty()) served_by_ = broker;
      take(session, key, got, asked);
    }
  expect_all_heard(said);
  if (is_elsewhere && !client_.refreshing()) return client_.refresh([this] { next(); });
  next();
}

void ShareMember::take(Session& session, const PartitionKey& key, const Response::Partition& got,
                       ShareHistory::Moment asked) {
  const auto offsets = watch_.shared(key, got.records.value_or(kafka::Pieces()).whole().bytes(), who());
  if (!got.acquired_records.empty()) watch_.whole_logs.reads(options_.group, key.topic);
  for (const auto& acquired : got.acquired_records)
    for (std::int64_t at = acquired.first_offset; at <= acquired.last_offset; ++at) {
      watch_.judge("share groups",
                   watch_.shares.delivered(options_.group, key, at, acquired.delivery_count, asked));
      if (!offsets.contains(at))
        watch_.judge("share groups", fmt::format("{}: offset {} is acquired and not there", key.text(), at));
      if (options_.rejects_first && at == 0) {
        session.words[key].push_back({at, kReject});
        continue;
      }
      if (waits(at, options_.waits_every)) {
        session.words[key].push_back({at, kRelease});
        continue;
      }
      const std::uint64_t lot = finishing_ ? 99 : client_.prng().below(100);
      if (lot < 8) continue;  // forgotten: its lock will end
      session.words[key].push_back({at, lot < 20 ? kRelease : lot < 25 ? kReject : kAccept});
    }
}

}  // namespace kontiki::sim
