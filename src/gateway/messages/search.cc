// GET /api/topics/{topic}/messages: a page of messages from all partitions in the order of their times, optionally only
// those with a text in their key, value or headers. One request reads for a bounded time; a cursor says where the next goes on.
#include "gateway/messages/search.h"

#include "base/utf8.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/span.h"
#include "kafka_client/offsets.h"
#include "kafka_client/reader.h"
#include "kafka_client/schemas/record_decoder.h"
#include "model/job_step.h"
#include "model/message_runs.h"
#include "records/json_escapes.h"
#include "records/json_record.h"

#include <algorithm>
#include <deque>
#include <list>
#include <queue>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kSearchUs = 2 * kSecondUs;
constexpr std::size_t kFoundBytesMax = 8u << 20;
constexpr std::size_t kShownBytesMax = 64u << 10;  // of a key or a value
constexpr std::size_t kWindowBytes = 1u << 20;
constexpr std::size_t kCursorsMax = 256;
constexpr std::size_t kCursorPartitionsMax = 200'000;  // of all cursors

struct Match {
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = 0;
  std::size_t bytes = 0;
  json::object shown;
};

// The search in one partition.
struct Lane {
  TopicPartition from;
  std::int64_t start = 0;  // of the offsets that are not read yet
  std::int64_t end = 0;
  std::optional<std::int64_t> reached_ms = {};  // the time of the record that was read last
  std::int64_t window = 8;                      // offsets to read at once when going back
  std::optional<OffsetGaps> gaps = {};          // known once such a read has found nothing
  std::list<Match> matches = {};                // in the order of the answer
};

// A cursor holds offsets and no rights: the user of each request needs its own.
struct Cursor {
  std::string name;
  bool goes_back = false;
  Times times;
  std::vector<Lane> lanes;
};

// JSON may spell any character as an escape.
bool has_text(std::optional<std::string_view> bytes, std::string_view text) {
  if (bytes.value_or("").contains(text)) return true;
  return bytes && bytes->contains('\\') && records::unescaped(*bytes).contains(text);
}

// A header reads "name: value", as the console shows it.
bool has_header(const records::RecordView& record, std::string_view text) {
  return text.empty() || std::ranges::any_of(record.headers, [&](const auto& header) {
           const auto& [name, value] = header;
           return has_text(std::string(name).append(": ").append(value.value_or("")), text);
         });
}

bool has_text_anywhere(const records::RecordView& record, std::string_view text) {
  return has_text(record.value, text) || has_text(record.key, text) ||
         std::ranges::any_of(record.headers,
                             [&](const auto& header) { return has_text(header.second, text); });
}

// Text stays text: it is cut between two characters.
bool cut_short(std::optional<std::string_view>& bytes) {
  if (!bytes || bytes->size() <= kShownBytesMax) return false;
  bytes = utf8_head(*bytes, kShownBytesMax);
  return true;
}

class Search {
 public:
  Search(Call& call, Cursor& cursor, std::size_t limit, bool is_whole, bool decodes)
      : call_(call),
        lanes_(std::move(cursor.lanes)),
        goes_back_(cursor.goes_back),
        times_(cursor.times),
        limit_(limit),
        is_whole_(is_whole),
        decodes_(decodes) {}

  // A merge of the lanes: the one whose next message comes first gives it, or reads on if it has none yet.
  Task<json::object> run() {
    std::priority_queue<std::pair<std::int64_t, std::size_t>> turns;
    for (std::size_t i = 0; i < lanes_.size(); ++i) turns.emplace(urgency(lanes_[i]), i);
    json::array messages;
    while (!turns.empty() && messages.size() < limit_) {
      const std::size_t i = turns.top().second;
      turns.pop();
      Lane& lane = lanes_[i];
      if (!lane.matches.empty()) {
        messages.push_back(std::move(lane.matches.front().shown));
        lane.matches.pop_front();
      } else if (lane.start < lane.end && found_bytes_ < kFoundBytesMax && has_time()) {
        co_await read(lane);
      } else {
        continue;
      }
      turns.emplace(urgency(lane), i);
    }
    co_return json::object{{"messages", std::move(messages)},
                           {"read", json::object{{"messages", read_messages_}, {"bytes", read_bytes_}}},
                           {"cursor", nullptr}};
  }

