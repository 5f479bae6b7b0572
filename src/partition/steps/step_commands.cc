#include "partition/steps/step_commands.h"

#include "base/fields.h"
#include "share/fields.h"

namespace kontiki::partition {
namespace {

struct SaveStepsFields {
  static void fields(auto& io, Is<JobSteps> auto& self) { io.by(self, kontiki::write, kontiki::read); }
  static void fields(auto& io, Is<SaveSteps> auto& self) {
    io(self.group, self.job, self.steps, self.awaited, self.failed, self.ended, self.wakes,
       self.earlier_steps);
    io.require(!self.group.empty() && share::is_stored_offset(self.job));
  }
};

}  // namespace

void write(ByteWriter& out, const SaveSteps& save) {
  write_fields(out, SaveStepsFields{}, save);
}

bool read(ByteReader& in, SaveSteps& save) {
  return read_fields(in, SaveStepsFields{}, save);
}

}  // namespace kontiki::partition
