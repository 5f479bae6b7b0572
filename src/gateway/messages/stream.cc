// GET /topics/{topic}/messages: the messages of a topic as JSON lines or as server-sent events, to its end or for ever.
//
// A stream goes in steps. Streams that stand at the same offsets share a step, so a thousand listeners that have caught
// up cost one fetch and one text. A slow one falls out of step, reads by itself, and joins again at the end.
#include "gateway/messages/handlers.h"
#include "gateway/messages/span.h"
#include "kafka_client/reader.h"
#include "kafka_client/schemas/record_decoder.h"
#include "kafka_client/topic_mark.h"
#include "records/json_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <memory>
#include <unordered_map>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kStepUs = 5 * kSecondUs;  // then a silent stream gets an empty line
// Streams of one step are served a few at a time. A thousand writes in a row would hold a core for ten milliseconds,
// and producers would wait for it.
constexpr std::size_t kStreamsAtOnce = 8;
constexpr std::int64_t kBetweenStreamsUs = 2 * kMillisecondUs;
constexpr std::size_t kStreamUnsentBytes = 16u << 10;
constexpr std::size_t kStepDecodedBytesMax = 16u << 20;
constexpr std::size_t kIdPartitionsMax = 500;  // the id comes back in a header

// All that decides the next text of a stream.
struct Place {
  ClientRef client;
  std::string topic;
  bool is_events = false;
  bool takes_new_partitions = false;
  Offsets positions;
  std::optional<Offsets> ends;  // none: it follows
  Times times;
  std::int64_t mark = 0;  // of the topic
  std::string key = {};
  std::shared_ptr<kafka_client::RecordDecoder> decoder = {};  // null: the stream does not decode

  bool is_finished() const { return ends && positions.empty(); }
  void settle() {
    if (ends) std::erase_if(positions, [this](const auto& one) { return one.second >= ends->at(one.first); });
    key = fmt::format("{} {} {} {} {} {} {} {} {} {}", fmt::ptr(client.get()), decoder != nullptr, topic,
                      mark, is_events, takes_new_partitions, id_of(positions), ends ? id_of(*ends) : "follow",
                      times.from_ms, times.until_ms.value_or(-1));
  }
  // The line of an event that says where the stream goes on. The id names its first partition twice, at first with the mark of the
  // topic in place of an offset.
  std::string id_line() const {
    Offsets all = positions;
    if (ends)
      for (const auto& [one, end] : *ends) all[one] = std::min(end, all.contains(one) ? all[one] : end);
    if (!is_events || all.empty() || all.size() > kIdPartitionsMax) return "";
    return fmt::format("id: {}:{},{}\n", all.begin()->first.partition, mark, id_of(all));
  }
  static std::string id_of(const Offsets& offsets) {
    std::string id;
    for (const auto& [one, offset] : offsets)
      fmt::format_to(std::back_inserter(id), "{}{}:{}", id.empty() ? "" : ",", one.partition, offset);
    return id;
  }
};

// Reads the id of the last event that a client got before it connected again. A partition that it does not name was
// added since.
Outcome<> resume(std::string_view id, Place& place) {
  if (!id.empty())
    for (auto& position : place.positions) position.second = 0;
  std::optional<std::pair<std::int32_t, std::int64_t>> first;
  for (const char *at = id.data(), *end = at + id.size(); at < end;) {
    TopicPartition one{place.topic};
    std::int64_t offset = -1;
    at = std::from_chars(at, end, one.partition).ptr;
    if (at < end && *at == ':') at = std::from_chars(at + 1, end, offset).ptr;
    if (offset < 0 || !place.positions.contains(one) || (at < end && *at++ != ','))
      return refuse(Code::kBadRequest, "The Last-Event-ID is not one of this stream.");
    place.positions[one] = offset;
    if (!first)
      first.emplace(one.partition, offset);
    else if (first->first == one.partition)
      place.mark = first->second;
  }
  return {};
}

struct Step {
  explicit Step(Services& services) : unsent(services.answers), done(services.loop), served(services.loop) {}

  Place place;                     // after the step, once it is done
  std::unique_ptr<Reader> reader;  // the first stream that goes on takes it along
  Slice text;
  Budget::Hold unsent;  // the text, until the streams count it
  std::optional<Outcome<>> outcome;
  Signal done;
  bool is_serving = false;  // some of its streams have yet to be woken
  Signal served;
  std::shared_ptr<Step> before;  // while that is serving
  Task<> work;
};

// One result for each record.
Task<std::deque<records::Decoded>> decode_step(kafka_client::RecordDecoder& decoder,
                                               std::span<const records::RecordView> views) {
  std::deque<records::Decoded> all;
  for (std::size_t bytes = 0; all.size() < views.size() && bytes < kStepDecodedBytesMax;) {
    const auto rest = views.subspan(all.size());
    std::deque<records::Decoded> some = co_await decoder.decode_some(rest);
    for (records::Decoded& one : some) bytes += all.emplace_back(std::move(one)).json_bytes_max();
  }
  while (all.size() < views.size())
    all.emplace_back().value.error = "Too many messages came at once. A search decodes this one.";
  co_return all;
}

