# Ring 0: no threads, clocks, files, sockets or libraries that use them.
file(GLOB base_sources CONFIGURE_DEPENDS base/*.cc)
list(FILTER base_sources EXCLUDE REGEX "_avx2\\.cc$")
hexad_library(hexad_base SOURCES ${base_sources} LINK absl::status absl::statusor absl::strings)
target_sources(hexad_base PRIVATE base/checksum_avx2.cc) # outside the unity build, because of its flag
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  set_source_files_properties(base/checksum_avx2.cc PROPERTIES COMPILE_OPTIONS -mavx2 SKIP_PRECOMPILE_HEADERS ON)
endif()

file(GLOB quorum_sources CONFIGURE_DEPENDS *.cc log/*.cc sets/*.cc writer/*.cc)
hexad_library(hexad_quorum SOURCES ${quorum_sources} LINK hexad_base lz4)
