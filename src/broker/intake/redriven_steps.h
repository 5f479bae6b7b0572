// A job that a redrive, a merge or a restore brings has its steps in a header. The stored job keeps that header, so no
// backup and no mirror's copy has the job without its steps. Pure. See docs/design/steps.md.
#pragma once

#include "model/record_batch.h"
#include "multiraft/replica.h"

#include <cstddef>
#include <string>
#include <vector>

namespace kontiki::broker::intake {

// The result has a SaveSteps for each job of the batch that brings steps. They are proposed ahead of the batch, which has
// its offsets already. The header counts only in a moved or a restored batch.
std::vector<multiraft::Proposal> redriven_steps(const RecordBatchView& stored, const std::string& queue);

// A restored batch may exceed max.message.bytes by so many bytes, which are the steps of its jobs or letters.
std::size_t restored_step_bytes(const RecordBatchView& batch);

}  // namespace kontiki::broker::intake
