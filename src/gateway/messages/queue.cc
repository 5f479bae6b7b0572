// Work queues under /queues/{topic}/{group}, on top of share groups.
//
// The gateway keeps nothing about a message that is taken. Each take acquires records under a member id of its own, and
// ends its share session without releasing them. The receipt names member, partition and offset. So any broker takes the
// acknowledgement, the lock survives this broker, and a late worker cannot acknowledge another worker's delivery.
#include "base/log.h"
#include "base/printable.h"
#include "cli/units.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/taken.h"
#include "gateway/messages/topic_mark.h"
#include "kafka/messages/share_fetch.h"
#include "remote/offsets.h"
#include "remote/settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <set>

namespace kontiki::gateway {
namespace {

constexpr std::int16_t kShareVersion = 2;
constexpr std::int32_t kFirstEpoch = 0;
constexpr std::int32_t kFinalEpoch = -1;
constexpr std::int64_t kTakeWaitMsMax = 30'000;
constexpr std::int64_t kLeaderTurnMs =
    50;  // a take waits at one leader at a time, so that it never gets too much
constexpr std::int64_t kOnlyLeaderTurnMs = 2000;
constexpr std::int64_t kGapsUs = 10 * kSecondUs;  // for which a take passes over compacted offsets
constexpr std::size_t kTakeBytes = 4u << 20;      // as they are stored
constexpr std::size_t kTakesInMemory = 32;        // in a smaller budget, a take gets less
constexpr std::size_t kTakePieceBytes = 128u << 10;
constexpr std::size_t kReceiptsMax = 1000;
constexpr std::size_t kPreparedMax = 10'000;

enum class Verdict : std::int8_t {
  kGap = 0,
  kAccept = 1,
  kRelease = 2,
  kReject = 3,
  kExtend = 4
};  // acknowledge types

// A member id has 36 characters at most. It ends with the mark of the topic, except in receipts of older brokers.
std::string new_member(const Uuid& topic_id) {
  return fmt::format("{}{}-{:012x}", Receipt::kMemberPrefix, random_token().substr(0, 18), mark_of(topic_id));
}
std::optional<std::int64_t> mark_in(std::string_view member) {
  const std::size_t dash = member.find('-', Receipt::kMemberPrefix.size());
  if (dash == member.npos) return std::nullopt;
  std::int64_t mark = -1;
  std::from_chars(member.data() + dash + 1, member.data() + member.size(), mark, 16);
  return mark;
}

kafka::ShareFetchRequest share_fetch(const std::string& group, const std::string& member,
                                     std::int32_t epoch) {
  kafka::ShareFetchRequest request;
  request.group_id = group;
  request.member_id = member;
  request.share_session_epoch = epoch;
  request.max_bytes = 0;
  return request;
}

// The receipts are of one member and partition, in the order of their offsets.
Task<> acknowledge_at_leader(Call& call, const std::vector<Receipt>& receipts, Verdict verdict) {
  const Receipt& first = receipts.front();
  const TopicPartition partition{call.arguments[0], first.partition};
  const std::string action = "acknowledge the message";
  const std::optional<std::int64_t> mark = mark_in(first.member);
  if (mark) co_await require_mark(*call.client, partition.topic, *mark, "The receipt");
  const TopicRef topic = co_await call.client->topic(partition.topic);
  const std::int32_t leader = co_await call.client->leader_of(partition);
  auto link = co_await call.client->take_link(leader);
  // A session without partitions releases nothing when it ends.
  const kafka::ShareFetchRequest opening = share_fetch(call.arguments[1], first.member, kFirstEpoch);
  const auto opened = co_await link->call(opening, kShareVersion);
  co_await check(opened.error_code, action, opened.error_message);

  kafka::ShareAcknowledgeRequest request;
  request.group_id = call.arguments[1];
  request.member_id = first.member;
  request.share_session_epoch = kFinalEpoch;
  request.is_renew_ack = verdict == Verdict::kExtend;
  request.topics.push_back({topic->topic_id, {{first.partition, {}}}});
  for (const Receipt& receipt : receipts)
    request.topics[0].partitions[0].acknowledgement_batches.push_back(
        {receipt.offset, receipt.offset, {static_cast<std::int8_t>(verdict)}});
  const auto response = co_await link->call(request, kShareVersion);
  co_await check(response.error_code, action, response.error_message);
  call.client->give_back(std::move(link));
  const auto* of_topic = co_await only_entry(response.responses);
  const auto& answer = *co_await only_entry(of_topic->partitions);
  co_await check(answer.error_code, action, answer.error_message);
}

// ---- taking ---------------------------------------------------------------------------------------------

// A new group starts at the beginning of its topics, if the user may say so.
Task<> start_at_beginning(Client& client, const std::string& group) {
  const std::string name = "share.auto.offset.reset";
  const auto read = [&](std::int32_t node) -> Task<Setting> {
    const auto all = co_await read_settings(client, node, SettingsOf::kGroup, group);
    const auto found = std::ranges::find(all, name, &Setting::name);
    if (found == all.end()) co_await check(kafka::ErrorCode::kUnsupportedVersion, "use a share group");
    co_return *found;
  };
  const Setting current = co_await read(client.home());
  const SettingChanges changes{{name, "earliest"}};
  if (!is_own(current)) co_await change_settings(client, SettingsOf::kGroup, group, changes);
  // Each leader goes by its own copy of the setting.
  auto step = [&]() -> Task<> {
    const auto brokers = co_await client.running_brokers();
    for (const std::int32_t node : brokers) {
      const Setting known = co_await read(node);
      if (!is_own(known))
        co_await check(kafka::ErrorCode::kRequestTimedOut, "tell all brokers where the group begins");
    }
  };
  co_await client.insist(step);
}

Task<> prepare_group(Client& client, const std::string& group) {
  const Task<GroupOffsets> asking = offsets_of_group(client, group, true);
  const auto begun = co_await attempt(asking);
  if (!begun && begun.error().code != Code::kNoGroup) co_await unexpected(begun.error());
  // The coordinator then lists the group, and refuses a name that another kind of group has.
  const GroupOffsets none;
  const Task<> making = set_share_offsets(client, group, none);
  const auto made = co_await attempt(making);
  if (!made && made.error().error != kafka::ErrorCode::kNonEmptyGroup) co_await unexpected(made.error());
  if (!made || (begun && !begun->empty())) co_return;
  const Task<> starting = start_at_beginning(client, group);
  const auto started = co_await attempt(starting);
  if (!started && started.error().code != Code::kForbidden) co_await unexpected(started.error());
}

// A failure or a cancellation closes the connection, and that releases the records.
Task<Taken> take_at(Call& call, std::int32_t leader, const Uuid& topic_id,
                    const std::vector<TopicPartition>& partitions, std::int32_t count_max,
                    std::int32_t wait_ms) {
  const std::string& topic = call.arguments[0];
  const std::string member = new_member(topic_id);
  const std::string action = fmt::format("take messages of the topic '{}'", topic);
  kafka::ShareFetchRequest request = share_fetch(call.arguments[1], member, kFirstEpoch);
  request.max_wait_ms = wait_ms;
  request.min_bytes = 1;
  request.max_bytes =
      static_cast<std::int32_t>(std::min(kTakeBytes, call.services.answers.bytes_max() / kTakesInMemory));
  request.max_records = request.batch_size = count_max;
  request.topics.push_back({topic_id, {}});
  for (const TopicPartition& one : partitions) request.topics[0].partitions.push_back({one.partition, {}});
  auto link = co_await call.client->take_link(leader);
  const auto response = co_await link->call(request, kShareVersion, wait_ms);
  co_await check(response.error_code, action, response.error_message);

  Outcome<> refusal;
  kafka::ShareFetchRequest last = share_fetch(call.arguments[1], member, kFinalEpoch);
  last.forgotten_topics_data.push_back({topic_id, {}});
  for (const auto& answered : response.responses)
    for (const auto& one : answered.partitions) {
      if (refusal) refusal = check(one.error_code, action, one.error_message);
      if (one.acquired_records.empty()) continue;
      last.forgotten_topics_data[0].partitions.push_back(one.partition_index);
    }
  const auto ended = co_await link->call(last, kShareVersion);
  co_await check(ended.error_code, action, ended.error_message);
  call.client->give_back(std::move(link));
  Taken taken(topic, member, response);
  if (!taken.has_more()) co_await std::move(refusal);
  co_return taken;
}

// A failure costs the worker none of its messages: the locks of these offsets end by themselves.
Task<> settle(Call& call, const Taken::Receipts& all, Verdict verdict) {
  for (const auto& part : all) {
    const Task<> telling = acknowledge_at_leader(call, part.second, verdict);
    const Outcome<> told = co_await attempt(telling);
    if (!told)
      log(LogLevel::kWarning, "An HTTP take leaves offsets locked that it did not hand out: {}",
          printable(told.error().message));
  }
}

// Sends a long list of messages piece by piece, and returns the rest of the answer.
Task<std::string> hand_out(Call& call, Taken& taken) {
  // A take that gives up costs its messages a delivery.
  const std::int64_t patience_us = std::min<std::int64_t>(taken.lock_ms(), kTakeWaitMsMax) * kMillisecondUs;
  std::string text = R"({"messages":[)";
  while (taken.has_more()) {
    if (text.size() >= kTakePieceBytes) {
      if (!call.is_streaming()) call.begin_stream("application/json");
      const Task<> writing = call.write(Slice::copy_of(std::exchange(text, {})), 0);
      co_await writing;
      co_await call.services.loop.pause(0);  // other requests have their turn
    }
    if (taken.is_compressed()) co_await call.services.answers.wait_while_overdrawn(patience_us);
    taken.append_next(text, call.services.answers.bytes_max());
  }
  call.count_answer(text.size());
  co_await settle(call, taken.gaps(), Verdict::kGap);
  co_await settle(call, taken.unreadable(), Verdict::kRelease);
  if (taken.count() == 0 && taken.problem()) co_await unexpected(*taken.problem());
  text += fmt::format(R"(],"lock_ms":{}}})", taken.lock_ms());
  co_return text;
}

class Queues {
 public:
  explicit Queues(Services& services) : loop_(services.loop), broker_(services.broker) {}

