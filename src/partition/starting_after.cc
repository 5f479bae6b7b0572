// Partition: the state of one whose snapshot is lost.
#include "partition/partition.h"

namespace kontiki::partition {

Partition Partition::starting_after(const LogStart& start) {
  Partition made;
  made.applied_ = start.index;
  made.started_term_ = start.term;
  made.high_watermark_ = start.next_offset;
  if (start.term > Term(0)) made.epochs_.begin(start.term, start.next_offset);
  return made;
}

}  // namespace kontiki::partition
