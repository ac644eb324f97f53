// Where S3 credentials come from, and their renewal. Every service is a mock on loopback.
#include <atomic>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "replication/store/amazon_endpoints.h"
#include "replication/store/credential_process.h"
#include "replication/store/credential_provider.h"
#include "replication/store/s3_store.h"
#include "tests/objectstore/mock_s3.h"
#include "tests/objectstore/store_testing.h"

namespace hexad::backup {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr char kJsonCredentials[] =
    R"({"AccessKeyId": "role", "SecretAccessKey": "hush", "Token": "t",
        "Expiration": "2999-01-01T00:00:00Z"})";

MockReply StsReply(const std::string& key, absl::Duration lifetime) {
  return HttpReply(
      200, absl::StrCat("<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>", key,
                        "</AccessKeyId><SecretAccessKey>hush</SecretAccessKey><SessionToken>t",
                        "</SessionToken><Expiration>", absl::FormatTime(absl::Now() + lifetime),
                        "</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>"));
}

MockReply StsError(int status, const std::string& code) {
  return HttpReply(status,
                   "<ErrorResponse><Error><Code>" + code + "</Code></Error></ErrorResponse>");
}

class CredentialsTest : public testing::Test {
 protected:
  CredentialsTest() { box_.Set("AWS_ENDPOINT_URL", "http://127.0.0.1:1"); }

  static ArchiveLocation Resolved(bool instance_role = false) {
    return ResolveLocation({.url = "s3://b", .key_file = "/k", .instance_role = instance_role})
        .value();
  }
  static absl::StatusOr<S3Credentials> From(const ArchiveLocation& location) {
    return CredentialProvider(location, {}).Get();
  }
  absl::StatusOr<S3Credentials> Find(const std::string& text) const {
    return From({.credentials_file = box_.Write("credentials", text)});
  }
  ArchiveLocation Saved(const ArchiveLocation& location) const {
    return SaveSecrets(location, box_.Path("saved"), "").value();
  }

  void UseWebIdentity() {
    box_.Set("AWS_ROLE_ARN", "arn:aws:iam::1:role/backup");
    box_.Set("AWS_WEB_IDENTITY_TOKEN_FILE", box_.Write("token", "token"));
  }

  Sandbox box_;
  absl::Time now_ = absl::Now();
};

TEST_F(CredentialsTest, AFileIsReadHoweverItWasSaved) {
  for (const char* text : {
           "[default]\naws_access_key_id = id\naws_secret_access_key = s/+=\n",
           "\xef\xbb\xbf[ default ] ; me\r\nAWS_ACCESS_KEY_ID=id \r\n\taws_secret_access_key: s/+=",
           "[a]\naws_access_key_id=x\n[profile default]\nregion=r\naws_access_key_id='id' # new\n"
           "aws_secret_access_key=\"s/+=\"\n[b]\ns3 =\n  a = b\naws_session_token=t",
           "export AWS_ACCESS_KEY_ID=id\rexport AWS_SECRET_ACCESS_KEY=s/+=\r",
       }) {
    EXPECT_TRUE(Find(text).value() == (S3Credentials{"id", "s/+="})) << text;
  }
}

TEST_F(CredentialsTest, OtherTextNamesTheCauseButNoSecret) {
  for (const auto& [text, cause] : std::map<std::string, std::string>{
           {"[prod]\naws_access_key_id=hush", "has no profile [default]"},
           {"[default]\naws_access_key_id=hush", "has no AWS_SECRET_ACCESS_KEY"},
           {"Access key ID,Secret access key\nhush,hush", "credentials:1: expected [PROFILE]"},
           {"aws_access_key_id=hush\naws_access_key_id=b",
            "credentials:2: the profile sets this twice"},
           {"aws_access_key_id=a\naws_secret_access_key=hush hush", "has a blank"}}) {
    const absl::Status status = Find(text).status();
    EXPECT_ERROR(status, kInvalidArgument, cause);
    EXPECT_EQ(status.ToString().find("hush"), std::string::npos);
  }
}