  Task<Answer> take(Call& call) {
    const std::int64_t wanted = co_await call.number("max", 1, 1, kReceiptsMax);
    const auto count_max = static_cast<std::int32_t>(wanted);
    const auto wait_ms = cli::parse_duration_ms(call.parameter("wait").value_or("0"), 1000);
    if (!wait_ms || *wait_ms < 0 || *wait_ms > kTakeWaitMsMax)
      co_await refuse(Code::kBadRequest, "\"wait\" must be a duration of at most 30s, such as 500ms or 20s.");
    co_await call.client->topic(call.arguments[0]);
    co_await prepare(call);
    co_await call.hold_for_answer(kTakeBytes);
    call.count_answer(0);  // most of a take is waiting
    const std::int64_t deadline_us = loop_.now_us() + *wait_ms * kMillisecondUs;
    bool has_looked = false;
    auto round = [&] {
      return take_round(call, count_max, std::exchange(has_looked, true) ? deadline_us : 0);
    };
    const std::int64_t gaps_deadline_us = std::max(deadline_us, loop_.now_us() + kGapsUs);
    std::string text;
    for (bool goes_on = true; goes_on;) {
      co_await call.services.answers.wait_while_overdrawn();
      Taken taken = co_await call.client->insist(round);
      text = co_await hand_out(call, taken);
      goes_on =
          taken.count() == 0 && loop_.now_us() < (taken.gaps().empty() ? deadline_us : gaps_deadline_us);
    }
    if (!call.is_streaming()) co_return Answer::of_text(std::move(text));
    const Task<> writing = call.write(Slice::copy_of(std::exchange(text, {}) + '\n'), 0);
    co_await writing;
    co_return Answer::no_content();
  }

