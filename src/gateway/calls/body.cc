#include "gateway/calls/body.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kBodyBytesMax = 64u << 20;
constexpr std::size_t kMemoryPerBodyByte = 4;      // the text, its parsed form, the records and their batch
constexpr std::size_t kMemoryPerValue = 128;       // of a body, however short its text
constexpr std::size_t kMemoryPerReport = 512;      // each object of a stream gets one
constexpr std::size_t kPieceBytesMin = 16u << 10;  // an idle stream waits for so many without counting them
constexpr std::size_t kPieceBytesMax = 256u << 10;
constexpr std::size_t kLargeTextsPerBudget = 16;

// A body's size, as its limit counts it.
std::size_t weight_of(std::size_t bytes, std::size_t values) {
  return bytes + values * kMemoryPerValue / kMemoryPerBodyByte;
}

std::size_t work_bytes_of(std::size_t bytes, std::size_t values) {
  return bytes * (kMemoryPerBodyByte - 1) + values * kMemoryPerValue;
}

}  // namespace

BodyMemory::BodyMemory(const Loop& loop, std::size_t bytes, Commons* commons)
    : body_bytes_max(std::min(kBodyBytesMax, bytes / kMemoryPerBodyByte)),
      texts(loop, bytes / kMemoryPerBodyByte, commons == nullptr ? nullptr : &commons->text_bytes),
      work(loop, bytes - bytes / kMemoryPerBodyByte, commons == nullptr ? nullptr : &commons->work_bytes) {}

Body::Body(const Loop& loop, BodyMemory& memory, const http::Request& request, const http::Exchange& exchange)
    : loop_(loop),
      memory_(memory),
      request_(request),
      exchange_(exchange),
      text_hold_(memory.texts),
      work_hold_(memory.work),
      piece_bytes_(kPieceBytesMin) {}

// ---- bytes ----------------------------------------------------------------------------------------------

Outcome<> Body::choose_coding() {
  if (inflater_ || request_.body_bytes == 0u) return {};
  std::string coding;
  for (const auto& [name, value] : request_.fields)
    if (name == "content-encoding") coding.append(coding.empty() ? "" : ", ").append(value);
  for (char& c : coding) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  // Some programs name the character set here.
  if (coding.empty() || coding == "identity" || coding == "utf-8" || coding == "utf8") return {};
  if (coding != "gzip" && coding != "x-gzip" && coding != "deflate")
    return refuse(Code::kWrongMediaType,
                  fmt::format("The Content-Encoding must be gzip, deflate or none, not '{}'.", coding));
  inflater_.emplace();
  return {};
}

Task<http::BodyPiece> Body::receive(std::optional<std::size_t> bytes_max) {
  if (refusal_) co_await unexpected(*refusal_);
  Future<Read> future(loop_.executor);
  end_read_ = future.setter();
  if (bytes_max)
    exchange_.read_body(*bytes_max, future.setter());
  else
    exchange_.read_whole_body(future.setter());
  const Task<Read> reading = wait_for(std::move(future));
  Read read = co_await reading;
  if (refusal_) co_await unexpected(*refusal_);
  if (!read && read.error() == http::Status::kBadRequest)
    co_await refuse(Code::kBadRequest, "A chunk of the body is malformed.");
  if (!read) co_await refuse(Code::kBodyLate, "The body of the request did not arrive in time.");
  is_received_ = read->is_last;
  co_return std::move(*read);
}

void Body::refuse_rest(Problem problem) {
  refusal_ = std::move(problem);
  if (end_read_) end_read_(unexpected(http::Status::kRequestTimeout));
}

Task<http::BodyPiece> Body::unpack() {
  if (inflater_->needs_input()) {
    const http::BodyPiece packed = co_await receive(kPieceBytesMin);
    inflater_->feed(std::string(packed.bytes.text()));
  } else {
    co_await loop_.pause(0);  // a few bytes may unpack to many, and other requests wait
  }
  auto bytes = inflater_->take(piece_bytes_);
  const bool is_last = is_received_ && inflater_->needs_input();
  if (bytes && is_last && !inflater_->is_at_end()) bytes = unexpected<std::string>("it ends too early");
  if (!bytes)
    co_await refuse(Code::kBadRequest,
                    fmt::format("The body does not fit its Content-Encoding: {}.", bytes.error()));
  http::BodyPiece unpacked{Slice::copy_of(*bytes), is_last};
  co_return unpacked;
}

Task<http::BodyPiece> Body::next() {
  const Task<http::BodyPiece> reading = inflater_ ? unpack() : receive(piece_bytes_);
  http::BodyPiece read = co_await reading;
  piece_bytes_ = std::clamp(2 * read.bytes.size(), kPieceBytesMin, kPieceBytesMax);
  co_return read;
}

