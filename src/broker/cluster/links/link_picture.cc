#include "broker/cluster/links/link_picture.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::broker {

LinkState LinkView::state_of(NodeId broker) const {
  const auto link = std::ranges::find(links, broker, &Link::to);
  return link == links.end() ? LinkState::kGood : link->state;
}

void LinkPicture::told(NodeId from, LinkView view, std::int64_t now_us) {
  if (own_.contains(from)) told_[from] = {std::move(view), now_us};
}

void LinkPicture::update(std::map<NodeId, LinkState> own, std::int64_t now_us) {
  own_ = std::move(own);
  // A complaint does not end by its age, because the next one may wait in the slow link. A slow link also breaks
  // now and then, so the complaint outlasts that.
  std::erase_if(told_, [&](const auto& one) {
    const auto link = own_.find(one.first);
    const std::int64_t kept_us = complains(one.first) ? kRecoveryUs : kFreshUs;
    return link == own_.end() || (link->second == LinkState::kDown && now_us - one.second.at_us > kept_us);
  });
  std::erase_if(witnessed_us_,
                [&](const auto& one) { return is_sound(one.first) || now_us - one.second > kRecoveryUs; });
  find_cuts(now_us);
  find_sickness();
  advise(now_us);
}

bool LinkPicture::complains(NodeId broker) const {
  const auto said = told_.find(broker);
  return said != told_.end() && said->second.view.state_of(self_) == LinkState::kSlow;
}

bool LinkPicture::is_sound(NodeId broker) const {
  const auto link = own_.find(broker);
  return broker == self_ || (link != own_.end() && link->second <= LinkState::kLate && !complains(broker));
}

bool LinkPicture::are_all_sound() const {
  return std::ranges::all_of(own_, [this](const auto& link) { return is_sound(link.first); });
}

const LinkPicture::Told* LinkPicture::trusted(NodeId broker, std::int64_t now_us) const {
  const auto said = told_.find(broker);
  if (said == told_.end() || now_us - said->second.at_us > kFreshUs) return nullptr;
  const bool is_good =
      own_.at(broker) == LinkState::kGood && said->second.view.state_of(self_) == LinkState::kGood;
  return is_good ? &said->second : nullptr;
}

// A broker that dies, or starts, is seen differently for a moment. The time counts up to the latest view, so one old
// view proves nothing.
void LinkPicture::find_cuts(std::int64_t now_us) {
  cut_.clear();
  const auto before = std::exchange(elsewhere_since_us_, {});
  for (const auto& [missed, state] : own_) {
    if (is_sound(missed) || witnessed_us_.contains(missed)) continue;
    std::optional<std::int64_t> latest_us;
    for (const auto& [other, said] : told_)
      if (trusted(other, now_us) != nullptr && said.view.state_of(missed) == LinkState::kGood)
        latest_us = std::max(latest_us.value_or(said.at_us), said.at_us);
    if (!latest_us) continue;
    const auto known = before.find(missed);
    const std::int64_t since_us = known == before.end() ? now_us : known->second;
    elsewhere_since_us_[missed] = since_us;
    if (*latest_us - since_us >= kCutUs) cut_.push_back(missed);
  }
}

// One complaint does not tell which end is at fault. A dead broker counts for neither side.
void LinkPicture::find_sickness() {
  std::size_t sound = 0;
  std::size_t against = 0;
  for (const auto& link : own_) {
    const auto vouches = [&](const auto& other) {
      return other.first != link.first && complains(other.first) &&
             other.second.view.state_of(link.first) == LinkState::kGood;
    };
    const auto misses = [&](const auto& other) {
      return other.second.view.state_of(link.first) == LinkState::kDown;
    };
    const bool is_dead = link.second == LinkState::kDown && std::ranges::any_of(told_, misses);
    if (is_sound(link.first))
      ++sound;
    else if ((complains(link.first) && !is_dead) || std::ranges::any_of(told_, vouches))
      ++against;
  }
  is_sick_ = against >= 2 && against > sound;
}

// An heir reaches strictly more, so leadership cannot move in a circle.
bool LinkPicture::is_heir(NodeId broker, const LinkView& its) const {
  const auto reaches = [&](NodeId other) {
    return other != broker && its.state_of(other) == LinkState::kGood;
  };
  const auto misses_one = [this](const LinkView::Link& link) { return is_sound(link.to); };
  return std::ranges::any_of(cut_, reaches) && std::ranges::none_of(its.links, misses_one);
}

void LinkPicture::advise(std::int64_t now_us) {
  advice_ = {};
  for (const auto& [broker, state] : own_) {
    const auto said = told_.find(broker);
    const bool says_so =
        said != told_.end() && said->second.view.is_hindered && now_us - said->second.at_us <= kFreshUs;
    if (says_so || state == LinkState::kSlow) advice_.hindered.push_back(broker);
    if (trusted(broker, now_us) != nullptr && is_heir(broker, said->second.view))
      advice_.heirs.push_back(broker);
    if (state != LinkState::kSlow) continue;
    std::vector<NodeId>& witnesses = advice_.slow[broker];
    for (const auto& [other, its] : told_)
      if (trusted(other, now_us) != nullptr && its.view.state_of(broker) >= LinkState::kSlow)
        witnesses.push_back(other);
    if (!witnesses.empty()) witnessed_us_[broker] = now_us;
  }
}

LinkView LinkPicture::view() const {
  LinkView shown{.is_hindered = is_sick_ || !cut_.empty()};
  for (const auto& [broker, state] : own_) {
    if (state != LinkState::kGood)
      shown.links.push_back({broker, state});
    else if (complains(broker))
      shown.links.push_back({broker, LinkState::kLate});
  }
  return shown;
}

}  // namespace kontiki::broker
