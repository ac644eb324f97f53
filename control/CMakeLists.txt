# `hexad recover`, after a lost quorum. It uses only its two ports, so the simulator runs it too.
file(GLOB recovery_sources CONFIGURE_DEPENDS recovery/*.cc)
hexad_library(hexad_recovery SOURCES ${recovery_sources}
              LINK hexad_repair hexad_compute_host hexad_storage_node_core nlohmann_json::nlohmann_json)
