#include "backup/restoring/record_loader.h"

#include "kafka/dead_letter.h"
#include "kafka/job_headers.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/subscriptions.h"
#include "model/job_step.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kontiki::backup {
namespace {

constexpr std::size_t kLoaderBytesMax = 32u << 20;
constexpr std::size_t kLoaderBytesPerRecord = 256;  // about, beside its content
constexpr std::int64_t kLoaderPatienceUs = 5 * coro::kMinuteUs;

// The result is none if the record names no group, so it fits into any batch. A redrive writes its header last. An event
// that was published with the headers of a redriven one has its token behind them.
std::optional<bool> is_redriven_event(const RecordView& record, std::string_view topic) {
  const auto names_group = [](const auto& header) { return header.first == kafka::kRedriveGroupHeader; };
  if (std::ranges::none_of(record.headers, names_group)) return std::nullopt;
  const auto& last = record.headers.back();
  return names_group(last) && metadata::is_subscription_name(last.second.value_or(""), topic);
}

}  // namespace

BatchForm batch_form_of(const SavedTopic& topic, const SavedTopic& saved) {
  constexpr std::size_t kCodecFrameBytes = 64;
  const std::string stored = topic.value_of("compression.type"), limit = topic.value_of("max.message.bytes");
  BatchForm form{.codec = stored == "uncompressed" ? Codec::kNone : saved.codec,
                 .has_steps = saved.has_steps};
  std::from_chars(limit.data(), limit.data() + limit.size(), form.bytes_max);
  form.bytes_max = std::min(form.bytes_max, limits::kMessageBytesMax);
  // Compression makes random bytes a little longer.
  form.bytes_max -= std::min(form.bytes_max, form.bytes_max / 100 + kCodecFrameBytes);
  return form;
}

Outcome<void> RecordLoader::add(const RecordView& record) {
  const std::optional<bool> is_event = is_redriven_event(record, saved_topic_);
  // A backup has this header only where it counts. The size of a letter's steps, too, is free only in a marked batch.
  const bool has_steps =
      form_.has_steps && (header_in(record, kRedriveStepsHeader) || header_in(record, kLetterStepsHeader));
  if (const auto is_redriven = has_steps ? true : is_event; is_redriven == !restores_redrives_) {
    if (auto flushed = flush(); !flushed) return flushed;
    restores_redrives_ = *is_redriven;
  }
  if (!producer_)
    if (auto opened = open_producer(); !opened) return opened;
  const std::int64_t timestamp_ms =
      record.timestamp_ms >= 0 || !form_.has_one_time ? record.timestamp_ms : session_.loop().clock.wall_ms();
  const auto partition =
      record.partition == kByKey ? std::nullopt : std::optional<std::int64_t>(record.partition);
  const auto added = producer_->add(partition, timestamp_ms, record.key, record.value);
  if (!added) return not_loaded(added.error());
  const bool has_copied_group = has_steps && is_event == false;
  for (const auto& [name, value] : record.headers)
    if (!has_copied_group || name != kafka::kRedriveGroupHeader)
      (*added)->add({name, value.transform(as_bytes)});
  producer_bytes_ += (*added)->size() + kLoaderBytesPerRecord;
  return producer_bytes_ < kLoaderBytesMax ? Outcome<void>() : flush();
}

Outcome<void> RecordLoader::flush() {
  if (!producer_) return {};
  const auto outcomes = session_.wait(producer_->send(session_.client()), "write the messages");
  producer_.reset();
  producer_bytes_ = 0;
  if (!outcomes) return not_loaded(outcomes.error());
  for (const auto& outcome : *outcomes) {
    if (!outcome) return not_loaded(outcome.error());
    if (outcome->is_repeat) ++repeats_;
  }
  return {};
}

Outcome<void> RecordLoader::open_producer() {
  auto find = [&] { return session_.client().topic(topic_); };
  const auto topic = session_.wait(session_.client().insist(find, kLoaderPatienceUs), "find the topic");
  if (!topic) return not_loaded(topic.error());
  producer_.emplace(session_.client(), *topic, 0);
  producer_->set_options({.codec = form_.codec,
                          .patience_us = kLoaderPatienceUs,
                          .leaves_no_gap = true,
                          .throttle_ms = &throttle_ms_,
                          .batch_bytes_max = form_.bytes_max,
                          .splits_by_time = form_.has_one_time,
                          .restores_redrives = restores_redrives_});
  return {};
}

unexpected<Failure> RecordLoader::not_loaded(const coro::Problem& problem) {
  return failed(ExitCode::kNotDelivered, fmt::format("topic '{}' has not acknowledged all messages: {}",
                                                     topic_, session_.failure(problem).message));
}

void drop_times_of_letter(RecordView& record, const SavedTopic& topic) {
  const auto is_on = [&](std::string_view setting) {
    return std::ranges::any_of(topic.settings,
                               [&](const auto& one) { return one.first == setting && one.second == "true"; });
  };
  const auto marks_letter = [](const auto& header) { return header.first == kafka::kLetterOffsetHeader; };
  if (std::ranges::none_of(record.headers, marks_letter)) return;
  const bool is_queue = is_on(metadata::kQueueEnable);
  if (!is_queue && !is_on("record.ttl.enable")) return;
  std::erase_if(record.headers, [&](const auto& header) {
    return header.first == kTtlHeader || (is_queue && header.first == kDeliveryDelayHeader);
  });
}

}  // namespace kontiki::backup
