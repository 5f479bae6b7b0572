// AccessGuard: keeps a broker from serving with weaker access settings than its cluster has. Any broker gives out the
// data of all brokers, so one forgotten flag would open the whole cluster. See docs/design/security.md.
//
// Before it serves, each broker stores its settings in the metadata, as notes (metadata/settings/notes.h).
// Owned by the Controller, used on shard 0.
#pragma once

#include "env/executor.h"

namespace kontiki::broker {

class ClusterNode;

class AccessGuard {
 public:
  explicit AccessGuard(ClusterNode& broker) : broker_(broker) {}

  // The broker must read the metadata and call check() before it registers. Otherwise it could get a vote, and then end.
  bool must_check_first() const;
  // Ends the process if it lacks a setting that the cluster requires. The metadata must be current.
  void check();
  // The broker is registered. This calls check(), too.
  void registered();
  // Founders store their settings at about the same time. So this check runs whenever the metadata has changed.
  void follow_founders() const;
  // Returns true if the metadata has this broker's settings. Otherwise it stores them, and runs `again` after each try.
  bool remember(env::Task again);

 private:
  ClusterNode& broker_;
  bool is_checked_ = false;
  bool is_registered_ = false;
  bool is_founder_ = false;  // this process registered before the cluster had its id
  bool is_storing_ = false;
};

}  // namespace kontiki::broker
