#include "http/exchange.h"

#include "http/session.h"

#include <utility>

namespace kontiki::http {

std::shared_ptr<Session> Exchange::session() const {
  auto session = session_.lock();
  return session != nullptr && session->serves(number_) ? session : nullptr;
}

void Exchange::read_body(std::size_t bytes_max, BodyDone done) const {
  const auto open = session();
  open ? open->read_body(bytes_max, std::move(done)) : done(unexpected(Status::kRequestTimeout));
}

void Exchange::read_whole_body(BodyDone done) const {
  const auto open = session();
  open ? open->read_body(std::nullopt, std::move(done)) : done(unexpected(Status::kRequestTimeout));
}

void Exchange::operator()(Response response) const {
  if (const auto open = session()) open->answer(response);
}

void Exchange::begin_stream(const Response& head) const {
  if (const auto open = session()) open->begin_stream(head);
}

void Exchange::write(const Slice& piece) const {
  if (const auto open = session()) open->write(piece);
}

void Exchange::end_stream() const {
  if (const auto open = session()) open->end_stream();
}

std::size_t Exchange::unsent_bytes() const {
  const auto open = session();
  return open ? open->unsent_bytes() : 0;
}

void Exchange::when_sent(SentDone done) const {
  const auto open = session();
  open ? open->when_sent(std::move(done)) : done(false);
}

void Exchange::close_after_answer() const {
  if (const auto open = session()) open->close_after_answer();
}

bool Exchange::is_answering() const {
  const auto open = session_.lock();
  return open != nullptr && open->answers(number_);
}

std::shared_ptr<const Delivery> Exchange::delivery() const {
  const auto open = session();
  return open ? open->delivery() : std::make_shared<Delivery>(Delivery::kCut);
}

void Exchange::when_delivered(env::Task sent) const {
  if (const auto open = session()) open->when_delivered(std::move(sent));
}

void Exchange::when_gone(env::Task gone) const {
  const auto open = session();
  open ? open->when_gone(std::move(gone)) : gone();
}

}  // namespace kontiki::http
