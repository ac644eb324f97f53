file(GLOB files_sources CONFIGURE_DEPENDS core/*.cc)
hexad_library(hexad_files_core SOURCES ${files_sources} LINK hexad_compute_core)

# What a mount does with its volume: a process has it behind FUSE, and the simulator behind its clients.
file(GLOB mounted_sources CONFIGURE_DEPENDS mount/mounted_files*.cc)
hexad_library(hexad_mounted_files SOURCES ${mounted_sources}
              LINK hexad_files_core hexad_compute_engine absl::synchronization spdlog::spdlog)

file(GLOB mount_sources CONFIGURE_DEPENDS mount/*.cc mount/lease/*.cc)
list(FILTER mount_sources EXCLUDE REGEX "/(main|mounted_files.*)\\.cc$")
hexad_library(hexad_files_mount SOURCES ${mount_sources}
              LINK hexad_mounted_files hexad_compute_host hexad_compute_io hexad_topology hexad_process absl::synchronization
                   spdlog::spdlog PkgConfig::fuse3 Threads::Threads
              APART mount/placeholder.cc # the kernel's FUSE header instead of libfuse's
                    "mount/opened_volume.cc mount/lease/command_lease.cc") # they alone need the engine's host
file(GLOB mount_service_sources CONFIGURE_DEPENDS mount/service/*.cc)
hexad_library(hexad_mount_service SOURCES ${mount_service_sources} LINK hexad_files_mount hexad_compute_host hexad_proto
                                                                     hexad_process_tls)

# The storage under a PostgreSQL replica.
file(GLOB overlay_core_sources CONFIGURE_DEPENDS overlay/core/*.cc)
hexad_library(hexad_overlay_core SOURCES ${overlay_core_sources} LINK hexad_quorum)
hexad_library(hexad_overlay_control SOURCES overlay/control/overlay_control.cc LINK hexad_overlay_core)
file(GLOB overlay_sources CONFIGURE_DEPENDS overlay/*.cc)
hexad_library(hexad_overlay SOURCES ${overlay_sources} LINK hexad_overlay_control hexad_files_core absl::synchronization)
file(GLOB overlay_mount_sources CONFIGURE_DEPENDS overlay/mount/*.cc)
hexad_library(hexad_overlay_mount SOURCES ${overlay_mount_sources} LINK hexad_overlay hexad_files_mount)

add_executable(hexad-mount mount/main.cc)
target_link_libraries(hexad-mount PRIVATE hexad_mount_service hexad_overlay_mount hexad_compute_host hexad_process CLI11::CLI11)
