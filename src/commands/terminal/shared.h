// The parts of toolkit/ that client commands use, under names of this module.
#pragma once

#include "toolkit/admin_calls.h"
#include "toolkit/client.h"
#include "toolkit/client_config.h"
#include "toolkit/cluster_info.h"
#include "toolkit/files.h"
#include "toolkit/java_properties.h"
#include "toolkit/json.h"
#include "toolkit/line_reader.h"
#include "toolkit/offsets.h"
#include "toolkit/progress.h"
#include "toolkit/range_reader.h"
#include "toolkit/rdkafka.h"
#include "toolkit/record_format.h"
#include "toolkit/refusal.h"
#include "toolkit/session.h"
#include "toolkit/shared.h"
#include "toolkit/stored_headers.h"
#include "toolkit/table.h"
#include "toolkit/times.h"
#include "toolkit/token_settings.h"
#include "toolkit/waiting_messages.h"

namespace kontiki::commands {

namespace json = boost::json;

using toolkit::BrokerInfo, toolkit::Client, toolkit::ClientConfig, toolkit::ClusterInfo, toolkit::Command,
    toolkit::ExitCode, toolkit::Failure, toolkit::Handle, toolkit::Headers, toolkit::Io, toolkit::JsonFields,
    toolkit::LibrarySettings, toolkit::LineReader, toolkit::Message, toolkit::MetadataHandle,
    toolkit::NamedValues, toolkit::NewFile, toolkit::OffsetKind, toolkit::OffsetRange, toolkit::OffsetRanges,
    toolkit::OpenFile, toolkit::Outcome, toolkit::Owned, toolkit::PartitionInfo, toolkit::PartitionList,
    toolkit::Progress, toolkit::Queue, toolkit::RangeWatch, toolkit::RecordView, toolkit::Session,
    toolkit::SteadyClock, toolkit::Syntax, toolkit::Table, toolkit::TokenSettings, toolkit::TopicHandle,
    toolkit::TopicInfo, toolkit::TopicPartition, toolkit::TopicToCreate, toolkit::Trouble;

using toolkit::append_formatted, toolkit::byte_rate_text, toolkit::catch_interrupts, toolkit::check_format,
    toolkit::choose_partitions, toolkit::client_config, toolkit::count_of, toolkit::create_topic,
    toolkit::denial_of, toolkit::describe, toolkit::due_time_in, toolkit::exit_code_of, toolkit::fail,
    toolkit::failed, toolkit::failure_of, toolkit::first_place_in, toolkit::header_in, toolkit::info_of,
    toolkit::interrupted, toolkit::join, toolkit::kFormatHelp, toolkit::kJsonLineBytesMax,
    toolkit::kNewPartitionsPeriod, toolkit::kReachTimeout, toolkit::kReachUs, toolkit::kTimeForms,
    toolkit::library_settings, toolkit::log_ranges, toolkit::next_delayed_page, toolkit::number_json,
    toolkit::number_text, toolkit::offsets_of_last, toolkit::open_input, toolkit::or_dash,
    toolkit::parse_json, toolkit::parse_time, toolkit::partitions_in, toolkit::print_json,
    toolkit::print_rows, toolkit::printable, toolkit::query_offsets, toolkit::query_offsets_at,
    toolkit::read_client_config, toolkit::read_ranges, toolkit::refused, toolkit::require_share_groups,
    toolkit::set_client_config, toolkit::set_due_time, toolkit::set_first_place, toolkit::take_time,
    toolkit::time_text, toolkit::to_json_line, toolkit::unescaped, toolkit::view_of, toolkit::wall_clock_ms,
    toolkit::write_file;

}  // namespace kontiki::commands
