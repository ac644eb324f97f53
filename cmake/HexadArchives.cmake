# gRPC, protobuf, Abseil and RocksDB are linked from Debian's archives, not from its shared libraries
# (docs/internals/decisions/0015-link-the-commit-paths-libraries-statically.md).
option(HEXAD_ARCHIVES "Link gRPC, protobuf, Abseil and RocksDB into the programs: faster, but apt does not update them" ON)
if(HEXAD_SANITIZE) # TSan tells what it has not instrumented by the library that it stands in
  set(HEXAD_ARCHIVES OFF)
endif()
if(NOT HEXAD_ARCHIVES)
  add_library(hexad::rocksdb ALIAS RocksDB::rocksdb-shared)
  return()
endif()
add_library(hexad::rocksdb ALIAS RocksDB::rocksdb)

# The packages of the other three describe their shared libraries alone. The archives lie beside those.
get_directory_property(imported IMPORTED_TARGETS)
list(FILTER imported INCLUDE REGEX "^(gRPC|absl|protobuf)::")
foreach(target ${imported})
  foreach(property IMPORTED_LOCATION IMPORTED_LOCATION_NONE IMPORTED_LOCATION_RELEASE)
    get_target_property(shared ${target} ${property})
    if(NOT shared MATCHES "^(.*)\\.so[.0-9]*$")
      continue()
    endif()
    if(NOT EXISTS ${CMAKE_MATCH_1}.a)
      message(FATAL_ERROR "There is no ${CMAKE_MATCH_1}.a beside ${shared}; configure with -DHEXAD_ARCHIVES=OFF")
    endif()
    set_target_properties(${target} PROPERTIES ${property} ${CMAKE_MATCH_1}.a)
  endforeach()
endforeach()
