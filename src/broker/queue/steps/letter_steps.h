// LetterSteps: reads the steps that the dead letters of one plan carry. A part of a move; see docs/design/steps.md.
#pragma once

#include "broker/queue/steps/steps_reader.h"
#include "partition/move_commands.h"
#include "partition/steps/step_table.h"

#include <cstdint>
#include <map>

namespace kontiki::broker {

class LetterSteps {
 public:
  struct OfJob {
    // These are the bytes of encode_steps().
    Slice steps;
    std::int32_t lost = 0;
  };

  // Takes the last letters out of a new plan if the steps of all would not fit into about one batch.
  static void limit(partition::MovePlan& plan, const partition::StepTable& table);

  // Call it until the result is_read(). The result has no steps.
  ReadSteps read(const PartitionHost& host, const partition::MovePlan& plan, WakeUp* wake_up);
  // It is null for a job without steps.
  const OfJob* find(Offset job) const;

 private:
  StepsReader reader_;
  std::map<Offset, OfJob> jobs_;
};

}  // namespace kontiki::broker
