// The hooks outside the simulator. They are weak, so that the simulator can link its own against the
// very objects that the programs are made of.
#include "quorum/base/marks.h"

namespace hexad::marks {

[[gnu::weak]] size_t Register(const char* /*name*/) { return 0; }
[[gnu::weak]] void Reach(size_t /*mark*/) {}
[[gnu::weak]] bool Buggify(const char* /*name*/) { return false; }

}  // namespace hexad::marks
