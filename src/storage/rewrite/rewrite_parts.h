// RewriteParts: the parts of a Store that the rewriting of segments uses. Owned by the Store.
#pragma once

#include "env/clock.h"
#include "env/disk.h"
#include "env/executor.h"
#include "storage/log.h"
#include "storage/segments/segments.h"

#include <functional>

namespace kontiki::storage {

struct RewriteParts {
  env::Disk& disk;
  env::Executor& executor;
  env::Clock& clock;
  const Options& options;
  LogTable& logs;
  Segments& segments;
  std::function<void(const Piece&, env::Task)> load;  // into the page cache
};

}  // namespace kontiki::storage
