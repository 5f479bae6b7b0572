#include "partition/children/calls.h"

#include "partition/children/child_fields.h"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace kontiki::partition {
namespace {

std::size_t bytes_of_words(const Call::Words& words) {
  constexpr std::size_t kBesideTextBytes = 16;
  return words.bytes() + kBesideTextBytes;
}

// This is the saved size without the words, once all children have ended.
std::size_t frame_bytes_of(const Call& call) {
  constexpr std::size_t kCallBytes = 50, kPlaceBytes = 8, kChildBytes = 11;
  std::size_t bytes = kCallBytes + call.name.size() + call.children.size() * kChildBytes;
  for (const QueuePlace& place : call.places) bytes += kPlaceBytes + place.queue.size();
  return bytes;
}

std::size_t worth_of_shelving(const Call& call, std::size_t word_bytes) {
  constexpr std::size_t kScale = 1024, kChildrenOfAnEntry = 32;
  return word_bytes * kScale / (call.children.size() + kChildrenOfAnEntry);
}

}  // namespace

// ---- queries --------------------------------------------------------------------------------------------

const Call* Calls::find(const CallId& id) const {
  const auto found = calls_.find(id);
  return found == calls_.end() ? nullptr : &found->second.call;
}

const Call* Calls::find(Offset parent, StepKey key) const {
  const auto name = by_parent_.find({parent, key});
  return name == by_parent_.end() ? nullptr : find(name->second);
}

bool Calls::awaits(const CallId& id, const QueuePlace& from, std::uint16_t number) const {
  const Call* call = find(id);
  if (call == nullptr || number >= call->children.size()) return false;
  const Call::Child& child = call->children[number];
  return child.end == ChildEnd::kUnfinished && call->places[child.place] == from;
}

CallPage Calls::page(Offset from, std::size_t bytes_max) const {
  CallPage page{.group = group_, .from = from, .to = share::kOffsetMax};
  std::size_t bytes = 0;
  for (auto name = by_parent_.lower_bound({from, 0}); name != by_parent_.end(); ++name) {
    if (bytes >= bytes_max && !page.calls.empty() && page.calls.back().parent != name->first.first) {
      page.to = name->first.first;
      break;
    }
    const Counted& one = calls_.at(name->second);
    bytes += frame_bytes_of(one.call) + one.word_bytes;
    page.calls.push_back(one.call);
  }
  return page;
}

std::size_t Calls::bytes() const {
  // These are the nodes of the containers. A child takes half as much again as when it is saved.
  constexpr std::size_t kCallBytes = 400;
  return calls_.size() * kCallBytes + frame_bytes_ + frame_bytes_ / 2 + word_bytes_;
}

// ---- changes --------------------------------------------------------------------------------------------

void Calls::unnote(const Counted& one) {
  if (one.unfinished == 0) complete_.erase(one.call.id);
  if (one.word_bytes > 0) with_words_.erase({worth_of_shelving(one.call, one.word_bytes), one.call.id});
  word_bytes_ -= one.word_bytes;
  ++changes_;
}

void Calls::note(const Counted& one) {
  if (one.unfinished == 0) complete_.insert(one.call.id);
  if (one.word_bytes > 0) with_words_.emplace(worth_of_shelving(one.call, one.word_bytes), one.call.id);
  word_bytes_ += one.word_bytes;
  ++changes_;
}

void Calls::open(std::string group, Call call) {
  const CallId id = call.id;
  if (calls_.contains(id) || !by_parent_.try_emplace({call.parent, call.key()}, id).second) return;
  group_ = std::move(group);
  Counted& one = calls_[id];
  one.call = std::move(call);
  one.unfinished = static_cast<std::int32_t>(
      std::ranges::count(one.call.children, ChildEnd::kUnfinished, &Call::Child::end));
  for (const auto& [number, words] : one.call.words) one.word_bytes += bytes_of_words(words);
  if (one.call.ends_ms > 0) timeouts_.emplace(one.call.ends_ms, id);
  frame_bytes_ += frame_bytes_of(one.call);
  depth_bytes_.at(one.call.depth) += frame_bytes_of(one.call);
  note(one);
}

