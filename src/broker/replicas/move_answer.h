// MoveAnswer: the answer of a partition to a batch that another one moves there (record_mover.h). A value.
#pragma once

#include "kafka/error.h"

#include <cstdint>
#include <functional>

namespace kontiki::broker {

struct MoveAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::uint64_t newest =
      0;  // without an error: the number of the source's newest plan that is committed there
};
using MoveDone = std::move_only_function<void(MoveAnswer)>;

}  // namespace kontiki::broker
