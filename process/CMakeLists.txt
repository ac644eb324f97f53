# How a process begins: libraries, signals, files, log; what its threads tell each other.
hexad_library(hexad_process DIRECTORIES . machine messages users EXCEPT users/preload.cc users/storage_accept.cc
              APART users/peer_user.cc users/refusals.cc users/user_filter.cc # also in hexad_user_filter
              LINK absl::status absl::statusor absl::strings absl::synchronization spdlog::spdlog)
if(CMAKE_CXX_COMPILER_ID MATCHES Clang) # from version 18, it mangles absl::Cord(std::string&&) unlike Debian's library
  target_compile_options(hexad_process PRIVATE -fclang-abi-compat=17)
endif()

# Field lists for JSON. Its users do not compile the JSON library again.
hexad_library(hexad_json DIRECTORIES json LINK absl::statusor nlohmann_json::nlohmann_json)

# A program that links this admits only a local cluster's owner to its gRPC services.
add_library(hexad_storage_accept OBJECT users/storage_accept.cc)
target_link_libraries(hexad_storage_accept PUBLIC hexad_process)
target_link_options(hexad_storage_accept INTERFACE LINKER:--export-dynamic-symbol=accept4) # for a shared gRPC

# Loaded into stock servers. They may bring another libstdc++, have no sanitizer, and run as another user.
add_library(hexad_user_filter MODULE users/preload.cc users/peer_user.cc users/refusals.cc users/user_filter.cc)
target_link_libraries(hexad_user_filter PRIVATE hexad_flags ${CMAKE_DL_LIBS})
set_target_properties(hexad_user_filter PROPERTIES
                      PREFIX "" OUTPUT_NAME hexad-user-filter
                      LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
target_link_options(hexad_user_filter PRIVATE -static-libstdc++ -static-libgcc
                    LINKER:-z,defs,--gc-sections,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/users/exports.map)
add_custom_command(TARGET hexad_user_filter POST_BUILD COMMAND chmod a+r $<TARGET_FILE:hexad_user_filter>)
if(HEXAD_SANITIZE)
  target_compile_options(hexad_user_filter PRIVATE -fno-sanitize=all)
  target_link_options(hexad_user_filter PRIVATE -fno-sanitize=all)
endif()
