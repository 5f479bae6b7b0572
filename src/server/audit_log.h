// AuditLog: appends one line of JSON to a file for each broker::AuditEvent. A thread of its own writes, so a slow disk
// delays no client. Owned by the Server; used from any thread.
//
// Bounded by kQueueBytesMax, of which half is kept for changes. Events beyond that, and those that the file does not take,
// are counted in a later line.
#pragma once

#include "broker/shard/audit.h"
#include "env/clock.h"
#include "model/ids.h"

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace kontiki::server {

class AuditLog {
 public:
  // Ends the process (Reason::kUsage) if the file cannot be opened. `clock` outlives it.
  AuditLog(std::string path, NodeId broker, const env::Clock& clock);

  void add(const broker::AuditEvent& event);
  // After the file was renamed.
  void open_again();

 private:
  static constexpr std::size_t kQueueBytesMax = 16u << 20;
  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  static constexpr std::size_t kSeriesMax = 10'000;  // a further one gets all its lines
  static constexpr std::size_t kSeriesLinesMax = 20;
  static constexpr std::int64_t kSeriesPauseUs = 60'000'000;  // ends a series
  struct Series {
    std::size_t events = 0;
    std::int64_t last_us = 0;
  };

  bool is_late_in_series(const broker::AuditEvent& event);
  bool open();
  void run(const std::stop_token& stop);
  void write(const std::string& lines);

  const std::string path_;
  const NodeId broker_;
  const env::Clock& clock_;

  // Of the thread.
  std::unique_ptr<std::FILE, Close> file_;
  std::size_t unreported_ = 0;  // events that were lost, and that no line counts yet
  bool is_line_open_ = false;   // the file has taken only a part of the last one

  std::mutex mutex_;  // guards what is below
  std::condition_variable_any woken_;
  std::string queue_;
  std::size_t dropped_ = 0;
  std::map<std::size_t, Series> series_;  // by a hash of the client and the subject
  std::int64_t swept_us_ = 0;
  bool opens_again_ = false;
  std::jthread thread_;  // writes the queue before it ends
};

}  // namespace kontiki::server
