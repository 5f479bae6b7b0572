// UnsentJobs: the jobs of a take on their way from a gateway to a worker. If it ends before sent(), they are given back
// at no cost of a try. Made by Takers, and used on its thread. It may outlive them, and does nothing then.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

namespace kontiki::kafka_client {

class LostTakes;

class UnsentJobs {
 public:
  UnsentJobs() = default;  // none
  UnsentJobs(std::weak_ptr<LostTakes*> owner, std::uint64_t number)
      : owner_(std::move(owner)), number_(number) {}
  UnsentJobs(UnsentJobs&&) = default;
  UnsentJobs& operator=(UnsentJobs&&) = delete;
  ~UnsentJobs() { end(false); }

  void sent() { end(true); }

 private:
  void end(bool is_sent);  // lost_takes.cc

  std::weak_ptr<LostTakes*> owner_;
  std::uint64_t number_ = 0;
};

}  // namespace kontiki::kafka_client
