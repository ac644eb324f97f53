// The text of each file in scripts/: no_pool.sh is kNoPoolScript. CMake generates the definitions.
// CommandToServe (serve_script.h) concatenates its variables and these parts, in this order.
#pragma once

namespace hexad::launcher {

// One of the two.
extern const char kPoolScript[];
extern const char kNoPoolScript[];

extern const char kLibraryScript[];
extern const char kMaintenanceScript[];

// Those of one engine: Engine::script.
extern const char kPostgresScript[];
extern const char kPostgresMaintenanceScript[];
extern const char kPostgresReplicaScript[];
extern const char kMysqlFamilyScript[];
extern const char kMariadbScript[];
extern const char kMysqlScript[];
extern const char kRedisScript[];
extern const char kRedisReplicaScript[];
extern const char kRedisShardScript[];

extern const char kStepsScript[];

}  // namespace hexad::launcher