void Calls::apply(EndChildren ends) {
  for (ChildEnds& of_call : ends.calls) {
    const auto found = calls_.find(of_call.call);
    if (found == calls_.end()) continue;
    Counted& one = found->second;
    unnote(one);
    for (ChildEnds::End& end : of_call.ends) {
      if (end.number >= one.call.children.size()) continue;
      Call::Child& child = one.call.children[end.number];
      if (child.end != ChildEnd::kUnfinished || one.call.places[child.place] != ends.from) continue;
      child.end = end.end;
      child.offset = end.offset;
      --one.unfinished;
      if (end.words == Call::Words()) continue;
      one.word_bytes += bytes_of_words(end.words);
      one.call.words.emplace(end.number, std::move(end.words));
    }
    note(one);
  }
}

void Calls::apply(const ShelveChildren& shelve) {
  const auto found = calls_.find(shelve.call);
  if (found == calls_.end()) return;
  Counted& one = found->second;
  unnote(one);
  for (const std::uint16_t number : shelve.shelved)
    if (const auto words = one.call.words.extract(number)) {
      one.word_bytes -= bytes_of_words(words.mapped());
      one.call.children[number].is_in_step = true;
    }
  for (const std::uint16_t number : shelve.reopened)
    if (number < one.call.children.size() && one.call.children[number].is_in_step) {
      Call::Child& child = one.call.children[number];
      child = {.place = child.place};
      ++one.unfinished;
    }
  note(one);
}

void Calls::erase(std::map<Name, CallId>::iterator name, ClosedCalls& closed) {
  const auto found = calls_.find(name->second);
  const Call& call = found->second.call;
  if (found->second.unfinished > 0) {
    std::set<std::uint16_t> places;
    for (const Call::Child& child : call.children)
      if (child.end == ChildEnd::kUnfinished) places.insert(child.place);
    ClosedCall& told = closed.emplace_back(call.id);
    for (const std::uint16_t place : places) told.places.push_back(call.places[place]);
  }
  unnote(found->second);
  timeouts_.erase({call.ends_ms, call.id});
  frame_bytes_ -= frame_bytes_of(call);
  depth_bytes_.at(call.depth) -= frame_bytes_of(call);
  by_parent_.erase(name);
  calls_.erase(found);
  if (calls_.empty()) group_.clear();
}

void Calls::close(Offset parent, StepKey key, ClosedCalls& closed) {
  if (const auto name = by_parent_.find({parent, key}); name != by_parent_.end()) erase(name, closed);
}

void Calls::close_all_of(Offset first, Offset last, ClosedCalls& closed) {
  for (auto name = by_parent_.lower_bound({first, 0}); name != by_parent_.end() && name->first.first <= last;)
    erase(name++, closed);
}

// ---- snapshot -------------------------------------------------------------------------------------------

void Calls::write(ByteWriter& out) const {
  write_fields(out, StoredChildFields{}, group_, static_cast<std::uint32_t>(calls_.size()));
  for (const auto& [id, one] : calls_) write_fields(out, StoredChildFields{}, one.call);
}

bool Calls::read(ByteReader& in) {
  *this = Calls();
  std::string group;
  std::vector<Call> all;
  if (!read_fields(in, StoredChildFields{}, group, all) || group.empty() != all.empty()) return false;
  if (!std::ranges::is_sorted(all, {}, &Call::id)) return false;
  for (Call& call : all) open(group, std::move(call));
  return calls_.size() == all.size();
}

bool operator==(const Calls& a, const Calls& b) {
  const auto members = [](const Calls& of) {
    return std::tie(of.group_, of.calls_, of.by_parent_, of.complete_, of.timeouts_, of.with_words_,
                    of.word_bytes_, of.frame_bytes_, of.depth_bytes_);
  };
  return members(a) == members(b);
}

std::string Calls::broken_invariant() const {
  ByteWriter out;
  write(out);
  ByteReader in(out.bytes());
  Calls anew;
  if (!anew.read(in)) return "a call has words without an end, or two calls have one name";
  return anew == *this ? std::string() : "the counts or the indexes of the calls differ from their children";
}

}  // namespace kontiki::partition
