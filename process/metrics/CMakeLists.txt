# Counters, gauges and histograms of a process, served to Prometheus.
hexad_library(hexad_metrics DIRECTORIES .
              LINK prometheus-cpp::pull absl::status absl::statusor absl::strings)