  // The lanes that have offsets left, with the matches that were not given out as unread.
  std::vector<Lane> rest() {
    for (Lane& lane : lanes_) {
      if (lane.matches.empty()) continue;
      const Match& next = lane.matches.front();
      (goes_back_ ? lane.end : lane.start) = next.offset + (goes_back_ ? 1 : 0);
      lane.reached_ms = next.timestamp_ms;
      lane.matches = {};
    }
    std::erase_if(lanes_, [](const Lane& lane) { return lane.start >= lane.end; });
    return std::move(lanes_);
  }

 private:
  bool has_time() const { return call_.services.loop.now_us() < deadline_us_; }

  std::int64_t urgency(const Lane& lane) const {
    const auto time_ms = lane.matches.empty() ? lane.reached_ms : lane.matches.front().timestamp_ms;
    return !time_ms ? INT64_MAX : goes_back_ ? *time_ms : ~*time_ms;
  }

  bool is_wanted(const records::RecordView& record) const {
    return times_.contain(record.timestamp_ms) && has_text(record.key, key_) &&
           has_text(record.value, value_) && has_header(record, header_) && has_text_anywhere(record, text_);
  }

  // Keeps the matches that come first in the answer, and leaves the others unread.
  void keep(Lane& lane, const records::RecordView& record, records::Decoded& decoded) {
    json::object shown = shown_message(record, is_whole_);
    for (std::string* text : {&decoded.key.text, &decoded.value.text})
      if (std::optional<std::string_view> start = *text; !is_whole_ && cut_short(start)) {
        text->resize(start->size());
        shown["is_cut"] = true;
      }
    decoded.add_to(shown);
    const std::size_t bytes = shown_bytes(record, is_whole_) + decoded.json_bytes_max();
    lane.matches.insert(goes_back_ ? lane.matches.begin() : lane.matches.end(),
                        Match{record.offset, record.timestamp_ms, bytes, std::move(shown)});
    found_bytes_ += bytes;
    if (!goes_back_ || (lane.matches.size() <= limit_ && found_bytes_ < 2 * kFoundBytesMax) ||
        lane.matches.size() == 1)
      return;
    found_bytes_ -= lane.matches.back().bytes;
    lane.end = lane.matches.back().offset + 1;
    lane.reached_ms = lane.matches.back().timestamp_ms;
    lane.matches.pop_back();
  }

  Task<> read(Lane& lane) {
    const std::int64_t end = lane.end;
    const MessageRuns unread_runs(lane.gaps.value_or(OffsetGaps()), Offset(lane.start), Offset(end));
    std::int64_t next = goes_back_ ? unread_runs.start_of_last(lane.window).value : lane.start;
    if (goes_back_) lane.end = next;
    const std::size_t bytes_before = read_bytes_;
    std::size_t decoded_bytes = 0;
    bool is_first = true;
    do {
      const auto fetched = co_await fetch_once(*call_.client, lane.from, next);
      next = fetched.next_offset > next ? fetched.next_offset : end;
      std::span<const records::RecordView> unread = fetched.records;
      while (!unread.empty() && unread.back().offset >= end) unread = unread.first(unread.size() - 1);
      for (std::deque<records::Decoded> decoded; !unread.empty(); unread = unread.subspan(1)) {
        const records::RecordView& record = unread.front();
        const bool is_late = decodes_ && decoded.empty() && !is_first && !has_time();
        if (!goes_back_ && (is_late || lane.matches.size() >= limit_ || found_bytes_ >= kFoundBytesMax)) {
          next = record.offset;
          break;
        }
        ++read_messages_;
        read_bytes_ += size_of(record);
        if (std::exchange(is_first, false) || !goes_back_) lane.reached_ms = record.timestamp_ms;
        if (decodes_ && decoded.empty()) decoded = co_await decoder_.decode_some(unread);
        if (!decodes_) decoded.emplace_back();
        decoded_bytes += decoded.front().json_bytes_max();
        if (is_wanted(decoded.front().over(record))) keep(lane, record, decoded.front());
        decoded.pop_front();
      }
    } while (goes_back_ && next < end);
    if (!goes_back_) lane.start = next;
    const std::size_t bytes = read_bytes_ - bytes_before + decoded_bytes;
    lane.window =
        std::clamp<std::int64_t>(bytes < kWindowBytes ? 2 * lane.window : lane.window / 2, 1, 16384);
    if (goes_back_ && is_first && !lane.gaps) co_await find_gaps(lane);
  }

