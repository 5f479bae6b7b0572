#include "server/service_watch.h"

#include "base/log.h"

#include <utility>

namespace kontiki::server {
namespace {

constexpr std::int64_t kFirstLooksUs = 5'000;
constexpr std::int64_t kLaterLooksUs = 1'000'000;
constexpr std::int64_t kPatienceUs = 5'000'000;  // another leader is elected within a second

std::int64_t seconds(std::int64_t us) {
  return us / 1'000'000;
}

}  // namespace

ServiceWatch::ServiceWatch(broker::Broker& broker, std::function<std::string()> reason, env::Task began)
    : broker_(broker),
      reason_(std::move(reason)),
      began_(std::move(began)),
      served_us_(broker.clock().monotonic_us()) {}

// A broker may answer /ready and get a signal between two looks. Its log still says where it has served.
void ServiceWatch::stop() {
  if (began_ && broker_.ready()) std::exchange(began_, nullptr)();
  is_stopped_ = true;
}

void ServiceWatch::look() {
  if (is_stopped_) return;
  const std::int64_t now = broker_.clock().monotonic_us();
  if (broker_.ready()) {
    if (began_) std::exchange(began_, nullptr)();
    if (std::exchange(is_told_, false))
      log(LogLevel::kInfo, "clients are served again, after {} s", seconds(now - served_us_));
    served_us_ = now;
  } else if (now - served_us_ >= kPatienceUs && !std::exchange(is_told_, true)) {
    log(LogLevel::kWarning, "no client has been served for {} s. {}", seconds(kPatienceUs), reason_());
  }
  broker_.shard(0).executor().schedule(began_ ? kFirstLooksUs : kLaterLooksUs, [this] { look(); });
}

}  // namespace kontiki::server
