# Ring 0: the node's core. Nothing below it may be linked here.
file(GLOB core_sources CONFIGURE_DEPENDS log/*.cc core/*.cc core/*/*.cc)
hexad_library(hexad_storage_node_core SOURCES ${core_sources} LINK hexad_backtrack)

# Ring 1: the disk's twin in memory, and the plans carried out on either: all that a simulated node
# needs besides its core.
file(GLOB work_sources CONFIGURE_DEPENDS work/*.cc)
hexad_library(hexad_storage_node_memory SOURCES store/memory_segment_store.cc ${work_sources}
              LINK hexad_storage_node_core absl::synchronization)

# Ring 1: the disk, behind its port. Debian builds RocksDB with RTTI, so its listeners can be subclassed.
file(GLOB store_sources CONFIGURE_DEPENDS store/store_*.cc store/rocksdb_*.cc store/wal/wal_*.cc)
hexad_library(hexad_storage_node_store SOURCES ${store_sources}
              LINK hexad_storage_node_memory hexad::rocksdb PkgConfig::isal Threads::Threads)
# RocksDB's calls of `symbol` go to the store's function `replacement`.
function(hexad_replace_in_rocksdb symbol replacement)
  if(HEXAD_ARCHIVES)
    set(options --wrap=${symbol},--defsym=__wrap_${symbol}=${replacement})
  else()
    set(options --export-dynamic-symbol=${symbol},--defsym=${symbol}=${replacement})
  endif()
  target_link_options(hexad_storage_node_store INTERFACE LINKER:--undefined=${replacement},${options})
endfunction()
hexad_replace_in_rocksdb(_ZN7rocksdb6crc32c6ExtendEjPKcm HexadExtendCrc)
hexad_replace_in_rocksdb(
  _ZN7rocksdb19VerifyBlockChecksumENS_12ChecksumTypeEPKcmRKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEEm
  HexadVerifyBlock)

# Ring 0: pointers into value files, and the decisions to copy and delete these files.
file(GLOB value_core_sources CONFIGURE_DEPENDS values/core/*.cc)
hexad_library(hexad_values_core SOURCES ${value_core_sources} LINK hexad_storage_node_core)

# Ring 1: value files, with that store as their index.
file(GLOB value_sources CONFIGURE_DEPENDS values/*.cc)
hexad_library(hexad_storage_node_values SOURCES ${value_sources} LINK hexad_values_core hexad_storage_node_store)

# Ring 1: everything else that touches the outside.
file(GLOB io_sources CONFIGURE_DEPENDS io/*.cc)
hexad_library(hexad_storage_node_io SOURCES ${io_sources}
              LINK hexad_storage_node_core hexad_proto hexad_process)

# The process: threads, server, metrics; and the program.
file(GLOB host_sources CONFIGURE_DEPENDS host/*.cc)
hexad_library(hexad_storage_node_host SOURCES ${host_sources}
              LINK hexad_storage_node_io hexad_storage_node_values hexad_metrics hexad_process hexad_process_tls hexad_topology
                   spdlog::spdlog)

add_executable(hexad-storage-node main.cc)
target_link_libraries(hexad-storage-node PRIVATE hexad_storage_node_host hexad_process CLI11::CLI11)
