#include "server/audit_log.h"

#include "base/check.h"
#include "base/log.h"
#include "base/utf8.h"
#include "cli/times.h"
#include "posix/side_thread.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

namespace kontiki::server {
namespace {

// By AuditEvent::Kind.
constexpr const char* kAuditNames[] = {"login", "login_refused", "request_refused", "change"};

boost::json::object audit_heading(const char* event, std::int64_t wall_ms, NodeId broker) {
  return {{"time", cli::time_text(wall_ms)}, {"broker", broker.value}, {"event", event}};
}

std::string audit_line(boost::json::object line, const broker::AuditEvent& event) {
  line["user"] = event.user.empty() ? boost::json::value() : boost::json::value(event.user);
  line["from"] = event.remote;
  for (const auto& [name, text] :
       {std::pair("mechanism", &event.mechanism), std::pair("reason", &event.reason),
        std::pair("request", &event.request), std::pair("client_id", &event.client_id)})
    if (!text->empty()) line[name] = *text;
  if (!event.groups.empty()) line["groups"] = boost::json::array(event.groups.begin(), event.groups.end());
  if (!event.request.empty())
    line["errors"] = event.is_answered ? boost::json::array(event.errors.begin(), event.errors.end())
                                       : boost::json::value();
  boost::json::array missing;
  for (const auto& right : event.missing)
    missing.push_back({{"operation", right.operation}, {"resource", right.resource}, {"name", right.name}});
  if (!missing.empty()) line["missing"] = std::move(missing);
  std::string text = boost::json::serialize(line);
  if (!event.details.empty()) text.insert(text.size() - 1, ",\"details\":" + event.details);
  return as_utf8(std::move(text)) + '\n';
}

std::string last_system_error() {
  return std::generic_category().message(errno);
}

}  // namespace

AuditLog::AuditLog(std::string path, NodeId broker, const env::Clock& clock)
    : path_(std::move(path)), broker_(broker), clock_(clock) {
  if (!open())
    fatal(Reason::kUsage,
          fmt::format(
              "--audit-log {} cannot be opened: {}. Name a file in a folder that the broker may write to.",
              path_, last_system_error()));
  thread_ = posix::start_side_thread("audit-log", [this](const std::stop_token& stop) { run(stop); });
}

bool AuditLog::open() {
  std::FILE* file = std::fopen(path_.c_str(), "ae");
  if (file == nullptr) return false;
  std::setvbuf(file, nullptr, _IONBF, 0);
  file_.reset(file);
  return true;
}

bool AuditLog::is_late_in_series(const broker::AuditEvent& event) {
  if (event.series.empty() || event.kind != broker::AuditEvent::Kind::kChange) return false;
  const std::size_t key = std::hash<std::string>()(
      fmt::format("{:?} {} {} {}", event.user, event.remote, event.request, event.series));
  const std::int64_t now_us = clock_.monotonic_us();
  const auto is_over = [&](const auto& one) { return now_us - one.second.last_us >= kSeriesPauseUs; };
  const std::lock_guard lock(mutex_);
  if (now_us - swept_us_ >= kSeriesPauseUs) {
    std::erase_if(series_, is_over);
    swept_us_ = now_us;
  }
  if (series_.size() >= kSeriesMax && !series_.contains(key)) return false;
  auto& found = *series_.try_emplace(key).first;
  found.second = {is_over(found) ? 1 : found.second.events + 1, now_us};
  return found.second.events > kSeriesLinesMax;
}

void AuditLog::add(const broker::AuditEvent& event) {
  if (is_late_in_series(event)) return;
  const char* name = kAuditNames[std::to_underlying(event.kind)];
  const std::string line = audit_line(audit_heading(name, clock_.wall_ms(), broker_), event);
  const std::size_t bytes_max = kQueueBytesMax / (event.kind == broker::AuditEvent::Kind::kChange ? 1 : 2);
  const std::lock_guard lock(mutex_);
  if (queue_.size() + line.size() <= bytes_max)
    queue_ += line;
  else
    ++dropped_;
  woken_.notify_one();
}

void AuditLog::open_again() {
  const std::lock_guard lock(mutex_);
  opens_again_ = true;
  woken_.notify_one();
}

void AuditLog::run(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (woken_.wait(lock, stop, [this] { return !queue_.empty() || opens_again_; })) {
    const std::string lines = std::exchange(queue_, {});
    const bool opens = std::exchange(opens_again_, false);
    unreported_ += std::exchange(dropped_, 0);
    lock.unlock();
    if (opens && !open())
      log(LogLevel::kWarning, "--audit-log {} cannot be opened again: {}. The old file stays in use.", path_,
          last_system_error());
    write(lines);
    lock.lock();
  }
}

void AuditLog::write(const std::string& lines) {
  std::string text = is_line_open_ ? "\n" : "";
  if (unreported_ > 0) {
    boost::json::object lost = audit_heading("lost", clock_.wall_ms(), broker_);
    lost["count"] = unreported_;
    text += boost::json::serialize(lost) + '\n';
  }
  const std::size_t lines_at = text.size();
  text += lines;
  const std::size_t written = std::fwrite(text.data(), 1, text.size(), file_.get());
  if (written < text.size() && unreported_ == 0)
    log(LogLevel::kWarning, "--audit-log {} cannot be written: {}. Events are lost until it can.", path_,
        last_system_error());
  if (written > 0) is_line_open_ = text[written - 1] != '\n';
  if (written >= lines_at) unreported_ = 0;
  unreported_ += static_cast<std::size_t>(
      std::ranges::count(std::string_view(text).substr(std::max(written, lines_at)), '\n'));
}

}  // namespace kontiki::server
