#include "server/log_output.h"

#include "base/check.h"
#include "base/printable.h"
#include "base/utf8.h"
#include "cli/controls.h"

#include <boost/json/serialize.hpp>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <cstdlib>
#include <sys/stat.h>
#include <unistd.h>

namespace kontiki::server {
namespace {

// By LogLevel.
constexpr spdlog::level::level_enum kSpdlogLevels[] = {spdlog::level::debug, spdlog::level::info,
                                                       spdlog::level::warn, spdlog::level::err};
constexpr int kSyslogPriorities[] = {7, 6, 4, 3};

LogFormat g_log_format = LogFormat::kText;

// systemd names the device and inode of the stream that leads to its journal.
bool writes_to_journal() {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat status{};
  return stream != nullptr && fstat(STDERR_FILENO, &status) == 0 &&
         stream == fmt::format("{}:{}", status.st_dev, status.st_ino);
}

void write_log_line(LogLevel level, std::string_view line) {
  const auto number = static_cast<std::size_t>(level);
  spdlog::logger& logger = *spdlog::default_logger_raw();
  if (!logger.should_log(kSpdlogLevels[number])) return;
  // A client's name must not begin a line of its own, or steer a terminal.
  std::string text = cli::without_controls(printable(line));
  if (g_log_format == LogFormat::kJson)
    text = as_utf8(boost::json::serialize(boost::json::string_view(text)));
  if (g_log_format == LogFormat::kJournal) text = fmt::format("<{}>{}", kSyslogPriorities[number], text);
  logger.log(kSpdlogLevels[number], spdlog::string_view_t(text.data(), text.size()));
}

void log_and_exit(Reason reason, std::string_view message) {
  write_log_line(LogLevel::kError, message);
  std::_Exit(static_cast<int>(reason));
}

}  // namespace

void set_up_log(LogFormat format, LogLevel lowest) {
  if (format == LogFormat::kAuto) format = writes_to_journal() ? LogFormat::kJournal : LogFormat::kText;
  g_log_format = format;
  spdlog::set_default_logger(spdlog::stderr_logger_mt("kontiki"));
  spdlog::set_pattern(format == LogFormat::kJson
                          ? R"({"time":"%Y-%m-%dT%H:%M:%S.%e%z","level":"%l","message":%v})"
                      : format == LogFormat::kJournal ? "%v"
                                                      : "%Y-%m-%dT%H:%M:%S.%e%z %L %v");
  spdlog::flush_on(spdlog::level::trace);
  set_log_level(lowest);
  set_log_sink(write_log_line,
               LogLevel::kDebug);  // spdlog filters, because its level may change while shards log
  if (format != LogFormat::kText) set_fatal_handler(log_and_exit);
}

void set_log_level(LogLevel lowest) {
  spdlog::default_logger_raw()->set_level(kSpdlogLevels[static_cast<std::size_t>(lowest)]);
}

}  // namespace kontiki::server
