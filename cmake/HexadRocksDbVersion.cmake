# Refuses a RocksDB_VERSION that can hide damaged data. The store's workaround is for RocksDB 7 only
# (storage-node/store/rocksdb_block_checksum.cc).
if(RocksDB_VERSION VERSION_LESS 7.8)
  message(FATAL_ERROR "RocksDB ${RocksDB_VERSION} is too old. Install RocksDB 7.8, or 8.5.2 or later.")
elseif(RocksDB_VERSION VERSION_GREATER_EQUAL 8.0 AND RocksDB_VERSION VERSION_LESS 8.5.2)
  message(FATAL_ERROR "RocksDB ${RocksDB_VERSION} can skip damaged data without reporting an error "
                      "(facebook/rocksdb#11785). Install RocksDB 7.8, or 8.5.2 or later.")
endif()
