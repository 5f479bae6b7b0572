#include "model/child_jobs.h"

#include "base/bytes_io.h"
#include "base/limits.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace kontiki {
namespace {

constexpr std::uint8_t kChildJobsVersion = 1;
// These are the flags of a header.
constexpr unsigned kCallHoldsKey = 1, kCallResumes = 2;
// These flags of a child stand above its end, in one byte.
constexpr unsigned kChildHasText = 16, kChildHasSteps = 32, kChildStartsAnew = 64;
constexpr std::size_t kChildBytesMin = 11, kQueuePlaceBytesMin = 9;

struct ChildEndWords {
  std::string_view name;
  std::string_view sentence;
};
constexpr auto kChildEndWords = std::to_array<ChildEndWords>({
    {"unfinished", "It has not ended yet."},
    {"accepted", "It was accepted."},
    {"rejected", "A worker rejected it."},
    {"tries", "It has used up its tries."},
    {"expired", "Its ttl ended."},
    {"cancelled", "It was cancelled. A redrive starts it from the top."},
    {"purged", "It was deleted from its queue. A redrive starts it from the top."},
    {"lost", "Its record is lost. A redrive starts it from the top."},
    {"timeout", "The timeout of the call ended first. A redrive starts it from the top."},
    {"result", "It was accepted, but the results are too large for the parent, which keeps 1 MiB."},
});

void write_queue_place(ByteWriter& out, const QueuePlace& place) {
  out.text(place.queue);
  out.fixed(place.partition);
}

QueuePlace read_queue_place(ByteReader& in) {
  QueuePlace place;
  place.queue = in.text();
  place.partition = in.fixed<std::int32_t>();
  if (!place.is_valid()) in.fail();
  return place;
}

Slice read_part_of(const Slice& whole, ByteReader& in) {
  const std::size_t size = in.sized().size();
  return in.ok() ? whole.sub(whole.size() - in.left() - size, size) : Slice();
}

}  // namespace

bool QueuePlace::is_valid() const {
  return !queue.empty() && queue.size() <= limits::kTopicNameBytesMax && partition >= 0 &&
         partition < limits::kPartitionsPerTopicMax;
}

bool CallOrigin::is_valid() const {
  return parent_place.is_valid() && parent >= Offset(0) && depth >= 1 && depth <= kChildDepthMax;
}

Slice encode_call_header(const CallHeader& header) {
  ByteWriter out;
  out.fixed(kChildJobsVersion);
  out.uuid(header.call);
  out.fixed(header.number);
  out.fixed(header.origin.depth);
  out.fixed(static_cast<std::uint8_t>((header.origin.holds_key ? kCallHoldsKey : 0) |
                                      (header.resumes ? kCallResumes : 0)));
  out.fixed(header.origin.parent.value);
  write_queue_place(out, header.origin.parent_place);
  return out.take();
}

std::optional<CallHeader> decode_call_header(Bytes bytes) {
  ByteReader in(bytes);
  if (in.fixed<std::uint8_t>() != kChildJobsVersion) return std::nullopt;
  CallHeader header;
  header.call = in.uuid();
  header.number = in.fixed<std::uint16_t>();
  header.origin.depth = in.fixed<std::uint8_t>();
  const unsigned flags = in.fixed<std::uint8_t>();
  header.origin.holds_key = (flags & kCallHoldsKey) != 0;
  header.resumes = (flags & kCallResumes) != 0;
  header.origin.parent = Offset(in.fixed<std::int64_t>());
  header.origin.parent_place = read_queue_place(in);
  const bool is_valid = in.at_end() && flags < 2 * kCallResumes && !header.call.is_zero() &&
                        header.number < kCallChildrenMax && header.origin.is_valid();
  return is_valid ? std::optional(std::move(header)) : std::nullopt;
}

std::string_view name_of(ChildEnd end) {
  return kChildEndWords.at(std::to_underlying(end)).name;
}

std::string_view describe(ChildEnd end) {
  return kChildEndWords.at(std::to_underlying(end)).sentence;
}

std::size_t CallOutcome::count(ChildEnd end) const {
  return static_cast<std::size_t>(std::ranges::count(children, end, &Child::end));
}

std::size_t CallOutcome::failures() const {
  return static_cast<std::size_t>(std::ranges::count_if(children, is_failure, &Child::end));
}

Slice encode_call_outcome(const CallOutcome& outcome) {
  ByteWriter out;
  out.fixed(std::uint32_t{0});
  out.fixed(kChildJobsVersion);
  out.fixed(static_cast<std::uint32_t>(outcome.places.size()));
  for (const QueuePlace& place : outcome.places) write_queue_place(out, place);
  out.fixed(static_cast<std::uint32_t>(outcome.children.size()));
  std::size_t step_bytes = 0;
  for (const CallOutcome::Child& child : outcome.children) {
    out.fixed(static_cast<std::uint8_t>(std::to_underlying(child.end) | (child.text ? kChildHasText : 0) |
                                        (child.steps.empty() ? 0 : kChildHasSteps) |
                                        (child.starts_anew ? kChildStartsAnew : 0)));
    out.fixed(child.place);
    out.fixed(child.offset.value);
    if (child.text) out.sized(child.text->bytes());
    if (!child.steps.empty()) out.sized(child.steps.bytes());
    step_bytes += child.steps.size();
  }
  const auto counted = static_cast<std::uint32_t>(out.size() - step_bytes);
  std::memcpy(out.data(), &counted, sizeof(counted));
  return out.take();
}

std::optional<CallOutcome> decode_call_outcome(const Slice& value) {
  ByteReader in(value.bytes());
  std::size_t bytes = in.fixed<std::uint32_t>();
  if (in.fixed<std::uint8_t>() != kChildJobsVersion) return std::nullopt;
  CallOutcome outcome;
  for (std::size_t left = in.count(kQueuePlaceBytesMin); left > 0 && in.ok(); --left)
    outcome.places.push_back(read_queue_place(in));
  const std::size_t count = in.count(kChildBytesMin);
  if (count > kCallChildrenMax) return std::nullopt;
  outcome.children.resize(count);
  for (CallOutcome::Child& child : outcome.children) {
    const unsigned bits = in.fixed<std::uint8_t>();
    child.end = static_cast<ChildEnd>(bits % kChildHasText);
    child.starts_anew = (bits & kChildStartsAnew) != 0;
    child.place = in.fixed<std::uint16_t>();
    child.offset = Offset(in.fixed<std::int64_t>());
    if ((bits & kChildHasText) != 0) child.text = read_part_of(value, in);
    if ((bits & kChildHasSteps) != 0) child.steps = read_part_of(value, in);
    if (bits >= 2 * kChildStartsAnew || child.end > ChildEnd::kNoResult || child.offset < kNoOffset ||
        child.place >= outcome.places.size() || child.steps.empty() == ((bits & kChildHasSteps) != 0))
      return std::nullopt;
    bytes += child.steps.size();
  }
  return in.at_end() && bytes == value.size() ? std::optional(std::move(outcome)) : std::nullopt;
}

std::size_t counted_bytes_of_call(Bytes value) {
  ByteReader in(value);
  return std::min<std::size_t>(in.fixed<std::uint32_t>(), value.size());
}

}  // namespace kontiki
