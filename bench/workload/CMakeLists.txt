# What `hexad bench` does to a volume, and how what it did is proved afterwards.
hexad_library(hexad_workload DIRECTORIES .
              LINK hexad_compute_engine nlohmann_json::nlohmann_json)
