include(HexadTests)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/bin)
file(MAKE_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

add_library(hexad_together_main STATIC together_main.cc)
target_link_libraries(hexad_together_main PRIVATE hexad_flags GTest::gmock)

if(HEXAD_SANITIZE STREQUAL thread)
  add_library(hexad_tsan_order OBJECT tsan/absl_mutex.cc tsan/grpc_queues.cc)
  set_target_properties(hexad_tsan_order PROPERTIES UNITY_BUILD OFF)
  target_link_libraries(hexad_tsan_order PRIVATE hexad_flags absl::synchronization gRPC::grpc)
endif()

foreach(folder unit paper contract sim cluster fuzz compat console install bench docs)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
