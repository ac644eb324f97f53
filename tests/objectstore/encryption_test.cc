// Sealed objects, key objects and rekeying, on the in-memory store.
#include <zstd.h>

#include "replication/store/durable_file.h"
#include "replication/store/keyring.h"
#include "tests/model/memory_object_store.h"
#include "tests/objectstore/store_testing.h"

namespace hexad::backup {
namespace {

using Names = std::vector<std::string>;

// Counts reads, and fails or damages writes.
class FaultyStore : public MemoryObjectStore {
 public:
  explicit FaultyStore(const MemoryObjectStore& shared) : MemoryObjectStore(shared) {}

  absl::Status Put(std::vector<Object> batch) override {
    if (damages) batch.at(0).bytes.back() ^= 1;
    return Outcome(MemoryObjectStore::Put(std::move(batch)));
  }
  absl::Status Delete(std::span<const std::string> names) override {
    for (const std::string& name : names) {
      absl::Status status = Outcome(MemoryObjectStore::Delete({&name, 1}));
      if (!status.ok()) return status;
    }
    return absl::OkStatus();
  }
  std::vector<absl::StatusOr<std::string>> Get(std::span<const std::string> names) override {
    reads += names.size();
    return MemoryObjectStore::Get(names);
  }

  int writes_left = 1000;
  bool damages = false;
  size_t reads = 0;

 private:
  absl::Status Outcome(const absl::Status& status) {
    return --writes_left > 0 ? status : absl::UnavailableError("killed");
  }
};

class EncryptionTest : public testing::Test {
 protected:
  std::unique_ptr<ObjectStore> Open(const SecretKey& key) {
    return Encrypt(std::make_unique<MemoryObjectStore>(raw_), key);
  }
  Keyring Load(const SecretKey& key) { return LoadKeyring(raw_, key).value(); }
  // As a process would that found the archive empty too.
  std::unique_ptr<ObjectStore> CreateConcurrently(const SecretKey& key) {
    std::map<std::string, std::string> unseen = std::exchange(raw_.objects(), {});
    auto store = Open(key);
    raw_.objects().merge(unseen);
    return store;
  }

