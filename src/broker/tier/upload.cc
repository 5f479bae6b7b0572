#include "broker/tier/upload.h"

#include "broker/log/cursor.h"
#include "broker/log/object_dates.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "model/copied_batch.h"
#include "model/era.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kUploadStepBytes = 128u << 10;

// A log that a recovery has begun anew starts with a gap. An object that covered it would hide the objects of the lost log
// from a restore.
Offset first_offset_of_upload(const PartitionHost& host) {
  if (has_expired_behind_objects(host)) return host.partition().tier().end();
  Offset first = next_upload_of(host);
  if (!host.partition().tier().rows().empty()) return first;
  for (const OffsetGap& gap : host.partition().gaps().all())
    if (gap.from <= first) first = std::max(first, gap.to);
  return first;
}

// The log dates a batch by its records. The header may be wrong if a mirror or an older version has stored the batch.
void add_with_date(ObjectWriter& writer, const RecordBatchView& batch, std::int64_t date_ms) {
  if (batch.is_log_append_time() || std::max<std::int64_t>(batch.max_timestamp(), -1) == date_ms)
    return writer.add(batch);
  const Slice dated = with_max_timestamp(batch, date_ms);
  writer.add(*RecordBatchView::parse(dated.bytes()));
}

}  // namespace

ObjectId first_object_id_of_era(Term term) {
  return make_object_id(Term(era_of(term) * kSkippedTerms), 0);
}

Offset next_upload_of(const PartitionHost& host) {
  return std::max(host.partition().tier().end(), host.partition_log().local_start());
}

// Behind an object of an earlier era, such a gap may be a lost object instead. That must stay an error.
bool has_expired_behind_objects(const PartitionHost& host) {
  const partition::Tier& tier = host.partition().tier();
  return !tier.rows().empty() && tier.end() < next_upload_of(host) &&
         tier.last_id() >= first_object_id_of_era(host.replica()->term());
}

Upload::Upload(PartitionHost& host, std::string folder, Done done)
    : Errand(host.shard(), std::move(done)),
      log_id_(host.id()),
      term_(host.replica()->term()),
      folder_(std::move(folder)),
      name_{.first = first_offset_of_upload(host),
            .end = std::max(first_offset_of_upload(host), next_upload_of(host)),
            .id = make_object_id(term_, shard_.prng().next()),
            .previous = host.partition().tier().last_id()} {
  shard_.executor().post(wake_up_.set());
}

std::int64_t Upload::unanswered_us() const {
  return put_us_ ? shard_.clock().monotonic_us() - *put_us_ : 0;
}

// Damage or a trim ends the object before the records that cannot be read.
void Upload::read() {
  const PartitionHost* host = leader_in(log_id_, term_);
  if (host == nullptr) return finish(false);
  const PartitionLog records = host->partition_log();
  const Stretch stretch = Cursor(records, name_.end, Isolation::kReadCommitted, &wake_up_)
                              .next({.step_bytes = kUploadStepBytes, .is_only_pass = true});
  if (stretch.pending) return;
  if (!stretch.was_read()) return put();
  for (const Entry& entry : stretch.batches) {
    const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
    if (records.has_records(batch, Isolation::kReadCommitted)) {
      is_full_ = !writer_.has_room(batch.size(), shard_.options().tier.object_bytes);
      if (is_full_) return put();
      add_with_date(writer_, batch, entry.header.max_timestamp);
    }
    read_bytes_ += batch.size();
    name_.end = entry.header.next_offset();
  }
  name_.end = stretch.end;
  if (!stretch.more) return put();
  shard_.executor().post(wake_up_.set());
}

void Upload::put() {
  if (name_.end == name_.first || !may_change_bucket(shard_)) return finish(false);
  name_.newest_ms = writer_.newest_ms();
  name_.id = id_with_check_digits(name_);
  std::vector<std::string> parts = std::move(writer_).finish(name_);
  partition::AddObject add{{.name = name_, .bytes = 0}};
  for (const std::string& part : parts) add.row.bytes += part.size();
  put_us_ = shard_.clock().monotonic_us();
  store().put(folder_ + name_.text(), std::move(parts), shard_.executor(),
              lifetime_.guard([this, add](const Result<void, env::ObjectError>& written) {
                put_us_.reset();
                if (!written) return fail(written.error());
                shard_.metrics().tier.uploaded_bytes += add.row.bytes;
                commit(log_id_, term_, add);
              }));
}

}  // namespace kontiki::broker
