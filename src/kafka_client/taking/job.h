// A job that a worker has taken, and the worker's verdict on it. Values.
#pragma once

#include "kafka/messages/take_jobs.h"
#include "kafka_client/taking/receipt.h"
#include "model/job_step.h"
#include "model/priority.h"
#include "records/record_view.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

inline constexpr std::int32_t kJobsAtOnceMax = 10'000;  // of a take, and of a settle
inline constexpr std::int32_t kLockMsMax = kafka::TakeJobsRequest::kLockMsMax;

struct Job {
  records::RecordView record = {};          // topic, partition, offset, timestamp_ms, key, value, headers
  Receipt receipt = {};                     // receipt.deliveries counts this delivery too
  std::shared_ptr<const void> memory = {};  // that `record` points into
  std::optional<bool> is_last_try = {};     // none: the leader does not tell
  std::optional<Priority> priority = {};    // none: the queue has no priorities
  // Only a last try that follows another one has it, and only if the leader tells it. See share/spare_try.h.
  std::optional<bool> is_suspect = {};
  bool has_steps = false;
  // These are the bytes of encode_steps(). They are empty unless the take has brought the steps.
  Slice steps = {};
};

struct Verdict {
  enum class Kind : std::int8_t {
    kAccept = 1,
    kRelease = 2,
    kReject = 3,
    kExtend = 4,
    kGiveBack = 5,  // a release that costs no try, and has no wait unless `ms` names one
  };
  Receipt receipt = {};
  Kind kind = Kind::kAccept;
  // kExtend: the lock ends so long from now. kRelease: the wait. None: the queue's lock time or back-off.
  std::optional<std::int64_t> ms = {};
  std::string reason = {};   // for the dead letter of a kReject, or of a kRelease that uses up the last try
  std::string output = {};   // likewise: the longer text of the error
  bool keeps_place = false;  // kGiveBack: the job does not go behind the other ready ones
  std::optional<Slice> result = {};    // kAccept
  std::string result_error = {};       // kAccept: why there is no result
  std::optional<Slice> progress = {};  // kExtend
  // If the job becomes a dead letter, its redrive repeats these waits and calls. A saved error is forgotten at once.
  std::vector<kafka::SettleJobsRequest::FailedStep> failed_steps = {};
  std::int16_t tries = 0;  // kRelease: the job's handler allows so many tries, if the queue has fewer
};

// What the leader made of a verdict.
enum class Ruling : std::int8_t {
  // The acceptance is done, but the job was cancelled before.
  kDoneButCancelled = -1,
  kDone = 0,
  kDoneLate = 1,   // the lock had ended, and nobody had got the job since
  kRepeated = 2,   // the same verdict on this receipt was done before
  kOvertaken = 3,  // another take has got the job since
  kClosed = 4,     // the job is finished in another way: by another verdict, as a dead letter, or by a purge
};

}  // namespace kontiki::kafka_client
