# Ring 0: no threads, clocks, files, sockets or libraries that use them.
file(GLOB base_sources CONFIGURE_DEPENDS base/*.cc)
hexad_library(hexad_base SOURCES ${base_sources} LINK absl::status absl::statusor absl::strings)

file(GLOB quorum_sources CONFIGURE_DEPENDS *.cc log/*.cc sets/*.cc writer/*.cc)
hexad_library(hexad_quorum SOURCES ${quorum_sources} LINK hexad_base lz4)
