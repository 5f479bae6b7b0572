// TieredCopies: a TieredTopic whose brokers can go back to copies of their disks. Owned by the test.
#pragma once

#include "sim/disk_copy.h"
#include "unit/broker/tiered_topic.h"

#include <vector>

namespace kontiki::broker {

class TieredCopies : public TieredTopic {
 protected:
  void copy_disks() {
    copies.clear();
    for (std::size_t i = 0; i < world.size(); ++i) copies.push_back(sim::copy_of(world.node(i).disk()));
    copied = acknowledged;
  }
  void go_back() {
    world.accept_old_copies();
    for (std::size_t i = 0; i < world.size(); ++i) {
      world.crash(i);
      world.node(i).disk().wipe();
      ASSERT_TRUE(world.node(i).disk().make_dirs("/data/shard-0/groups"));
      sim::put_back(world.node(i).disk(), copies[i]);
    }
    for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
    acknowledged = copied;
    ASSERT_TRUE(world.wait_ready() && world.wait_leader("t", 0));
  }
  void confirm_copies() {
    world.confirm_old_copies();
    restart_all();
  }
  void delete_topic() { ASSERT_TRUE(world.submit(0, metadata::DeleteTopic{metadata().topic("t")->id})); }

  std::vector<sim::DiskCopy> copies;
  Values copied;
};

}  // namespace kontiki::broker
