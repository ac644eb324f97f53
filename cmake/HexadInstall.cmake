# What `cmake --install build` and the Debian package (cluster-scripts/package) put below their prefix:
#
#   lib/hexad/        programs, modules and libraries; programs look for each other where they stand themselves
#   bin/              links to the programs that people call
#   include/hexad/    compute/engine.h, and what it includes
#   lib/cmake/hexad/  find_package(hexad)
#   lib/systemd/      the units that `hexad join` enables
#   share/            the manual, man pages, completion, the licence, alert rules and a dashboard
#
# All of it is made by the target `programs`, and by `all`.
set(called hexad hexad-storage-node hexad-compute hexad-mount hexad-sim)
install(TARGETS ${called} hexad-bench-floor hexad-relay hexad_faults_preload hexad_sqlite hexad_user_filter
        RUNTIME DESTINATION lib/hexad LIBRARY DESTINATION lib/hexad)

set(made ${PROJECT_BINARY_DIR}/installed)
file(MAKE_DIRECTORY ${made}/bin)
foreach(program ${called})
  file(CREATE_LINK ../lib/hexad/${program} ${made}/bin/${program} SYMBOLIC)
  add_custom_command(
    OUTPUT ${made}/${program}.1.gz
    COMMAND ${PROJECT_SOURCE_DIR}/cmake/man_page $<TARGET_FILE:${program}> ${made}/${program}.1.gz
    DEPENDS ${program} ${PROJECT_SOURCE_DIR}/cmake/man_page
    VERBATIM)
  list(APPEND man_pages ${made}/${program}.1.gz)
endforeach()
add_custom_target(man_pages ALL DEPENDS ${man_pages})
add_dependencies(programs man_pages)
install(DIRECTORY ${made}/bin DESTINATION .)
install(FILES ${man_pages} DESTINATION share/man/man1)

install(DIRECTORY cluster-scripts/deploy/monitoring DESTINATION share/hexad)
# To build parallel query's module for another server.
install(DIRECTORY servers/parallel_query DESTINATION share/hexad/servers)
install(FILES quorum/scan/format.h DESTINATION share/hexad/quorum/scan)
install(FILES files/mount/scan/ioctls.h DESTINATION share/hexad/files/mount/scan)
install(FILES cli/completion/hexad.bash DESTINATION share/bash-completion/completions RENAME hexad)
foreach(folder site-functions vendor-completions) # where zsh looks under /usr/local, and under /usr
  install(FILES cli/completion/_hexad DESTINATION share/zsh/${folder})
endforeach()
install(DIRECTORY cluster-scripts/deploy/systemd/ DESTINATION lib/systemd/system)
install(CODE "set(SOURCE \"${PROJECT_SOURCE_DIR}\")") # for the scripts
install(SCRIPT cmake/install_manual.cmake)
install(FILES cmake/copyright DESTINATION share/doc/hexad)
if(HEXAD_ARCHIVES)
  foreach(package libgrpc-dev libabsl-dev librocksdb-dev libprotobuf-dev) # OPTIONAL: a system may keep no docs
    install(FILES /usr/share/doc/${package}/copyright DESTINATION share/doc/hexad RENAME copyright.${package} OPTIONAL)
  endforeach()
endif()

install(TARGETS hexad_flags hexad_quorum hexad_backtrack hexad_proto_generated hexad_proto hexad_topology hexad_metrics
                hexad_compute_core hexad_compute_engine hexad_compute_host
        EXPORT hexad DESTINATION lib/hexad)
install(EXPORT hexad NAMESPACE hexad:: FILE hexad-targets.cmake DESTINATION lib/cmake/hexad)
install(SCRIPT cmake/install_headers.cmake)
include(CMakePackageConfigHelpers)
configure_file(cmake/hexad-config.cmake.in ${made}/hexad-config.cmake @ONLY)
# compute/engine.h stays compatible, so a program that asks for an earlier release finds this one.
write_basic_package_version_file(${made}/hexad-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${made}/hexad-config.cmake ${made}/hexad-config-version.cmake DESTINATION lib/cmake/hexad)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The Hexad authors <hexad@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "open, Aurora-style storage volume with SQL")
set(CPACK_PACKAGE_DESCRIPTION "\
A compute node ships redo log records, and nothing else, to six storage nodes
in three availability zones. Every volume is an SQL database that can go back
in time and be cloned without copying. `hexad up` starts a cluster here.")
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "ca-certificates, passwd") # backups to S3 over HTTPS; the user hexad-server
set(debian ${PROJECT_SOURCE_DIR}/cluster-scripts/deploy/debian)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${debian}/conffiles ${debian}/postinst ${debian}/prerm ${debian}/postrm)
set(CPACK_INSTALLED_DIRECTORIES ${debian}/etc etc) # only in the package
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "postgresql-client, sqlite3, fuse3") # hexad sql, hexad sqlite, hexad mount
# hexad postgres --pool, and what find_package(hexad) looks for.
set(CPACK_DEBIAN_PACKAGE_SUGGESTS
    "pgbouncer, cmake, g++, libabsl-dev, libgrpc++-dev, liblz4-dev, libprotobuf-dev, libssl-dev, libtomlplusplus-dev, prometheus-cpp-dev")
include(CPack)
