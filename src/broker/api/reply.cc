#include "broker/api/reply.h"

namespace kontiki::broker {

metadata::Listener Reply::listener() const {
  const auto connection = connection_.lock();
  return connection == nullptr ? metadata::Listener::kMain : connection->listener();
}

bool Reply::is_behind() const {
  const auto connection = connection_.lock();
  return connection != nullptr && connection->owes();
}

bool Reply::has_answers_behind() const {
  const auto connection = connection_.lock();
  return connection != nullptr && connection->holds_answers();
}

void Reply::when_cut(std::move_only_function<void()> cut) {
  const auto connection = connection_.lock();
  connection == nullptr ? cut() : connection->when_cut(slot_, std::move(cut));
}

void Reply::send(std::vector<Slice> frame) {
  if (const auto connection = connection_.lock()) connection->answer(slot_, std::move(frame));
}

void Reply::none() {
  if (const auto connection = connection_.lock()) connection->answer(slot_, {});
}

void Reply::send_or_close(kafka::CheckedFrame frame) {
  if (frame) return send(std::move(*frame));
  close("in the answer to its request, " + frame.error());
}

void Reply::close(std::string_view why) {
  if (const auto connection = connection_.lock()) connection->close(why);
}

}  // namespace kontiki::broker