TEST_F(CredentialsTest, SavedOnesOutliveTheEnvironmentAndMustStayPrivate) {
  namespace fs = std::filesystem;
  box_.Set("AWS_ACCESS_KEY_ID", "id");
  box_.Set("AWS_SECRET_ACCESS_KEY", "#'se;cret\"");
  box_.Set("AWS_SESSION_TOKEN", "token==\r");
  const ArchiveLocation saved = Saved(Resolved());
  box_.Set("AWS_SESSION_TOKEN", "a\r\nHeader: b");
  EXPECT_ERROR(From(Resolved()), kInvalidArgument, "has a blank");
  EXPECT_TRUE(From(saved).value() == (S3Credentials{"id", "#'se;cret\"", "token=="}));
  EXPECT_TRUE(DescribeCredentials(saved).value().will_expire);
  EXPECT_EQ(Saved(saved), saved);
  fs::permissions(saved.credentials_file, static_cast<fs::perms>(0640));
  EXPECT_ERROR(From(saved), kInvalidArgument, "mode 600");
  fs::permissions(saved.credentials_file, static_cast<fs::perms>(0444));  // a container's secret
  EXPECT_OK(From(saved));
}

TEST_F(CredentialsTest, TheConfigFileGivesTheRegionAndTheEndpoint) {
  box_.Set("AWS_ENDPOINT_URL", "");
  box_.Set("AWS_PROFILE", "backup");
  box_.Write(".aws/credentials", "[backup]\naws_access_key_id=id\naws_secret_access_key=hush");
  box_.Write(".aws/config",
             "[default]\nregion=no\n[profile backup]\nregion = eu-1\nservices = own\n"
             "endpoint_url = http://127.0.0.1:1\n[services own]\nsts =\n  endpoint_url = "
             "http://127.0.0.1:2\ns3 =\n  endpoint_url = http://127.0.0.1:3\n");
  EXPECT_EQ(Resolved().region, "eu-1");
  EXPECT_EQ(Resolved().endpoint, "http://127.0.0.1:3");
  EXPECT_EQ(From(Resolved()).value().access_key_id, "id");
  box_.Set("AWS_ACCESS_KEY_ID", "other");
  box_.Set("AWS_SECRET_ACCESS_KEY", "hush");
  EXPECT_EQ(Resolved().region, "eu-1");
  EXPECT_EQ(From(Resolved()).value().access_key_id, "other");
}

