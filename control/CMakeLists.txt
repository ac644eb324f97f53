# `hexad recover`: after a lost quorum.
file(GLOB recovery_sources CONFIGURE_DEPENDS recovery/*.cc)
hexad_library(hexad_recovery SOURCES ${recovery_sources} LINK hexad_launcher_repair hexad_storage_node_core)
