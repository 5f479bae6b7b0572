// The Companion that copies the schemas of a Kontiki with their ids. See docs/design/gateway.md.
#pragma once

#include <memory>

namespace kontiki::mirror {

class Companion;
struct Work;

std::unique_ptr<Companion> make_schema_keeper(Work& work);

}  // namespace kontiki::mirror
