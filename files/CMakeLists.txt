# Ring 0.
hexad_library(hexad_files_core DIRECTORIES core overlay/core LINK hexad_compute_core)

# What a mount does with its volume: hexad-mount has it behind FUSE, and the simulator behind its clients.
file(GLOB mounted_files CONFIGURE_DEPENDS mount/mounted_files*.cc mount/lineage.cc)
hexad_library(hexad_files DIRECTORIES overlay overlay/control SOURCES ${mounted_files}
              LINK hexad_files_core hexad_compute_engine spdlog::spdlog)

hexad_library(hexad_files_mount DIRECTORIES mount mount/lease mount/scan mount/service overlay/mount EXCEPT ${mounted_files}
              LINK hexad_files hexad_compute_host hexad_process hexad_program_tls PkgConfig::fuse3
              APART mount/placeholder.cc) # includes the kernel's FUSE header instead of libfuse's

add_executable(hexad-mount mount/main.cc)
target_link_libraries(hexad-mount PRIVATE hexad_files_mount hexad_storage_accept CLI11::CLI11)
