// TriesReader: reads the header kontiki-tries of locked jobs into the ShareLog's OwnTries. So a failed try can be judged
// without the job's record. A first delivery needs no note, because a queue with one try grants no more.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/share_part.h"
#include "model/record_batch.h"

namespace kontiki::broker {

class TriesReader : SharePart {
 public:
  // It reads the jobs that an earlier leader has handed out.
  explicit TriesReader(const SharePart& base);

  // Takes the records from the answer's batches.
  void delivered(ShareAnswer& answer);
  // Reads those locked jobs from the log that are in the queue's last try or a later one. The ShareLog proposes nothing
  // meanwhile.
  void read_locked();

 private:
  void note(Offset job, const RecordBatchView::Record& record);
};

}  // namespace kontiki::broker
