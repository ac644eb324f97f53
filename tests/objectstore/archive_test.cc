// open_archive.h on directories, and the files and variables that people provide.
#include <unistd.h>

#include <array>
#include <filesystem>
#include <thread>

#include "absl/strings/str_cat.h"
#include "replication/store/open_archive.h"
#include "replication/store/s3_address.h"
#include "replication/store/secret_files.h"
#include "tests/objectstore/store_testing.h"

namespace hexad::backup {
namespace {

namespace fs = std::filesystem;
using namespace std::string_literals;
constexpr fs::perms kMode600 = fs::perms::owner_read | fs::perms::owner_write;

class ArchiveTest : public testing::Test {
 protected:
  ArchiveLocation With(const std::string& key_file) const {
    return {.url = box_.Path("disk/archive"), .key_file = box_.Path(key_file)};
  }

  Sandbox box_;
};

TEST_F(ArchiveTest, IsCreatedOnceWithAPrivateKeyFile) {
  const auto created = CreateArchive(With("key"));
  ASSERT_OK(created);
  EXPECT_TRUE(created->is_new && created->created_key_file);
  EXPECT_EQ(fs::status(box_.Path("key")).permissions(), kMode600);
  ASSERT_OK(created->store->Put({{"v/a", "rows"}}));

  const auto again = CreateArchive(With("key"));
  ASSERT_OK(again);
  EXPECT_FALSE(again->is_new || again->created_key_file);
  EXPECT_EQ(ListAll(*again->store), std::vector<std::string>{"v/a"});
  EXPECT_EQ(GetOne(*OpenArchive(With("key")).value(), "v/a").value(), "rows");
}

TEST_F(ArchiveTest, AnExistingOneGetsNoNewKey) {
  ASSERT_OK(CreateArchive(With("key")));
  EXPECT_ERROR(CreateArchive(With("typo")), kNotFound, "name the archive's key file");
  EXPECT_FALSE(fs::exists(box_.Path("typo")));
  box_.Write("other", std::string(64, 'a'));
  EXPECT_ERROR(CreateArchive(With("other")), kUnauthenticated, "wrong key");
  EXPECT_ERROR(OpenArchive(With("other")), kUnauthenticated, "wrong key");
}

TEST_F(ArchiveTest, OpeningCreatesNothing) {
  box_.Write("key", std::string(64, 'a'));
  EXPECT_ERROR(OpenArchive(With("key")), kUnavailable, "check the path");
  EXPECT_FALSE(fs::exists(box_.Path("disk")));
  fs::create_directories(With("key").url);
  EXPECT_ERROR(OpenArchive(With("key")), kNotFound, "there is no archive");
}

TEST_F(ArchiveTest, DataWithoutAKeyObjectIsRefused) {
  box_.Write("disk/archive/pg/1/log/x", "");
  EXPECT_ERROR(CreateArchive(With("key")), kFailedPrecondition, "contains pg but no key object");
  EXPECT_FALSE(fs::exists(box_.Path("key")));
}

TEST_F(ArchiveTest, ANewDiskAndTheRemainsOfAnInterruptedCreationCountAsEmpty) {
  box_.Write("disk/archive/lost+found/x", "");
  box_.Write("disk/archive/probe-0123456789abcdef", "");
  const std::string text = std::string(64, 'a') + "\n";
  box_.Write("key", text);
  EXPECT_FALSE(CreateArchive(With("key")).value().created_key_file);
  EXPECT_EQ(box_.Read("key"), text);
}

TEST_F(ArchiveTest, TheKeyFileMustBeOutside) {
  EXPECT_ERROR(CreateArchive(With("disk/archive/key")), kInvalidArgument, "inside the archive");
}

TEST_F(ArchiveTest, AnErrorAfterCreatingTheKeyFileMentionsIt) {
  const FsyncHook hook([&](const std::string& path) {
    return fs::exists(box_.Path("key")) && path.starts_with(box_.Path("disk")) ? ENOSPC : 0;
  });
  EXPECT_ERROR(CreateArchive(With("key")), kResourceExhausted, "was created: keep it");
}

TEST_F(ArchiveTest, RacingCreatorsShareOneKeyFileAndLoseNothing) {
  const std::vector<std::string> names = {"v/1", "v/2", "v/3", "v/4"};
  std::atomic<int> key_files = 0;
  std::vector<std::jthread> creators;
  creators.reserve(names.size());
  for (const std::string& name : names) {
    creators.emplace_back([&, name] {
      const auto created = CreateArchive(With("key"));
      ASSERT_OK(created);
      key_files += created->created_key_file ? 1 : 0;
      EXPECT_OK(created->store->Put({{name, name}}));
    });
  }
  creators.clear();
  EXPECT_EQ(key_files, 1);
  const auto store = OpenArchive(With("key")).value();
  for (const std::string& name : names) EXPECT_EQ(GetOne(*store, name).value(), name);
}

TEST_F(ArchiveTest, RekeyReplacesTheKeyAndCanBeRepeated) {
  const auto running = CreateArchive(With("old")).value().store;
  EXPECT_ERROR(RekeyArchive(With("old"), box_.Path("old")), kInvalidArgument, "current key");
  EXPECT_TRUE(RekeyArchive(With("old"), box_.Path("new")).value().created_key_file);
  EXPECT_FALSE(RekeyArchive(With("old"), box_.Path("new")).value().created_key_file);
  ASSERT_OK(running->Put({{"v/a", "rows"}}));
  EXPECT_EQ(GetOne(*OpenArchive(With("new")).value(), "v/a").value(), "rows");
  EXPECT_ERROR(OpenArchive(With("old")), kUnauthenticated, "wrong key");
  EXPECT_ERROR(RekeyArchive(With("old"), box_.Path("third")), kUnauthenticated, "wrong key");
  EXPECT_FALSE(fs::exists(box_.Path("third")));
}

TEST(KeyFileText, IsReadHoweverItWasSaved) {
  const std::string digits(64, 'a');
  for (const std::string& text :
       {digits, "\xef\xbb\xbf# key\r\n" + digits + " \t\r\n\r\n", "#\r  " + digits + "\r",
        std::string(64, 'A') + "\xc2\xa0", digits + " # prod"}) {
    EXPECT_EQ(ParseKeyFile(text, "f").value().ToBytes(), std::string(32, '\xaa'));
  }
}

TEST(KeyFileText, OtherTextNamesTheCause) {
  const std::string digits(64, 'a');
  for (const auto& [text, cause] :
       std::map<std::string, std::string>{{"# only\n", "f: the file has no key"},
                                          {"\n" + digits.substr(1), "f:2: the key has 63 digits"},
                                          {"aaaO" + digits, "f:1: character 4 is no hex digit"},
                                          {absl::StrCat(digits, "\r\n", digits), "f:2: more text"},
                                          {"\xff\xfe#\0"s, "UTF-16"}}) {
    EXPECT_ERROR(ParseKeyFile(text, "f"), kInvalidArgument, cause);
  }
}

TEST_F(ArchiveTest, AKeyFromAPipeIsReadOnceAndSavedForTheRunner) {
  std::array<int, 2> ends = {};
  ASSERT_EQ(pipe(ends.data()), 0);
  const std::string digits(64, 'b');
  ASSERT_EQ(write(ends[1], digits.data(), digits.size()), 64);
  close(ends[1]);
  ArchiveLocation location = With("");
  location.key_file = absl::StrCat("/dev/fd/", ends[0]);
  ASSERT_OK(CreateArchive(location));
  EXPECT_EQ(SaveSecrets(location, "", box_.Path("saved")).value(), With("saved"));
  close(ends[0]);
  EXPECT_OK(OpenArchive(With("saved")));
}

TEST_F(ArchiveTest, AnOpenStoreBringsBackALostKeyObjectButNotAReplacedOne) {
  const auto running = CreateArchive(With("old")).value().store;
  ASSERT_OK(running->Put({{"v/a", "rows"}}));
  for (const auto& entry : fs::directory_iterator(With("").url)) {
    if (entry.is_regular_file()) fs::remove(entry);
  }
  EXPECT_ERROR(OpenArchive(With("old")), kNotFound, "there is no archive");
  ASSERT_OK(running->RefreshKeys(/*all=*/false));
  EXPECT_EQ(GetOne(*OpenArchive(With("old")).value(), "v/a").value(), "rows");
  for (const auto& entry : fs::directory_iterator(With("").url)) {
    if (entry.is_regular_file()) fs::resize_file(entry, 70);
  }
  EXPECT_ERROR(OpenArchive(With("old")), kDataLoss, "damaged");
  ASSERT_OK(running->RefreshKeys(/*all=*/false));
  ASSERT_OK(RekeyArchive(With("old"), box_.Path("new")));
  ASSERT_OK(running->RefreshKeys(/*all=*/true));
  EXPECT_ERROR(OpenArchive(With("old")), kUnauthenticated, "wrong key");
  EXPECT_OK(OpenArchive(With("new")));
}

TEST_F(ArchiveTest, AnOpenStoreDoesNotWriteIntoAnotherArchiveAtItsPath) {
  const auto running = CreateArchive(With("key")).value().store;
  fs::rename(box_.Path("disk"), box_.Path("unmounted"));
  EXPECT_ERROR(ReopenArchive(With("key")), kUnavailable, "mounted");
  ASSERT_OK(CreateArchive(With("key")).value().store->Put({{"v/a", ""}}));
  EXPECT_ERROR(running->Put({{"v/b", ""}}), kUnavailable, "mounted");
}

TEST_F(ArchiveTest, ALocationIsFilledFromTheEnvironment) {
  EXPECT_ERROR(ResolveLocation({.url = "/a"}), kInvalidArgument, "HEXAD_BACKUP_KEY_FILE");
  box_.Set("HEXAD_BACKUP_KEY_FILE", "/k");
  box_.Set("AWS_ENDPOINT_URL", "http://127.0.0.1:1");
  box_.Set("AWS_DEFAULT_REGION", "one");
  box_.Set("AWS_CA_BUNDLE", "/ca");
  box_.Set("AWS_PROFILE", "prod");
  EXPECT_EQ(ResolveLocation({.url = "s3://b//p/"}).value(),
            (ArchiveLocation{"s3://b/p", "/k", "http://127.0.0.1:1", "one", "/ca",
                             box_.Path(".aws/credentials"), "prod"}));
  box_.Set("AWS_ENDPOINT_URL_S3", "http://127.0.0.1:2");
  box_.Set("AWS_REGION", "two");
  box_.Set("AWS_ACCESS_KEY_ID", "id");
  EXPECT_EQ(ResolveLocation({.url = "s3://b", .key_file = "/own"}).value(),
            (ArchiveLocation{"s3://b", "/own", "http://127.0.0.1:2", "two", "/ca"}));
  EXPECT_EQ(ResolveLocation({.url = "./a b/"}).value(),
            (ArchiveLocation{fs::current_path() / "a b", "/k"}));
}

TEST_F(ArchiveTest, ABadLocationIsRefusedWithoutRepeatingAPassword) {
  const auto expect_refused = [](ArchiveLocation location, const std::string& cause) {
    location.key_file = "/k";
    const absl::Status status = ResolveLocation(location).status();
    EXPECT_ERROR(status, kInvalidArgument, cause) << location.url << " " << location.endpoint;
    EXPECT_EQ(status.ToString().find("hush"), std::string::npos);
  };
  for (const char* url : {"", "s3:/b", "gs://b", "https://a:hush@localhost/b", "s3://",
                          "s3://a:9/b", "s3://a:hush/x@b/p"}) {
    expect_refused({.url = url}, "s3://BUCKET/PREFIX");
  }
  expect_refused({.url = "s3://a:hush@b/p"}, "user or password");
  expect_refused({.url = "s3://b/../c"}, "'..'");
  expect_refused({.url = "~/b"}, "did not expand");
  expect_refused({.url = "s3://b", .region = "a:b"}, "region");
  expect_refused({.url = "s3://b", .endpoint = "http://a:hush@localhost"}, "user or password");
  for (const char* endpoint :
       {"localhost:9", "file:///a", "http://", "http://localhost:0", "http://localhost/?a",
        "http://local host", "http://[::1", "http://.."}) {
    expect_refused({.url = "s3://b", .endpoint = endpoint}, "https://");
  }
}

// Only text: nothing connects to these.
TEST(S3Addresses, PutTheBucketIntoTheHostOrThePath) {
  const auto url = [](const char* archive, const char* endpoint, const char* region = "r") {
    return ParseS3Address(archive, endpoint, region).value().ObjectUrl("v/a");
  };
  EXPECT_EQ(url("s3://b/p", ""), "https://b.s3.r.amazonaws.com/p/v/a");
  EXPECT_EQ(url("s3://b.c", "", "cn-1"), "https://s3.cn-1.amazonaws.com.cn/b.c/v/a");
  EXPECT_EQ(url("s3://b/a b+?#", "HTTP://[::1]:9/"), "http://[::1]:9/b/a%20b%2B%3F%23/v/a");
  EXPECT_EQ(url("s3://b", "https://s3.example/gateway/"), "https://s3.example/gateway/b/v/a");
  EXPECT_EQ(url("s3://b", "https://{bucket}.s3.example"), "https://b.s3.example/v/a");
  EXPECT_TRUE(ParseS3Address("s3://b", "http://[::1]", "r").value().is_loopback);
  EXPECT_FALSE(ParseS3Address("s3://b", "http://127.0.0.1.example", "r").value().is_loopback);
}

}  // namespace
}  // namespace hexad::backup
