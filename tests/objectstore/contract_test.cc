// The contract on every store that needs no server. radosgw.cc runs it on S3.
#include "tests/objectstore/contract.h"

#include "replication/store/directory_store.h"
#include "tests/model/memory_object_store.h"

namespace hexad::backup {
namespace {

const StoreUnderTest kLocalStores[] = {
    {"Memory", [](Sandbox&) { return std::make_unique<MemoryObjectStore>(); }},
    {"Directory", [](Sandbox& box) { return std::make_unique<DirectoryStore>(box.Path(".")); }},
    {"Encrypted",
     [](Sandbox&) { return Encrypt(std::make_unique<MemoryObjectStore>(), SecretKey::Random()); }},
};

INSTANTIATE_TEST_SUITE_P(Local, StoreContract, testing::ValuesIn(kLocalStores),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace hexad::backup
