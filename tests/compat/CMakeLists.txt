# What others measure: scripts in sqllogictest's format, and SQLite's own suites (CONTRIBUTING.md).
find_package(OpenSSL REQUIRED)
hexad_library(hexad_test_script SOURCES parse_script.cc check_script.cc made_script.cc
              LINK hexad_quorum OpenSSL::Crypto absl::status absl::statusor absl::strings
                   absl::str_format)
hexad_test_code(hexad_test_script)
hexad_tests(LABELS compat LINK hexad_test_script)
hexad_test_needs(compat_sqllogic_test SOURCES sqlite_answerer.cc)
hexad_test_needs(compat_sqllogic_test LINK hexad_compute_sql PkgConfig::libpq)
# PostgreSQL beside the endpoint: postgresql/compare.py.
hexad_test_needs(compat_postgresql_test LINK hexad_compute_sql PkgConfig::libpq)
hexad_run_in(asan compat.sqllogic_test compat.postgresql_test compat.test_script_test)

# Linked into SQLite's own programs by tests/compat/*.sh; not part of any test program here.
hexad_library(hexad_suite_vfs SOURCES mirrored_volume.cc suite_vfs.cc
              LINK hexad_compute_vfs hexad_compute_engine)
