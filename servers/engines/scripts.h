// The text of each file in scripts/: no_pool.sh is kNoPoolScript. CMake generates the definitions.
// CommandToServe (serve_script.h) concatenates its variables and these parts, in this order.
#pragma once

namespace hexad::servers {

// One of the two.
extern const char kPoolScript[];
extern const char kNoPoolScript[];

extern const char kEndpointScript[];
extern const char kUserFilterScript[];
extern const char kLibraryScript[];
extern const char kMaintenanceScript[];

// Options and logins: the common parts, and then those of one engine.
extern const char kOptionsScript[];
extern const char kLoginsScript[];
extern const char kPostgresOptionsScript[];
extern const char kPostgresLoginsScript[];
extern const char kMysqlFamilyOptionsScript[];
extern const char kMysqlFamilyLoginsScript[];
extern const char kRedisOptionsScript[];
extern const char kRedisLoginsScript[];

// Those of one engine: Engine::script.
extern const char kPostgresScript[];
extern const char kPostgresCloneScript[];
extern const char kPostgresMaintenanceScript[];
extern const char kPostgresReplicaScript[];
extern const char kPostgresWalScript[];
extern const char kPostgresIdentityScript[];
extern const char kPostgresParallelQueryScript[];
extern const char kMysqlFamilyScript[];
extern const char kMysqlMaskScript[];
extern const char kMariadbScript[];
extern const char kMysqlScript[];
extern const char kRedisScript[];
extern const char kRedisReplicaScript[];
extern const char kRedisRoleScript[];
extern const char kRedisShardScript[];

extern const char kStepsScript[];

}  // namespace hexad::servers