  Task<> find_gaps(Lane& lane) {
    const std::vector<TopicPartition> partitions(1, lane.from);
    const kafka_client::LogEnds ends = co_await kafka_client::known_ends(*call_.client, partitions);
    if (ends.offsets.contains(lane.from)) lane.gaps = ends.gaps_of(lane.from);
  }

  Call& call_;
  std::vector<Lane> lanes_;
  const bool goes_back_;
  const Times times_;
  const std::size_t limit_;
  const bool is_whole_;
  const bool decodes_;
  const std::int64_t deadline_us_ = call_.services.loop.now_us() + kSearchUs;
  kafka_client::RecordDecoder decoder_{*call_.client, kafka_client::RecordDecoder::OnOutage::kNote,
                                       call_.services.options.run_aside};
  const std::string key_ = call_.parameter("key").value_or("");
  const std::string value_ = call_.parameter("value").value_or("");
  const std::string text_ = call_.parameter("text").value_or("");
  const std::string header_ = call_.parameter("header").value_or("");
  std::size_t found_bytes_ = 0;
  std::size_t read_messages_ = 0;
  std::size_t read_bytes_ = 0;
};

Task<Answer> search(Call& call, std::deque<Cursor>& cursors) {
  const std::int64_t limit = co_await call.number("limit", 100, 1, 500);
  const bool is_whole = co_await call.flag("whole");
  const bool decodes = co_await call.flag("decode");
  Cursor cursor;
  if (const auto name = call.parameter("cursor")) {
    const auto found = std::ranges::find(cursors, *name, &Cursor::name);
    if (found == cursors.end() || found->lanes.front().from.topic != call.arguments[0])
      co_await refuse(Code::kNotFound, "This broker has forgotten the cursor. Begin the search again.");
    cursor = *found;
  } else {
    std::string from = call.parameter("from").value_or("newest");
    cursor.goes_back = from == "newest";
    if (cursor.goes_back) from = "beginning";
    const Span span = co_await span_of(call, from);
    cursor.times = span.times;
    for (const auto& [partition, start] : span.starts)
      if (start < span.ends.at(partition))
        cursor.lanes.push_back({partition, start, span.ends.at(partition)});
  }
  co_await call.hold_for_answer(2 * kFoundBytesMax);
  Search running(call, cursor, static_cast<std::size_t>(limit), is_whole, decodes);
  json::object page = co_await running.run();
  cursor.lanes = running.rest();
  if (cursor.lanes.empty()) co_return Answer(page);

  page["cursor"] = cursor.name = random_token();
  cursors.push_front(std::move(cursor));
  std::size_t kept = 1;
  for (std::size_t lanes = 0; kept < std::min(cursors.size(), kCursorsMax) && lanes < kCursorPartitionsMax;
       ++kept)
    lanes += cursors[kept].lanes.size();
  cursors.resize(kept);
  co_return Answer(page);
}

}  // namespace

std::size_t size_of(const records::RecordView& record) {
  std::size_t bytes = record.key.value_or("").size() + record.value.value_or("").size();
  for (const auto& [name, value] : record.headers) bytes += name.size() + value.value_or("").size();
  return bytes;
}

std::size_t shown_bytes(records::RecordView record, bool is_whole) {
  if (!is_whole) {
    cut_short(record.key);
    cut_short(record.value);
  }
  return records::json_bytes_max(record);
}

json::object shown_message(records::RecordView record, bool is_whole) {
  const std::size_t bytes = size_of(record);
  const auto is_steps = [](const auto& header) { return is_steps_header(header.first); };
  const bool lacks_steps = !is_whole && std::erase_if(record.headers, is_steps) > 0;
  const bool is_key_cut = !is_whole && cut_short(record.key);
  const bool is_value_cut = !is_whole && cut_short(record.value);
  json::object shown = records::to_json(record);
  shown["size_bytes"] = bytes;
  shown["is_cut"] = is_key_cut || is_value_cut || lacks_steps;
  return shown;
}

void add_search_route(Routes& routes) {
  routes.add({"GET", "/api/topics/{}/messages", Effect::kReads,
              "from until partition key value text header limit cursor whole decode",
              [cursors = std::deque<Cursor>()](Call& call) mutable { return search(call, cursors); }});
}

}  // namespace kontiki::gateway
