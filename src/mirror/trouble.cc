#include "mirror/trouble.h"

#include "base/log.h"
#include "base/printable.h"
#include "kafka_client/mirrors/mirrors.h"

#include <algorithm>

namespace kontiki::mirror {

void Setback::add(const Trouble& latest, std::int64_t now_us) {
  trouble = latest;
  if (since_us < 0) since_us = now_us;
  is_shown = is_shown || now_us - since_us >= kGraceUs || latest.state == states::kLoginRefused ||
             latest.state == states::kDenied || latest.state == states::kNameTaken ||
             latest.state == states::kWrongCluster;
}

std::int64_t Setback::pause_us(std::int64_t now_us) const {
  constexpr std::int64_t kPauseUsMax = 3 * kSecondUs;
  if (trouble.state == states::kLoginRefused) return kPauseUsMax;  // a source counts wrong passwords
  return std::clamp((now_us - since_us) / 4, 50 * kMillisecondUs, kPauseUsMax);
}

void Journal::raise(const std::string& subject, const Trouble& trouble) {
  const auto known = raised_.find(subject);
  if ((known != raised_.end() && known->second == trouble.state) || !lines_.allows(loop_.now_us())) return;
  if (raised_.size() >= kRaisedMax) raised_.clear();
  raised_[subject] = trouble.state;
  const std::string any_topic = "TOPIC";
  log(LogLevel::kWarning, "The mirror {} does not copy {} ({}). {}", mirror_, printable(subject),
      trouble.state, printable(kafka_client::with_mirror_names(trouble.reason, mirror_, {&any_topic, 1})));
}

void Journal::clear(const std::string& subject) {
  if (raised_.erase(subject) > 0 && lines_.allows(loop_.now_us()))
    log(LogLevel::kInfo, "The mirror {} copies {} again.", mirror_, printable(subject));
}

void Journal::warn(std::string_view sentence) {
  if (lines_.allows(loop_.now_us()))
    log(LogLevel::kWarning, "The mirror {} {}", mirror_, printable(sentence));
}

void Journal::tell(std::string_view sentence) {
  if (lines_.allows(loop_.now_us())) log(LogLevel::kInfo, "The mirror {} {}", mirror_, printable(sentence));
}

}  // namespace kontiki::mirror
