# Ring 0.
hexad_library(hexad_replication_core DIRECTORIES core LINK hexad_compute_core)

# Backups and mirrors reach a cluster through follow/site.h alone, so the simulator runs them too.
hexad_library(hexad_replication DIRECTORIES follow mirror backup LINK hexad_replication_core hexad_compute_engine)

# Their ports, for real clusters and object stores.
hexad_library(hexad_replication_io DIRECTORIES store follow/grpc
              LINK hexad_replication hexad_compute_host hexad_process absl::str_format absl::time
                   nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::backup_store)
hexad_optimise_less(hexad_replication_io) # the libraries do its work