 private:
  Task<> prepare(Call& call) {
    const std::string key = fmt::format("{}/{}", call.arguments[0], call.arguments[1]);
    if (prepared_.size() >= kPreparedMax || loop_.now_us() - prepared_since_us_ > 10 * kSecondUs) {
      prepared_.clear();
      prepared_since_us_ = loop_.now_us();
    }
    if (prepared_.contains(key)) {
      // A deleted group no longer holds the topic, and its coordinator has to list it again.
      const bool is_released = co_await broker_.lacks_hold(call.arguments[1], call.arguments[0]);
      if (!is_released) co_return;
    }
    co_await prepare_group(*call.client, call.arguments[1]);
    prepared_.insert(key);
  }

  // Asks each leader once, until one has messages. Fails only if none answers.
  Task<Taken> take_round(Call& call, std::int32_t count_max, std::int64_t deadline_us) {
    const TopicRef topic = co_await call.client->topic(call.arguments[0]);
    std::vector<TopicPartition> partitions = partitions_of(*topic);
    const std::size_t turn = turn_++;
    const auto led = co_await call.client->by_leader(partitions);
    Outcome<Taken> best = unexpected(check(kafka::ErrorCode::kLeaderNotAvailable, "take messages").error());
    for (std::size_t i = 0; i < led.size(); ++i) {
      const auto at = std::next(led.begin(), static_cast<std::ptrdiff_t>((turn + i) % led.size()));
      partitions = at->second;
      std::ranges::rotate(partitions, partitions.begin() +
                                          static_cast<std::ptrdiff_t>(turn / led.size() % partitions.size()));
      const std::int64_t left_ms = (deadline_us - loop_.now_us() + kMillisecondUs - 1) / kMillisecondUs;
      const auto wait_ms = static_cast<std::int32_t>(
          std::clamp<std::int64_t>(left_ms, 0, led.size() > 1 ? kLeaderTurnMs : kOnlyLeaderTurnMs));
      const auto taking = take_at(call, at->first, topic->topic_id, partitions, count_max, wait_ms);
      auto taken = co_await attempt(taking);
      if (!taken) call.client->forget_topics();
      const bool is_final = taken ? taken->has_more() : !taken.error().passes();
      if (taken || is_final || !best) best = std::move(taken);
      if (is_final) break;
    }
    co_return co_await std::move(best);
  }

