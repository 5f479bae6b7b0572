// The parts of toolkit/ that backups use, under names of this module.
#pragma once

#include "toolkit/admin_calls.h"
#include "toolkit/cluster_info.h"
#include "toolkit/files.h"
#include "toolkit/json.h"
#include "toolkit/line_reader.h"
#include "toolkit/offsets.h"
#include "toolkit/progress.h"
#include "toolkit/range_reader.h"
#include "toolkit/record_format.h"
#include "toolkit/refusal.h"
#include "toolkit/session.h"
#include "toolkit/shared.h"
#include "toolkit/stored_headers.h"
#include "toolkit/table.h"
#include "toolkit/times.h"
#include "toolkit/waiting_messages.h"

namespace kontiki::backup {

namespace json = boost::json;

using toolkit::ClusterInfo, toolkit::ExitCode, toolkit::Failure, toolkit::Io, toolkit::JsonFields,
    toolkit::LineReader, toolkit::NamedValues, toolkit::NewFile, toolkit::OffsetRange, toolkit::OffsetRanges,
    toolkit::OpenFile, toolkit::Outcome, toolkit::Progress, toolkit::RangeWatch, toolkit::RecordView,
    toolkit::RecordVisitor, toolkit::Session, toolkit::SteadyClock, toolkit::Syntax, toolkit::TopicIds,
    toolkit::TopicInfo, toolkit::TopicPartition, toolkit::WaitingMessages;

using toolkit::catch_interrupts, toolkit::count_of, toolkit::create_topic, toolkit::due_time_in,
    toolkit::failed, toolkit::first_place_in, toolkit::header_in, toolkit::interrupted,
    toolkit::kJsonLineBytesMax, toolkit::log_ranges, toolkit::open_input, toolkit::parse_json,
    toolkit::parse_time, toolkit::partitions_in, toolkit::print_json, toolkit::printable,
    toolkit::read_ranges, toolkit::refused, toolkit::require_share_groups, toolkit::set_due_time,
    toolkit::set_first_place, toolkit::time_text, toolkit::to_json_line, toolkit::topic_ids_of,
    toolkit::wall_clock_ms, toolkit::write_file;

}  // namespace kontiki::backup
