// Registry: the schemas of the cluster, with their subjects, versions and settings. It parses no schema. A part of Cluster,
// whose copies share the packed texts. See docs/design/gateway.md.
#pragma once

#include "base/bytes_io.h"
#include "base/result.h"
#include "model/schema_page.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::metadata {

using SchemaVerdict = Result<void, SchemaRefusal>;

// The checks that need no state.
SchemaVerdict check_subject_name(std::string_view subject);
SchemaVerdict check_form(const SchemaSettings& settings);
SchemaVerdict check_form(const std::vector<SchemaReference>& references);
SchemaVerdict check_form(const SchemaChange& change);

class Registry {
 public:
  struct Version {
    std::int32_t id = 0;
    bool is_deleted = false;
    friend bool operator==(const Version&, const Version&) = default;
  };
  struct Subject {
    SchemaSettings settings = {};
    std::int32_t last_version = 0;                  // Invariant: no version that it ever had is higher.
    std::int64_t revision = 0;                      // of the registry at its last change
    std::map<std::int32_t, Version> versions = {};  // Invariant: the schema of each exists.

    std::int32_t latest() const;  // that is not deleted; 0 if there is none
    friend bool operator==(const Subject&, const Subject&) = default;
  };
  using Subjects = std::map<std::string, Subject, std::less<>>;  // the empty name has the global settings
  using Place = std::pair<std::string, std::int32_t>;            // a subject and a version

  // From kLevelOfSkippedNumbers on, a mirror may give a version another id. The former schema moves to a new, deleted version.
  SchemaVerdict check(const SchemaChange& change, std::uint32_t level = 0) const;
  void apply(const SchemaChange& change);  // requires that check() passes
  void skip_ids(std::int32_t further = 0);
  void skip_versions(std::int32_t further = 0);  // of each subject that has had one

  // A mirror copies schemas unless it is told not to. After its first page, the registry takes changes only from mirrors.
  bool is_copied_by(const Uuid& mirror) const { return !opted_out_.contains(mirror); }
  bool follows(const Uuid& mirror) const { return followed_.contains(mirror); }
  void set_copying(const Uuid& mirror, bool copies);
  void forget_mirror(const Uuid& mirror);

  const Subjects& subjects() const { return subjects_; }
  const Subject& subject(std::string_view name) const;  // an empty one if it is unknown
  const Version* version(const Place& place) const;
  const StoredSchema* schema(std::int32_t id) const;
  std::vector<std::int32_t> ids_of(const Uuid& guid) const;  // an import may bring several
  const std::set<Place>& places_of(std::int32_t id) const;
  const std::set<std::int32_t>& referrers_of(const Place& place) const;
  bool has(const std::string& name, std::int32_t id) const;  // also in a deleted version
  // The version that a registration has made, or has found.
  std::optional<SchemaVersion> registered(const SchemaChange& change) const;
  std::int64_t revision() const { return revision_; }
  std::int64_t revision_of(std::string_view name) const;  // it also rises with the global settings
  std::int32_t highest_id() const { return highest_id_; }
  std::size_t size() const { return schemas_.size(); }
  std::size_t bytes() const { return bytes_; }

  bool is_blank() const { return revision_ == 0 && opted_out_.empty(); }
  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // into a blank one; it checks the invariants
  friend bool operator==(const Registry&, const Registry&) = default;

 private:
  SchemaVerdict check_registration(const SchemaChange& change, std::string_view mode) const;
  SchemaVerdict check_deletion(const SchemaChange& change) const;
  SchemaVerdict check_settings(const SchemaChange& change) const;
  SchemaVerdict check_page(const SchemaPage& page, bool may_move = false) const;
  SchemaPage page_of(const SchemaChange& registration) const;
  void add(const SchemaPage& page);
  void vacate(const SchemaVersion& wanted, Subject& its);
  void remove(const SchemaChange& change);
  Subject& touch(const std::string& name);
  void index(const StoredSchema& added);
  void index(const Place& place, std::int32_t id);
  void unindex(const Place& place, std::int32_t id);

  std::int64_t revision_ = 0;                     // counts the changes
  std::int32_t highest_id_ = 0;                   // Invariant: no id that was ever given is higher.
  std::map<std::int32_t, StoredSchema> schemas_;  // Invariant: each has a version.
  Subjects subjects_;
  std::set<Uuid> followed_;   // mirrors; bounded by kMirrorsMax
  std::set<Uuid> opted_out_;  // likewise

  // Derived from the above.
  std::set<std::pair<Uuid, std::int32_t>> guids_;
  std::map<std::int32_t, std::set<Place>> places_;
  std::map<Place, std::set<std::int32_t>> referrers_;  // an import may refer to a version that is missing
  std::size_t bytes_ = 0;                              // bounded by kSchemasBytesMax
};

}  // namespace kontiki::metadata
