# Ring 0: the node's core. Nothing below it may be linked here.
hexad_library(hexad_storage_node_core LINK hexad_backtrack
              DIRECTORIES log values/core core core/follow core/idle core/rebuild core/retention core/stamps core/sweep scan)

# Ring 1: the disk's twin in memory, and the plans carried out on either: all that a simulated node
# needs besides its core.
hexad_library(hexad_storage_node_memory DIRECTORIES work SOURCES store/memory_segment_store.cc
              LINK hexad_storage_node_core absl::synchronization)

# Ring 1: the disk, behind its port. Debian builds RocksDB with RTTI, so its listeners can be subclassed.
if(RocksDB_VERSION VERSION_GREATER_EQUAL 8)
  set(unneeded_workaround store/rocksdb_block_checksum.cc)
endif()
hexad_library(hexad_storage_node_store DIRECTORIES store store/wal values
              EXCEPT store/memory_segment_store.cc ${unneeded_workaround}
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
if(NOT unneeded_workaround)
  hexad_replace_in_rocksdb(
    _ZN7rocksdb19VerifyBlockChecksumENS_12ChecksumTypeEPKcmRKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEEm
    HexadVerifyBlock)
endif()

# Ring 1: the network, threads and metrics; and the program.
hexad_library(hexad_storage_node_host DIRECTORIES io host
              LINK hexad_storage_node_store hexad_proto hexad_metrics hexad_process hexad_program_tls hexad_topology
              OWN_NAMES Stopping)

add_executable(hexad-storage-node main.cc)
target_link_libraries(hexad-storage-node PRIVATE hexad_storage_node_host hexad_storage_accept CLI11::CLI11)
