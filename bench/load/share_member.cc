#include "share_member.h"

#include "base/prng.h"
#include "base/uuid.h"
#include "clock.h"
#include "kafka/messages/share_fetch.h"
#include "kafka/messages/share_group_heartbeat.h"
#include "records/fetched_records.h"
#include "toolkit/session.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::bench {
namespace {

class ShareMember : public Consumer {
 public:
  ShareMember(const std::string& servers, const std::string& topic, std::int32_t records_max,
              bool releases_odd, OnMessage on_message)
      : from_{topic, 0}, releases_odd_(releases_odd), on_message_(std::move(on_message)) {
    Prng random(static_cast<std::uint64_t>(now_ns()));
    // The group of a queue has the name of its topic.
    heartbeat_ = {topic, Uuid::random(random).text(), 0, {}, std::vector{topic}};
    auto session = toolkit::Session::connect(servers);
    if (!session) fail(session.error().message);
    session_ = std::move(*session);
    const auto info = session_->topic(topic);
    if (!info) fail(info.error().message);
    if (info->partitions.size() != 1 || info->partitions.front().leader < 0)
      fail(fmt::format("--take: topic {} must have one partition, with a leader", topic));
    leader_ = info->partitions.front().leader;
    send_heartbeat();
    fetch_.group_id = heartbeat_.group_id;
    fetch_.member_id = heartbeat_.member_id;
    fetch_.min_bytes = 1;
    fetch_.max_bytes = kAnswerBytes;
    fetch_.max_records = fetch_.batch_size = records_max;
    fetch_.topics = {{topic_id_, {{from_.partition, {}}}}};
    fetch();  // does not wait, and sets the start of a new group
    fetch_.max_wait_ms = kWaitMs;
  }

  void poll(std::chrono::microseconds) override {
    if (now_ns() >= heartbeat_due_ns_) send_heartbeat();
    fetch();
  }

 private:
  static constexpr std::int32_t kWaitMs = 500;
  static constexpr std::int32_t kAnswerBytes = 50 << 20;
  static constexpr std::int8_t kAccept = 1, kRelease = 2;

  static void require(kafka::ErrorCode error, std::string_view what) {
    if (error == kafka::ErrorCode::kNone) return;
    fail(fmt::format("{} of a share group's member failed: {}", what, kafka::to_string(error)));
  }

  // A new member may get its partition only with a later answer.
  void send_heartbeat() {
    constexpr const char* kWhat = "stay in the share group";
    const std::int64_t deadline_ns = now_ns() + to_ns(15.0);
    do {
      if (now_ns() > deadline_ns) fail("a share group's member got no partition");
      const auto answer =
          session_->run(session_->client().ask_coordinator(heartbeat_.group_id, heartbeat_, kWhat), kWhat);
      if (!answer) fail(answer.error().message);
      heartbeat_.member_epoch = answer->member_epoch;
      heartbeat_due_ns_ = now_ns() + to_ns(answer->heartbeat_interval_ms / 1000.0);
      if (answer->assignment && !answer->assignment->topic_partitions.empty())
        topic_id_ = answer->assignment->topic_partitions.front().topic_id;
    } while (topic_id_ == Uuid() && session_->wait(session_->loop().pause(100 * coro::kMillisecondUs)));
  }

  void fetch() {
    const auto answer = session_->run(session_->client().call(leader_, fetch_, kafka_client::Wait(kWaitMs)));
    if (!answer) fail(answer.error().message);
    require(answer->error_code, "a fetch");
    ++fetch_.share_session_epoch;
    fetch_.topics.clear();
    for (const auto& topic : answer->responses)
      for (const auto& partition : topic.partitions) take(partition);
  }

  void take(const kafka::ShareFetchResponse::Partition& partition) {
    require(partition.error_code, "a fetch");
    require(partition.acknowledge_error_code, "an acknowledgement");
    if (partition.acquired_records.empty() || !partition.records) return;
    const auto is_acquired = [&](std::int64_t offset) {
      return std::ranges::any_of(partition.acquired_records, [&](const auto& range) {
        return range.first_offset <= offset && offset <= range.last_offset;
      });
    };
    const auto fetched = records::unpack(from_.topic, from_.partition, partition.records->whole(),
                                         {is_acquired, static_cast<std::size_t>(fetch_.max_records)});
    if (!fetched) fail("a share group's member got a batch that cannot be decoded");
    for (const auto& record : fetched->records) on_message_(record.value.value_or(""), from_.partition);
    kafka::ShareFetchRequest::Partition accepted{from_.partition, {}};
    for (const auto& range : partition.acquired_records) {
      std::vector<std::int8_t> types;
      for (std::int64_t offset = range.first_offset; releases_odd_ && offset <= range.last_offset; ++offset)
        types.push_back(offset % 2 == 1 ? kRelease : kAccept);
      if (types.empty()) types = {kAccept};
      accepted.acknowledgement_batches.push_back({range.first_offset, range.last_offset, std::move(types)});
    }
    fetch_.topics.push_back({topic_id_, {std::move(accepted)}});
  }

  std::unique_ptr<toolkit::Session> session_;
  const toolkit::TopicPartition from_;
  const bool releases_odd_;
  const OnMessage on_message_;

  std::int32_t leader_ = -1;
  Uuid topic_id_;
  std::int64_t heartbeat_due_ns_ = 0;
  // The next request of each kind.
  kafka::ShareGroupHeartbeatRequest heartbeat_;
  kafka::ShareFetchRequest fetch_;
};

}  // namespace

std::unique_ptr<Consumer> make_share_member(const std::string& servers, const std::string& topic,
                                            std::int32_t records_max, bool releases_odd,
                                            OnMessage on_message) {
  return std::make_unique<ShareMember>(servers, topic, records_max, releases_odd, std::move(on_message));
}

}  // namespace kontiki::bench