Task<Slice> Body::join_pieces(std::size_t bytes_max) {
  const std::int64_t deadline_us = loop_.now_us() + kMinuteUs;
  Buffer all;
  std::size_t have = 0;
  for (bool is_last = false; !is_last;) {
    const http::BodyPiece read = co_await next();
    const std::size_t bytes = have + read.bytes.size();
    co_await check_size(bytes, bytes_max);
    co_await hold_text(bytes);
    if (loop_.now_us() > deadline_us) co_await refuse(Code::kBodyLate, "A body must arrive within a minute.");
    if (bytes > all.size()) {
      Buffer larger(std::max(bytes, 2 * all.size()));
      std::copy_n(all.data(), have, larger.data());
      all = std::move(larger);
    }
    copy_bytes(read.bytes.bytes(), all.data() + std::exchange(have, bytes));
    is_last = read.is_last;
  }
  co_return Slice(all, 0, have);
}

// ---- memory ---------------------------------------------------------------------------------------------

Outcome<> Body::check_size(std::size_t bytes, std::size_t bytes_max) const {
  if (bytes <= std::min(bytes_max, memory_.body_bytes_max)) return {};
  if (bytes_max < memory_.body_bytes_max)
    return refuse(Code::kTooLarge, fmt::format("The body of this request may have {} bytes.", bytes_max));
  return refuse(
      Code::kTooLarge,
      fmt::format("The body is too large: it may have {} bytes{}, of which each JSON value counts {} "
                  "more. Send it in several requests.",
                  memory_.body_bytes_max, inflater_ ? " once it is unpacked" : "",
                  kMemoryPerValue / kMemoryPerBodyByte));
}

Task<> Body::hold_text(std::size_t bytes) {
  return text_hold_.grow_to(
      std::min(bytes + (inflater_ ? Inflater::kStateBytes : 0), memory_.texts.bytes_max()));
}

Task<> Body::hold_work(std::size_t bytes) {
  return work_hold_.grow_to(std::min(bytes, memory_.work.bytes_max()));
}

void Body::release() {
  end_work();
  text_hold_.resize(0);
}

// ---- for handlers ---------------------------------------------------------------------------------------

Task<Slice> Body::whole(std::size_t bytes_max) {
  co_await choose_coding();
  const std::size_t announced = request_.body_bytes.value_or(0);
  co_await check_size(announced, bytes_max);
  // A client may stall before it sends what it has announced. So a large text takes its memory ahead only while half stays free.
  const Budget& texts = memory_.texts;
  const bool is_held_ahead = request_.body_bytes && (announced <= texts.bytes_max() / kLargeTextsPerBudget ||
                                                     texts.held_bytes() + announced <= texts.bytes_max() / 2);
  co_await hold_text(is_held_ahead ? announced : kPieceBytesMin);
  Slice text;
  if (is_held_ahead && !inflater_) {
    const http::BodyPiece all = co_await receive(std::nullopt);
    text = all.bytes;
  } else {
    text = co_await join_pieces(bytes_max);
  }
  co_return text.sub(text.text().starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
}

Task<> Body::hold_for_all_values(Slice text) {
  end_work();
  ValueCount count;
  for (std::size_t at = 0; at < text.size(); at += kPieceBytesMax) {
    if (at > 0) co_await loop_.pause(0);  // other requests wait
    count.add(text.text().substr(at, kPieceBytesMax));
    co_await check_size(weight_of(text.size(), count.values()), SIZE_MAX);
  }
  co_await hold_work(work_bytes_of(text.size(), count.values()));
}

Task<std::size_t> Body::hold_for_likely_values(Slice text) {
  constexpr std::size_t kStartBytes = 8u << 10;
  constexpr std::size_t kBytesPerSpareValue = 256;  // later values may be shorter than the first
  if (text.size() < 8 * kStartBytes) co_return 0;
  ValueCount start;
  start.add(text.text().substr(0, kStartBytes));
  const std::size_t at_its_pace = start.values() * text.size() / kStartBytes;
  const std::size_t values = at_its_pace + at_its_pace / 4 + text.size() / kBytesPerSpareValue;
  if (weight_of(text.size(), values) > memory_.body_bytes_max) co_return 0;
  co_await hold_work(work_bytes_of(text.size(), values));
  co_return values;
}

Task<http::BodyPiece> Body::piece() {
  co_await choose_coding();
  end_work();
  const std::size_t kept = count_.unfinished_bytes();
  text_hold_.resize(std::min(kept, text_hold_.bytes()));
  co_await hold_text(kept + (piece_bytes_ > kPieceBytesMin ? piece_bytes_ : 0));
  http::BodyPiece read = co_await next();
  const std::size_t objects_before = count_.wholes();
  count_.add(read.bytes.text());
  piece_objects_ = count_.wholes() - objects_before;
  co_await hold_text(kept + read.bytes.size());
  co_return read;
}

Task<> Body::hold_for(std::size_t bytes) {
  co_await hold_work(bytes * (kMemoryPerBodyByte - 1) + piece_objects_ * kMemoryPerReport);
}

}  // namespace kontiki::gateway
