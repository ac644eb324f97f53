# Backups and mirrors reach a cluster through replication/follow/site.h alone: the simulator links them too.
file(GLOB follow_sources CONFIGURE_DEPENDS follow/*.cc)
hexad_library(hexad_follow SOURCES ${follow_sources} LINK hexad_follow_core hexad_compute_engine absl::synchronization)
hexad_library(hexad_grpc_site SOURCES follow/grpc/grpc_site.cc LINK hexad_follow hexad_compute_host)

file(GLOB core_sources CONFIGURE_DEPENDS core/*.cc)
hexad_library(hexad_replication_core SOURCES ${core_sources} LINK hexad_follow_core)

file(GLOB mirror_sources CONFIGURE_DEPENDS mirror/*.cc)
hexad_library(hexad_mirror SOURCES ${mirror_sources} LINK hexad_replication_core hexad_follow)

file(GLOB backup_sources CONFIGURE_DEPENDS backup/*.cc)
hexad_library(hexad_backup SOURCES ${backup_sources} LINK hexad_replication_core hexad_mirror)

file(GLOB backup_store_sources CONFIGURE_DEPENDS store/*.cc)
hexad_library(hexad_backup_store SOURCES ${backup_store_sources}
              LINK hexad_base absl::statusor absl::str_format OpenSSL::Crypto PkgConfig::backup_store)
hexad_optimise_less(hexad_backup_store) # the libraries do its work