Task<> read_step(Step& step) {
  Place& place = step.place;
  const TopicRef topic = co_await place.client->topic(place.topic);
  if (place.takes_new_partitions)
    for (auto number = std::ssize(place.positions); number < std::ssize(topic->partitions); ++number)
      place.positions.emplace(TopicPartition{place.topic, static_cast<std::int32_t>(number)}, 0);
  step.reader->positions() = place.positions;
  const auto fetched = co_await step.reader->read(kStepUs);
  // A stream with an end does not wait for a leader for ever.
  if (place.ends && step.reader->trouble() && step.reader->positions() == place.positions)
    co_await unexpected(*step.reader->trouble());
  place.positions = step.reader->positions();
  co_await require_mark(*place.client, place.topic, place.mark, "The position of the stream");

  std::string text;
  std::deque<records::Decoded> decoded;
  const std::span<const records::RecordView> views = fetched.records;
  if (place.decoder) decoded = co_await decode_step(*place.decoder, views);
  for (std::size_t i = 0; i < views.size(); ++i) {
    const records::RecordView& record = views[i];
    if (place.ends && record.offset >= place.ends->at({place.topic, record.partition})) continue;
    if (!place.times.contain(record.timestamp_ms)) continue;
    if (place.is_events) text += text.empty() ? "data: " : "\ndata: ";
    json::value message = records::to_json(record);
    if (place.decoder) decoded[i].add_to(message.get_object());
    text.append(json_text(message)).append("\n");
  }
  text += place.id_line();
  if (place.is_events || (text.empty() && !place.ends)) text += '\n';
  step.text = Slice::copy_of(text);
  step.unsent.resize(text.size());
  place.settle();
}

class Streams {
 public:
  explicit Streams(Services& services) : services_(services) {}

  Task<Answer> serve(Call& call) {
    const bool follows = co_await call.flag("follow");
    if (follows && call.parameter("until"))
      co_await refuse(Code::kBadRequest, "A stream that follows has no \"until\".");
    if (follows && !call.may_wait()) co_await unexpected(call.too_many_waits());
    const std::string from = call.parameter("from").value_or(follows ? "end" : "beginning");
    call.client->forget_topics();  // the mark must be that of the topic as it is now
    const TopicRef topic = co_await call.client->topic(call.arguments[0]);
    Span span = co_await span_of(call, from);
    Place first{call.client,
                call.arguments[0],
                call.accepts("text/event-stream"),
                follows && !call.parameter("partition"),
                std::move(span.starts),
                std::move(span.ends),
                span.times};
    first.mark = kafka_client::mark_of(topic->topic_id);
    const bool decodes = co_await call.flag("decode");
    if (decodes)
      first.decoder = std::make_shared<kafka_client::RecordDecoder>(
          *call.client, kafka_client::RecordDecoder::OnOutage::kNote, services_.options.run_aside);
    if (follows) first.ends.reset();
    if (const auto id = call.request.field("last-event-id"); id && (follows || first.is_events))
      co_await resume(*id, first);
    co_await require_mark(*call.client, first.topic, first.mark, "The Last-Event-ID");
    // A user who may not read learns that from the status.
    const auto probe = *first.positions.begin();
    co_await fetch_once(*call.client, probe.first, probe.second);
    first.settle();

    call.begin_stream(first.is_events ? "text/event-stream" : "application/x-ndjson");
    if (const std::string id = first.id_line(); !id.empty()) call.exchange.write(Slice::copy_of(id + '\n'));
    auto step = std::make_shared<Step>(services_);
    step->place = std::move(first);
    while (!step->place.is_finished() && !call.request.is_head()) {
      step = step_after(step);
      while (!step->outcome) co_await step->done.wait();
      if (!*step->outcome) co_await unexpected(step->outcome->error());
      step->unsent.resize(0);
      co_await call.write(step->text, kStreamUnsentBytes);
    }
    co_return Answer::no_content();
  }

 private:
  std::shared_ptr<Step> step_after(const std::shared_ptr<Step>& before) {
    const std::string& key = before->place.key;
    if (const auto running = running_.find(key); running != running_.end())
      if (auto step = running->second.lock(); step != before) return step;
    const auto leave = [this, key](const Step* step) {
      const auto found = running_.find(key);
      if (found != running_.end() && (found->second.expired() || found->second.lock().get() == step))
        running_.erase(found);
    };
    const std::shared_ptr<Step> step(new Step(services_), [leave](Step* gone) {
      leave(gone);
      delete gone;
    });
    running_[key] = step;
    step->before = before;
    step->place = before->place;
    step->reader = before->reader ? std::move(before->reader)
                                  : std::make_unique<Reader>(before->place.client, kBeginning);
    step->work = run(*step);
    step->work.when_done([leave, raw = step.get()] { leave(raw); });
    return step;
  }

  // A step begins when all streams of the one before have joined it, so they stay together.
  Task<> run(Step& step) const {
    while (step.before->is_serving) co_await step.before->served.wait();
    step.before = nullptr;
    const Task<> reading = read_step(step);
    step.outcome = co_await attempt(reading);
    step.is_serving = true;
    while (step.done.notify(kStreamsAtOnce)) co_await services_.loop.pause(kBetweenStreamsUs);
    step.is_serving = false;
    step.served.notify();
  }

  Services& services_;
  std::unordered_map<std::string, std::weak_ptr<Step>> running_;  // by the key of the place before them
};

}  // namespace

void add_stream_route(Routes& routes, Services& services) {
  routes.add({"GET", "/topics/{}/messages", Effect::kReads, "from until follow partition decode",
              [streams = std::make_shared<Streams>(services)](Call& call) { return streams->serve(call); },
              true, true});
}

}  // namespace kontiki::gateway
