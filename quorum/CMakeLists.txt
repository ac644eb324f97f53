# Ring 0: no threads, clocks, files, sockets or libraries that use them.
hexad_library(hexad_quorum DIRECTORIES . base log sets writer LINK absl::status absl::statusor absl::strings lz4
              APART base/checksum_avx2.cc) # because of its flag
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  set_source_files_properties(base/checksum_avx2.cc PROPERTIES COMPILE_OPTIONS -mavx2 SKIP_PRECOMPILE_HEADERS ON)
endif()