TEST_F(CredentialsTest, AProcessRunsWithoutAShellAndAgainOnlyIfTheStoreRefusesItsKey) {
  const std::string json = box_.Write("my key", kJsonCredentials);
  box_.Write(".aws/config", absl::StrCat("[default]\ncredential_process = \"cat\" \"", json, "\""));
  CredentialProvider provider(Resolved(), {}, [this] { return now_; });
  EXPECT_EQ(provider.Get().value().access_key_id, "role");
  box_.Write("my key", R"({"Version": 1, "AccessKeyId": "next", "SecretAccessKey": "hush"})");
  now_ += absl::Hours(1);
  EXPECT_EQ(provider.Get().value().access_key_id, "role");
  EXPECT_EQ(provider.Get(/*were_refused=*/true).value().access_key_id, "next");
  EXPECT_THAT(SplitCommand(R"(a\ b 'c "d' "e\"\f" '' $(g))").value(),
              ElementsAre("a b", "c \"d", R"(e"\f)", "", "$(g)"));
}

TEST_F(CredentialsTest, AProcessThatMisbehavesIsNamedAndItsOutputIsNot) {
  for (const auto& [command, cause] :
       std::map<std::string, std::string>{{"false", "false failed"},
                                          {"/no/such/program", "No such file"},
                                          {"yes", "more than 1 MiB"},
                                          {"echo hush", "no JSON"},
                                          {"echo '{}'", "no AccessKeyId"},
                                          {"echo 'hush", "open quote"}}) {
    const std::string message(Find("credential_process = " + command).status().message());
    EXPECT_THAT(message, testing::AllOf(HasSubstr(cause), testing::Not(HasSubstr("hush"))));
  }
  std::stop_source stop;
  stop.request_stop();
  EXPECT_ERROR(RunCredentialProcess("sleep 600", stop.get_token()), kCancelled, "interrupted");
}

TEST_F(CredentialsTest, AWebIdentityIsRenewedBeforeItExpiresWithTheNewestToken) {
  std::atomic<bool> is_down = false;
  const MockS3 sts([&](const MockRequest& request) {
    if (!is_down)
      return StsReply(absl::StrCat("key", request.number), absl::Hours(request.number + 1));
    return HttpReply(403,
                     "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>");
  });
  box_.Set("AWS_ENDPOINT_URL_STS", sts.endpoint());
  box_.Set("AWS_ROLE_ARN", "arn:aws:iam::1:role/backup");
  box_.Set("AWS_WEB_IDENTITY_TOKEN_FILE", box_.Write("token", "first\n"));
  CredentialProvider provider(Saved(Resolved()), {}, [this] { return now_; });
  box_.Set("AWS_WEB_IDENTITY_TOKEN_FILE", "");
  EXPECT_EQ(provider.Get().value().access_key_id, "key0");
  box_.Write("token", "a&b");
  now_ += absl::Minutes(57);
  EXPECT_EQ(provider.Get().value().access_key_id, "key1");
  EXPECT_EQ(sts.requests().back().body,
            "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Aaws%3Aiam%3A%3A1%"
            "3Arole%2Fbackup&RoleSessionName=hexad&WebIdentityToken=a%26b");
  is_down = true;
  now_ += absl::Minutes(60);
  EXPECT_EQ(provider.Get().value().access_key_id, "key1") << "it may still work";
  EXPECT_ERROR(provider.Get(/*were_refused=*/true), kPermissionDenied, "HTTP 403, AccessDenied");
}

TEST_F(CredentialsTest, ARoleIsAssumedWithTheKeyOfItsSourceProfile) {
  const MockS3 sts([](const MockRequest&) { return StsReply("role", absl::Hours(1)); });
  box_.Set("AWS_ENDPOINT_URL_STS", sts.endpoint());
  box_.Write(".aws/credentials", "[user]\naws_access_key_id=user\naws_secret_access_key=hush");
  box_.Write(".aws/config",
             "[default]\nrole_arn=r\nsource_profile=user\nexternal_id=x\n"
             "[profile loop]\nrole_arn=r\nsource_profile=loop\n[profile sso]\nsso_session=s");
  EXPECT_EQ(From(Resolved()).value().access_key_id, "role");
  EXPECT_THAT(sts.requests().at(0).head, testing::ContainsRegex("Credential=user/.*/sts/aws4"));
  EXPECT_THAT(sts.requests().at(0).body, HasSubstr("&ExternalId=x"));
  box_.Set("AWS_PROFILE", "loop");
  EXPECT_ERROR(From(Resolved()), kInvalidArgument, "cycle");
  box_.Set("AWS_PROFILE", "sso");
  EXPECT_ERROR(From(Resolved()), kInvalidArgument, "export-credentials");
}

TEST_F(CredentialsTest, AContainersEndpointGetsItsToken) {
  const MockS3 agent([](const MockRequest&) { return HttpReply(200, kJsonCredentials); });
  box_.Set("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.endpoint() + "/v1/credentials");
  box_.Set("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", box_.Write("token", "pod\n"));
  EXPECT_EQ(From(Saved(Resolved())).value().session_token, "t");
  EXPECT_EQ(agent.requests().at(0).line, "GET /v1/credentials");
  EXPECT_THAT(agent.requests().at(0).head, HasSubstr("Authorization: pod\r\n"));
  box_.Write("token", "pod\r\nHeader: b");
  EXPECT_ERROR(From(Resolved()), kInvalidArgument, "not one line");
}

TEST_F(CredentialsTest, TheMetadataServiceIsAskedOnlyWithTheOption) {
  const MockS3 service([](const MockRequest& request) {
    if (request.line == "PUT /latest/api/token") return HttpReply(200, "session");
    if (request.head.find("metadata-token: session") == std::string::npos) return HttpReply(401);
    return HttpReply(200, request.line.ends_with("credentials/web") ? kJsonCredentials : "web");
  });
  box_.Set("AWS_EC2_METADATA_SERVICE_ENDPOINT", service.endpoint());
  EXPECT_ERROR(From(Resolved()), kInvalidArgument, "--instance-role");
  box_.Write(".aws/config", "[default]\nrole_arn=r\ncredential_source=Ec2InstanceMetadata");
  EXPECT_ERROR(From(Resolved()), kInvalidArgument, "--instance-role");
  EXPECT_EQ(service.connections(), 0U);
  EXPECT_EQ(From(Saved(Resolved(/*instance_role=*/true))).value().access_key_id, "role");
}

TEST_F(CredentialsTest, EachCredentialSourceMeansOnlyItself) {
  const MockS3 sts([](const MockRequest&) { return StsReply("assumed", absl::Hours(1)); });
  const MockS3 agent([](const MockRequest&) { return HttpReply(200, kJsonCredentials); });
  const auto assume = [&](const std::string& source) {
    return From({.region = "r",
                 .credentials_file = box_.Write("role", "role_arn=r\ncredential_source=" + source),
                 .sts_endpoint = sts.endpoint()});
  };
  UseWebIdentity();
  box_.Set("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.endpoint());
  EXPECT_ERROR(assume("Environment"), kInvalidArgument, "set AWS_ACCESS_KEY_ID");
  box_.Set("AWS_ACCESS_KEY_ID", "user");
  box_.Set("AWS_SECRET_ACCESS_KEY", "hush");
  ASSERT_OK(assume("EcsContainer"));
  ASSERT_OK(assume("Environment"));
  box_.Set("AWS_CONTAINER_CREDENTIALS_FULL_URI", "");
  EXPECT_ERROR(assume("EcsContainer"), kInvalidArgument, "set AWS_CONTAINER_CREDENTIALS");
  EXPECT_ERROR(assume("Ecs"), kInvalidArgument, "unknown credential_source");
  ASSERT_EQ(sts.requests().size(), 2U);
  EXPECT_THAT(sts.requests()[0].head, HasSubstr("Credential=role/"));
  EXPECT_THAT(sts.requests()[1].head, HasSubstr("Credential=user/"));
}

TEST_F(CredentialsTest, ATransientFailureOfStsIsRetriedAndARefusalIsNot) {
  UseWebIdentity();
  const auto after = [&](const MockReply& first) {
    const MockS3 sts([&](const MockRequest& request) {
      return request.number == 0 ? first : StsReply("role", absl::Hours(1));
    });
    box_.Set("AWS_ENDPOINT_URL_STS", sts.endpoint());
    return CredentialProvider(Resolved(), {}, [this] { return now_; }).Get();
  };
  for (const MockReply& failure : {HttpReply(503), HttpReply(429), StsError(400, "Throttling"),
                                   StsError(400, "IDPCommunicationError"), MockReply{"", true}}) {
    EXPECT_OK(after(failure)) << failure.bytes;
  }
  EXPECT_ERROR(after(StsError(403, "AccessDenied")), kPermissionDenied, "AccessDenied");
  EXPECT_ERROR(after(StsError(400, "ExpiredTokenException")), kPermissionDenied, "ExpiredToken");
}

TEST_F(CredentialsTest, RetriesEndAndTheStoreThenIsUnavailable) {
  const MockS3 agent([](const MockRequest&) { return HttpReply(500); });
  box_.Set("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.endpoint());
  CredentialProvider provider(Resolved(), {}, [this] { return now_; });
  S3Store store({ParseS3Address("s3://b", agent.endpoint(), "r").value()},
                [&](bool were_refused) { return provider.Get(were_refused); });
  EXPECT_ERROR(store.Put({{"a", ""}}), kUnavailable, "the container's endpoint");
  EXPECT_EQ(agent.requests().size(), 4U);

  CredentialProvider slow(Resolved(), {}, [this] { return now_ += absl::Seconds(10); });
  EXPECT_ERROR(slow.Get(), kUnavailable, "HTTP 500");
  EXPECT_EQ(agent.requests().size(), 6U);

  std::stop_source stop;
  stop.request_stop();
  EXPECT_ERROR(CredentialProvider(Resolved(), stop.get_token()).Get(), kCancelled, "interrupted");
}

// These tests resolve locations, which contacts nobody. They must create no client.
TEST_F(CredentialsTest, FipsEndpointsAreChosenAndSaved) {
  UseWebIdentity();
  box_.Write(".aws/config", "[default]\nuse_fips_endpoint = True");
  const auto endpoints = [&] { return Resolved().endpoint + " " + Resolved().sts_endpoint; };
  EXPECT_EQ(endpoints(), "http://127.0.0.1:1 http://127.0.0.1:1") << "a named one comes first";
  box_.Set("AWS_ENDPOINT_URL", "");
  const ArchiveLocation fips = Resolved();
  EXPECT_EQ(fips.endpoint, "https://{bucket}.s3-fips.us-east-1.amazonaws.com");
  EXPECT_EQ(fips.sts_endpoint, "https://sts-fips.us-east-1.amazonaws.com");
  EXPECT_EQ(ResolveLocation(fips).value(), fips);
  EXPECT_EQ(StsEndpointOf(ProfileOf(Saved(fips)).value(), "r").value(), fips.sts_endpoint);

  box_.Set("AWS_REGION", "us-gov-west-1");
  EXPECT_EQ(endpoints(),
            "https://{bucket}.s3-fips.us-gov-west-1.amazonaws.com "
            "https://sts.us-gov-west-1.amazonaws.com");
  box_.Set("AWS_REGION", "cn-north-1");
  const ArchiveLocation typed{.url = "s3://b", .key_file = "/k"};
  EXPECT_ERROR(ResolveLocation(typed), kInvalidArgument, "cn-north-1 has no FIPS endpoints");
  box_.Set("AWS_USE_FIPS_ENDPOINT", "false");
  EXPECT_EQ(endpoints(), " https://sts.cn-north-1.amazonaws.com.cn");
  box_.Set("AWS_USE_FIPS_ENDPOINT", "1");
  EXPECT_ERROR(ResolveLocation(typed), kInvalidArgument, "must be true or false");
}

TEST_F(CredentialsTest, TheProfileOfARunningBackupCanAskForFips) {
  box_.Set("AWS_ENDPOINT_URL", "");
  const ArchiveLocation running{
      .url = "s3://b",
      .key_file = "/k",
      .credentials_file = box_.Write("role", "role_arn = r\nuse_fips_endpoint = true")};
  const ArchiveLocation fips = ResolveLocation(running).value();
  EXPECT_EQ(fips.endpoint, "https://{bucket}.s3-fips.us-east-1.amazonaws.com");
  EXPECT_EQ(fips.sts_endpoint, "https://sts-fips.us-east-1.amazonaws.com");
  EXPECT_EQ(StsEndpointOf(ProfileOf(fips).value(), fips.region).value(), fips.sts_endpoint)
      << "a host finds the same in its copy of the profile";
  box_.Write("role", "role_arn = r\nuse_fips_endpoint = true\nendpoint_url = http://127.0.0.1:1");
  EXPECT_EQ(ResolveLocation(running).value().sts_endpoint, "") << "the profile's comes first";
}

}  // namespace
}  // namespace hexad::backup