  MemoryObjectStore raw_;
  SecretKey key_ = SecretKey::Random();
  SecretKey other_key_ = SecretKey::Random();
  std::unique_ptr<ObjectStore> store_ = Open(key_);
};

TEST_F(EncryptionTest, CompressesAndNeverRepeatsACiphertext) {
  const std::string text = "a secret row" + std::string(100'000, ' ');
  ASSERT_OK(store_->Put({{"a", text}}));
  const std::string first = raw_.objects().at("a");
  EXPECT_LT(first.size(), 200U);
  EXPECT_EQ(first.find("secret"), std::string::npos);
  ASSERT_OK(store_->Put({{"a", text}}));
  EXPECT_NE(raw_.objects().at("a").substr(46, 16), first.substr(46, 16));
}

TEST_F(EncryptionTest, EveryFlippedBitTruncationAndRenameIsDataLoss) {
  ASSERT_OK(store_->Put({{"v/a", "rows"}}));
  const std::string intact = raw_.objects().at("v/a");
  std::string& stored = raw_.objects().at("v/a");
  for (size_t i = 0; i < intact.size(); ++i) {
    for (int bit = 0; bit < 8; ++bit) {
      stored = intact;
      stored[i] = static_cast<char>(stored[i] ^ (1 << bit));
      EXPECT_ERROR(GetOne(*store_, "v/a"), kDataLoss, "v/a") << "byte " << i;
    }
    stored = intact.substr(0, i);
    EXPECT_ERROR(GetOne(*store_, "v/a"), kDataLoss, "v/a") << i << " bytes";
  }
  stored = intact + "x";
  EXPECT_ERROR(GetOne(*store_, "v/a"), kDataLoss, "v/a");
  raw_.objects()["v/b"] = intact;
  EXPECT_ERROR(GetOne(*store_, "v/b"), kDataLoss, "v/b");
}

TEST_F(EncryptionTest, ANewerFormatIsNotDamage) {
  raw_.objects()["a"] = "HXBO\x02\xfd";
  EXPECT_ERROR(GetOne(*store_, "a"), kUnimplemented, "object a has format 2");
}

TEST_F(EncryptionTest, DecompressionIsLimited) {
  const std::string zeros(kMaxObjectBytes + 1, '\0');
  std::string frame(100'000, '\0');
  frame.resize(ZSTD_compress(frame.data(), frame.size(), zeros.data(), zeros.size(), 1));
  EXPECT_ERROR(DecompressObject("a", frame), kDataLoss, "above the limit");
}

TEST_F(EncryptionTest, APrefixDoesNotFetchTheRestTwice) {
  const std::string large(kGetBudgetBytes, 'x');
  ASSERT_OK(store_->Put({{"a", large}, {"b", "2"}, {"c", "3"}}));
  auto counted = std::make_unique<FaultyStore>(raw_);
  FaultyStore& counter = *counted;
  const auto store = Encrypt(std::move(counted), key_);
  counter.reads = 0;
  ASSERT_EQ(store->Get(Names{"a", "b", "c"}).size(), 1U);
  EXPECT_EQ(store->Get(Names{"b", "c"}).at(1).value(), "3");
  EXPECT_EQ(counter.reads, 3U);
  ASSERT_EQ(store->Get(Names{"a", "b", "c"}).size(), 1U);
  EXPECT_EQ(GetOne(*store, "c").value(), "3");
}

TEST_F(EncryptionTest, KeyObjectsCannotBeOverwrittenOrDeleted) {
  const std::string name = Load(key_).objects.at(0);
  EXPECT_ERROR(store_->Put({{name, ""}}), kInvalidArgument, "reserved");
  EXPECT_ERROR(store_->Delete(Names{name}), kInvalidArgument, "reserved");
}

TEST_F(EncryptionTest, AWrongKeyIsNotConfusedWithADamagedKeyObject) {
  const std::string name = Load(key_).objects.at(0);
  raw_.objects().at(name).back() ^= 1;
  EXPECT_ERROR(Load(key_).CheckUnlocked(), kDataLoss, name);
  EXPECT_ERROR(Load(other_key_).CheckUnlocked(), kUnauthenticated, "wrong key");
}

TEST_F(EncryptionTest, ConcurrentCreatorsWithOneKeyFileReadEachOther) {
  const auto second = CreateConcurrently(key_);
  ASSERT_OK(store_->Put({{"first", "1"}}));
  ASSERT_OK(second->Put({{"second", "2"}}));
  EXPECT_EQ(GetOne(*store_, "second").value(), "2");
  EXPECT_EQ(GetOne(*second, "first").value(), "1");
}

TEST_F(EncryptionTest, ConcurrentCreatorsWithTwoKeyFilesKeepTheirOwnData) {
  ASSERT_OK(CreateConcurrently(other_key_)->Put({{"second", "2"}}));
  ASSERT_OK(store_->Put({{"first", "1"}}));
  ASSERT_OK(RewrapKeys(raw_, Load(key_), SecretKey::Random()));
  EXPECT_EQ(GetOne(*Open(other_key_), "second").value(), "2");
  EXPECT_ERROR(GetOne(*Open(other_key_), "first"), kUnauthenticated, "wrong key");
}

TEST_F(EncryptionTest, ARekeyCanBeKilledAfterEveryWriteAndRepeated) {
  ASSERT_OK(CreateConcurrently(key_)->Put({{"second", "2"}}));
  ASSERT_OK(store_->Put({{"first", "1"}}));
  const auto before = raw_.objects();
  for (int writes = 1; writes <= 4; ++writes) {
    raw_.objects() = before;
    FaultyStore faulty(raw_);
    faulty.writes_left = writes;
    EXPECT_ERROR(RewrapKeys(faulty, Load(key_), other_key_), kUnavailable, "killed");
    EXPECT_TRUE(Load(key_).keys.size() == 2 || Load(other_key_).keys.size() == 2);
    ASSERT_OK(RewrapKeys(raw_, Load(key_), other_key_));
    EXPECT_ERROR(Load(key_).CheckUnlocked(), kUnauthenticated, "wrong key");
    EXPECT_EQ(GetOne(*Open(other_key_), "first").value(), "1");
    EXPECT_EQ(GetOne(*Open(other_key_), "second").value(), "2");
  }
}

TEST_F(EncryptionTest, ARekeyKeepsTheOldKeyIfTheNewOneIsStoredDamaged) {
  FaultyStore faulty(raw_);
  faulty.damages = true;
  EXPECT_ERROR(RewrapKeys(faulty, Load(key_), other_key_), kDataLoss, "key-");
  EXPECT_OK(Load(key_).CheckUnlocked());
  ASSERT_OK(RewrapKeys(raw_, Load(key_), other_key_));
  EXPECT_OK(Load(other_key_).CheckUnlocked());
}

TEST_F(EncryptionTest, ALateDeleteOfAnEarlierRekeyLosesNothing) {
  const Keyring first = Load(key_);
  ASSERT_OK(RewrapKeys(raw_, first, other_key_));
  ASSERT_OK(RewrapKeys(raw_, Load(other_key_), key_));
  ASSERT_OK(raw_.Delete(first.objects));
  EXPECT_OK(Load(key_).CheckUnlocked());
}

// Written from docs/reference/log-format.md with Python's cryptography package and the zstd program.
TEST(SealedObject, OpensOneOfFormat1) {
  const auto file = ReadRegularFile("tests/fuzz/seeds/backup_store_object", 4096);
  ASSERT_OK(file);
  EXPECT_EQ(SealedKeyId("v/a", file->bytes).value(), SecretKey().Id());
  EXPECT_EQ(UnsealObject(SecretKey(), "v/a", file->bytes).value(), "rows rows rows rows rows\n");
}

}  // namespace
}  // namespace hexad::backup
