#include "group/command_queue.h"

#include "base/check.h"
#include "base/limits.h"

#include <algorithm>

namespace kontiki::group {
namespace {

// The same answer as a refusal.
template <typename T>
T refused(const T&, Error error) {
  T body;
  body.error = error;
  return body;
}
ListAnswer refused(const ListAnswer& answer, Error error) {
  return {.error = error, .parts = std::vector<Error>(answer.parts.size(), error)};
}

}  // namespace

CommandNumber CommandQueue::propose(const std::optional<std::string>& group, const Command& command,
                                    std::vector<Answer> answers) {
  const std::uint64_t number = first_ + in_flight_.size();
  InFlight& added = in_flight_.emplace_back();
  added.group = group;
  added.payload = encode(command);
  added.answers = std::move(answers);
  bytes_ += added.payload.size();
  proposals_.push_back(added.payload);
  if (group) newest_[*group] = number;
  return CommandNumber(number);
}

void CommandQueue::answer(const std::string& group, RequestToken token, Body body) {
  const auto newest = newest_.find(group);
  auto& queue = newest == newest_.end() ? answers_ : in_flight_[newest->second - first_].answers;
  queue.push_back({token, std::move(body)});
}

void CommandQueue::answer_behind(std::span<const std::string> groups, RequestToken token, Body body) {
  std::uint64_t end = first_;  // behind the newest command about one of them
  for (const std::string& group : groups)
    if (const auto newest = newest_.find(group); newest != newest_.end())
      end = std::max(end, newest->second + 1);
  auto& queue = end == first_ ? answers_ : in_flight_[end - first_ - 1].answers;
  queue.push_back({token, std::move(body)});
}

CommandQueue::Applied CommandQueue::applied(const Slice& payload) {
  CHECK(!in_flight_.empty() && in_flight_.front().payload == payload,
        "a leader's commands are applied in the order in which it proposed them");
  InFlight command = std::move(in_flight_.front());
  in_flight_.pop_front();
  bytes_ -= command.payload.size();
  const std::uint64_t number = first_++;
  for (Answer& answer : command.answers) answers_.push_back(std::move(answer));
  if (command.group) {
    const auto newest = newest_.find(*command.group);
    CHECK(newest != newest_.end() && newest->second >= number,
          "each group with a command has its newest one noted");
    if (newest->second == number) newest_.erase(newest);
  }
  CHECK(!in_flight_.empty() || (bytes_ == 0 && newest_.empty()), "nothing is counted without a command");
  return {CommandNumber(number), std::move(command.group)};
}

void CommandQueue::refuse_all(Error error) {
  for (InFlight& command : in_flight_)
    for (Answer& answer : command.answers) {
      std::visit([&](auto& body) { body = refused(body, error); }, answer.body);
      answers_.push_back(std::move(answer));
    }
  in_flight_.clear();
  proposals_.clear();
  bytes_ = 0;
  newest_.clear();
}

bool CommandQueue::is_full() const {
  return in_flight_.size() >= limits::kGroupCommandsMax || bytes_ >= limits::kGroupCommandBytesMax;
}

}  // namespace kontiki::group
