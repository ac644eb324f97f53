# How a process begins: libraries, signals, files, log; what its threads tell each other.
hexad_library(hexad_process DIRECTORIES . LINK absl::status absl::statusor absl::strings absl::synchronization spdlog::spdlog)

# The flag --tls of the server programs.
hexad_library(hexad_process_tls SOURCES tls/program_tls.cc LINK hexad_proto hexad_metrics spdlog::spdlog)
