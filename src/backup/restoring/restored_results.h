// Makes the saved results of a queue name its restored jobs. Pure.
#pragma once

#include "backup/contents/restored_offsets.h"

#include <string>

namespace kontiki::backup {

// `record` belongs to the topic of the queue's results, and then points into `text`. `ids` are those of the new cluster.
// The result of an earlier queue of that name stays as it is.
void translate_result(RecordView& record, const SavedTopic& queue, const RestoredOffsets& offsets,
                      const TopicIds& ids, std::string& text);

}  // namespace kontiki::backup