  const Loop& loop_;
  LocalBroker& broker_;
  std::set<std::string> prepared_;  // topics with their groups
  std::int64_t prepared_since_us_ = 0;
  std::size_t turn_ = 0;
};

// ---- acknowledging --------------------------------------------------------------------------------------

Task<std::set<Receipt>> receipts_of(Call& call) {
  const json::value body = co_await call.json_body("receipts");
  std::string error;
  const JsonFields fields(body, error);
  json::array texts = fields.has("receipts") ? fields.array("receipts") : json::array();
  if (const auto text = call.parameter("receipt")) texts.emplace_back(*text);
  co_await check_body(error);
  if (texts.empty() || texts.size() > kReceiptsMax)
    co_await refuse(Code::kBadRequest,
                    "Give ?receipt=, or a body {\"receipts\":[...]} with up to 1000 of them.");
  std::set<Receipt> receipts;
  for (const json::value& text : texts) {
    const auto receipt = text.is_string() ? Receipt::parse(text.get_string()) : std::nullopt;
    if (!receipt)
      co_await refuse(Code::kBadRequest,
                      fmt::format("{} is no receipt of a take.", json_text(text).substr(0, 100)));
    receipts.insert(*receipt);
  }
  co_return receipts;
}

Task<Answer> acknowledge(Call& call, Verdict verdict) {
  const std::set<Receipt> receipts = co_await receipts_of(call);
  std::map<std::pair<std::string, std::int32_t>, std::vector<Receipt>> together;
  for (const Receipt& receipt : receipts) together[{receipt.member, receipt.partition}].push_back(receipt);
  json::object report;
  json::array failed;
  auto status = http::Status::kOk;
  for (const auto& part : together) {
    auto step = [&] { return acknowledge_at_leader(call, part.second, verdict); };
    const Task<> telling = call.client->insist(step);
    const Outcome<> told = co_await attempt(telling);
    if (told) continue;
    if (failed.empty()) {
      report = problem_json(told.error());
      status = static_cast<http::Status>(told.error().status());
    }
    for (const Receipt& receipt : part.second) failed.emplace_back(receipt.text());
  }
  report["done"] = receipts.size() - failed.size();
  report["failed"] = std::move(failed);
  co_return Answer(report, status);
}

}  // namespace

void add_queue_routes(Routes& routes, Services& services) {
  routes.add({"POST", "/queues/{}/{}/take", Effect::kMessages, "max wait",
              [queues = std::make_shared<Queues>(services)](Call& call) { return queues->take(call); },
              true});
  for (const auto& [path, verdict] : {std::pair("/queues/{}/{}/accept", Verdict::kAccept),
                                      std::pair("/queues/{}/{}/release", Verdict::kRelease),
                                      std::pair("/queues/{}/{}/reject", Verdict::kReject),
                                      std::pair("/queues/{}/{}/extend", Verdict::kExtend)})
    routes.add({"POST", path, Effect::kMessages, "receipt",
                [kind = verdict](Call& call) { return acknowledge(call, kind); }});
}

}  // namespace kontiki::gateway
