# The wire: generated messages and services (into the build tree), and the codec between them and the
# plain structs of quorum/.
set(protos node segment compute mount)
set(generated)
foreach(name ${protos})
  set(out ${PROJECT_BINARY_DIR}/proto/${name})
  add_custom_command(
    OUTPUT ${out}.pb.cc ${out}.pb.h ${out}.grpc.pb.cc ${out}.grpc.pb.h
    COMMAND protobuf::protoc -I ${PROJECT_SOURCE_DIR} --cpp_out=${PROJECT_BINARY_DIR}
            --grpc_out=${PROJECT_BINARY_DIR} --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN}
            proto/${name}.proto
    DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}.proto
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    VERBATIM)
  list(APPEND generated ${out}.pb.cc ${out}.grpc.pb.cc)
endforeach()

add_custom_target(hexad_proto_sources DEPENDS ${generated}) # all that clang-tidy needs

# Not under hexad_flags: generated code answers to its generator's warnings.
# The services are compiled as one source. The messages cannot be: their private names collide.
list(FILTER generated EXCLUDE REGEX "\\.grpc\\.pb\\.cc$")
list(TRANSFORM protos REPLACE ".+" "#include \"proto/\\0.grpc.pb.cc\"\n" OUTPUT_VARIABLE includes)
string(JOIN "" includes ${includes})
file(CONFIGURE OUTPUT services.cc CONTENT "${includes}")
add_library(hexad_proto_generated STATIC ${generated} ${CMAKE_CURRENT_BINARY_DIR}/services.cc)
add_dependencies(hexad_proto_generated hexad_proto_sources)
target_include_directories(hexad_proto_generated SYSTEM PUBLIC $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}>)
target_link_libraries(hexad_proto_generated PUBLIC gRPC::grpc++ protobuf::libprotobuf)

hexad_library(hexad_proto DIRECTORIES . tls EXCEPT tls/program_tls.cc
              LINK hexad_quorum hexad_proto_generated absl::synchronization absl::cleanup OpenSSL::SSL
              APART release.cc) # tests/release replaces it
target_compile_definitions(hexad_proto PRIVATE HEXAD_VERSION="${PROJECT_VERSION}")

set(commit ${CMAKE_CURRENT_BINARY_DIR}/commit.cc)
add_custom_target(hexad_commit BYPRODUCTS ${commit} VERBATIM
                  COMMAND ${CMAKE_COMMAND} -D SOURCE=${PROJECT_SOURCE_DIR} -D OUTPUT=${commit}
                          -P ${PROJECT_SOURCE_DIR}/cmake/WriteCommit.cmake)
target_sources(hexad_proto PRIVATE ${commit})

if(PROJECT_IS_TOP_LEVEL) # the flag --tls of the server programs
  hexad_library(hexad_program_tls SOURCES tls/program_tls.cc LINK hexad_proto hexad_metrics spdlog::spdlog)
endif()
