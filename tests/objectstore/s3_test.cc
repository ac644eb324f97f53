// The S3 store against a mock on loopback, for the failures that radosgw does not produce.
#include <latch>

#include "absl/strings/str_cat.h"
#include "replication/store/open_archive.h"
#include "replication/store/s3_response.h"
#include "replication/store/s3_store.h"
#include "replication/store/secret_files.h"
#include "tests/objectstore/mock_s3.h"
#include "tests/objectstore/store_testing.h"

namespace hexad::backup {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using Names = std::vector<std::string>;

constexpr S3Timeouts kNoRetry = {.stall = 10min, .retry = 0ms};
constexpr S3Timeouts kPatient = {.stall = 10min, .retry = 10min};

S3Store Connect(const std::string& endpoint, S3Timeouts timeouts, std::stop_token stop = {}) {
  return {{ParseS3Address("s3://b/p", endpoint, "eu-1").value(), "", timeouts, std::move(stop)},
          [](bool) { return S3Credentials{"id", "hush", "token"}; }};
}

MockS3::Handler Always(const MockReply& reply) {
  return [reply](const MockRequest&) { return reply; };
}

MockReply Stored() { return HttpReply(200, "", "ETag: \"1\"\r\n"); }

MockReply Page(const std::string& entries, const std::string& token = "") {
  return HttpReply(
      200, absl::StrCat("<ListBucketResult xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">",
                        "<IsTruncated>", token.empty() ? "false" : "true", "</IsTruncated>",
                        entries, "<NextContinuationToken>", token,
                        "</NextContinuationToken></ListBucketResult>"));
}

TEST(S3Mock, APutIsSignedWithItsPayloadHashAndSessionToken) {
  const MockS3 server(Always(Stored()));
  ASSERT_OK(Connect(server.endpoint(), kNoRetry).Put({{"v/a", "abc"}}));
  const MockRequest request = server.requests().at(0);
  EXPECT_EQ(request.line, "PUT /b/p/v/a");
  EXPECT_EQ(request.body, "abc");
  EXPECT_THAT(request.head, HasSubstr("/eu-1/s3/aws4_request"));
  EXPECT_THAT(request.head, HasSubstr("host;x-amz-content-sha256;x-amz-date;x-amz-security-token"));
  EXPECT_THAT(request.head, HasSubstr("x-amz-content-sha256: ba7816bf8f01cfea"));
  EXPECT_THAT(request.head, HasSubstr("x-amz-security-token: token\r\n"));
  EXPECT_EQ(request.head.find("hush"), std::string::npos);
}

TEST(S3Mock, RequestsRunInParallelOnReusedConnections) {
  std::latch all_arrived(8);
  const MockS3 server([&](const MockRequest& request) {
    if (request.number < 8) all_arrived.arrive_and_wait();
    return HttpReply(200, request.line);
  });
  S3Store store = Connect(server.endpoint(), kNoRetry);
  Names names;
  for (int i = 0; i < 30; ++i) names.push_back(std::to_string(i));
  for (int call = 0; call < 2; ++call) {
    const auto results = store.Get(names);
    ASSERT_EQ(results.size(), names.size());
    for (size_t i = 0; i < names.size(); ++i) EXPECT_EQ(results[i].value(), "GET /b/p/" + names[i]);
  }
  EXPECT_EQ(server.connections(), 8U);
}

TEST(S3Mock, TransientFailuresAreRetriedWithTheWholeBody) {
  const MockReply truncated = {"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\npart", true};
  for (const MockReply& failure : {ErrorReply(500, "InternalError"),
                                   ErrorReply(503, "SlowDown"),
                                   HttpReply(429),
                                   ErrorReply(400, "RequestTimeout"),
                                   HttpReply(502, "<html>"),
                                   HttpReply(200, "\n<!DOCTYPE html><html>", "ETag: \"1\"\r\n"),
                                   truncated,
                                   {"", true}}) {
    const MockS3 server([&](const MockRequest& request) {
      if (request.number % 2 == 0) return failure;
      return request.line.starts_with("PUT") ? Stored() : HttpReply(200, "rows");
    });
    S3Store store = Connect(server.endpoint(), kPatient);
    EXPECT_EQ(GetOne(store, "a").value(), "rows");
    EXPECT_OK(store.Put({{"a", "rows"}}));
    EXPECT_EQ(server.requests().at(3).body, "rows");
  }
}

TEST(S3Mock, AnObjectIsStoredOnlyIfTheResponseProvesIt) {
  for (const MockReply& reply : {HttpReply(200), HttpReply(200, "back soon", "ETag: \"1\"\r\n")}) {
    const MockS3 server(Always(reply));
    EXPECT_ERROR(Connect(server.endpoint(), kNoRetry).Put({{"a", "rows"}}), kUnavailable, "ETag");
  }
}

TEST(S3Mock, CredentialsThatExpireDuringAnUploadAreRenewed) {
  const MockS3 server([](const MockRequest& request) {
    const bool is_old = request.head.find("token: old") != std::string::npos;
    return is_old && request.number > 0 ? ErrorReply(400, "ExpiredToken") : Stored();
  });
  S3Store store({ParseS3Address("s3://b", server.endpoint(), "r").value(), "", kNoRetry, {}, 1},
                [token = "old"](bool were_refused) mutable {
                  if (were_refused) token = "new";
                  return S3Credentials{"id", "hush", token};
                });
  EXPECT_OK(store.Put({{"a", ""}, {"b", ""}, {"c", ""}}));
  EXPECT_EQ(server.requests().size(), 4U);
  EXPECT_EQ(server.requests().back().line, "PUT /b/c");
}

TEST(S3Mock, AStoreThatIgnoresStartAfterIsNotListedToTheEnd) {
  const MockS3 server(Always(Page("<Contents><Key>p/v/a</Key></Contents>", "more")));
  EXPECT_ERROR(Connect(server.endpoint(), kNoRetry).ListAfter("v/", "v/b", [](std::string_view) {}),
               kUnimplemented, "start-after");
  ASSERT_EQ(server.requests().size(), 1U);
  EXPECT_THAT(server.requests().front().line, testing::EndsWith("&start-after=p%2Fv%2Fb"));
}

TEST(S3Mock, RetriesEndWithTheLastError) {
  const MockS3 server(Always(ErrorReply(503, "SlowDown")));
  EXPECT_ERROR(Connect(server.endpoint(), {.retry = 400ms}).Put({{"a", ""}}), kUnavailable,
               "HTTP 503, code SlowDown, message said the mock");
  EXPECT_THAT(server.requests().size(), testing::AllOf(testing::Ge(2U), testing::Le(4U)));
}

TEST(S3Mock, PermanentErrorsNameTheirCauseAndAreNotRetried) {
  using Code = absl::StatusCode;
  for (const auto& [reply, code, cause] : std::vector<std::tuple<MockReply, Code, std::string>>{
           {ErrorReply(403, "RequestTimeTooSkewed"), Code::kFailedPrecondition, "clock"},
           {ErrorReply(400, "AuthorizationHeaderMalformed", "<Region>eu-2</Region>"),
            Code::kFailedPrecondition, "region eu-2"},
           {ErrorReply(404, "NoSuchBucket"), Code::kFailedPrecondition, "create it"},
           {HttpReply(404, "<html>"), Code::kFailedPrecondition, "an S3 service"},
           {ErrorReply(400, "ExpiredToken"), Code::kPermissionDenied, "renew"},
           {ErrorReply(403, "AccessDenied"), Code::kPermissionDenied, "may put, get"},
           {ErrorReply(403, "QuotaExceeded"), Code::kResourceExhausted, "quota"},
           {ErrorReply(507, "XMinioStorageFull"), Code::kResourceExhausted, "full"},
           {HttpReply(403, std::string(100'000, 'x')), Code::kPermissionDenied, "HTTP 403"}}) {
    const MockS3 server(Always(reply));
    S3Store store = Connect(server.endpoint(), kPatient);
    EXPECT_TRUE(IsError(GetOne(store, "a").status(), code, cause));
    EXPECT_TRUE(IsError(store.Delete(Names{"a"}), code, cause));
    EXPECT_EQ(server.requests().size(), 2U);
  }
}

TEST(S3Mock, TheServersTextIsMadePrintableAndShort) {
  const std::string xml =
      "<Error><Message>&#27;[2J" + std::string(9000, 'x') + "</Message></Error>";
  EXPECT_ERROR(S3Error(400, xml), kFailedPrecondition, "message ?[2Jx");
  EXPECT_LT(S3Error(400, xml).message().size(), 500U);
}

TEST(S3Mock, NoRedirectIsFollowedAndLoopbackUsesNoProxy) {
  const MockS3 elsewhere(Always(HttpReply(200)));
  const MockS3 server(Always(HttpReply(307, "", "Location: " + elsewhere.endpoint() + "\r\n")));
  Sandbox box;
  box.Set("http_proxy", elsewhere.endpoint());
  box.Set("no_proxy", "");
  box.Set("NO_PROXY", "");
  EXPECT_ERROR(Connect(server.endpoint(), kPatient).Put({{"a", ""}}), kFailedPrecondition,
               "AWS_REGION");
  EXPECT_EQ(elsewhere.connections(), 0U);
}

TEST(S3Mock, AStallAndAnAttemptsDeadlineEachEndTheCall) {
  for (const char* bytes : {"", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\npart"}) {
    const MockS3 server(Always({bytes}));
    S3Store stalls = Connect(server.endpoint(), {.stall = 100ms, .retry = 0ms});
    EXPECT_ERROR(stalls.Get(Names(100, "a")).back(), kUnavailable, "no response for 100 ms");
    S3Store expires = Connect(server.endpoint(), {.stall = 10min, .attempt = 100ms, .retry = 0ms});
    EXPECT_ERROR(GetOne(expires, "a"), kUnavailable, "check the endpoint");
  }
}

TEST(S3Mock, AStopRequestEndsAHangAndABackoff) {
  for (const MockReply& reply : {MockReply(), HttpReply(503)}) {
    std::stop_source stop;
    const MockS3 server([&](const MockRequest& request) {
      if (reply.bytes.empty() || request.number == 1) stop.request_stop();
      return reply;
    });
    EXPECT_ERROR(Connect(server.endpoint(), kPatient, stop.get_token()).Put({{"a", ""}}),
                 kCancelled, "interrupted");
  }
}

TEST(S3Mock, HugeResponsesAreCutOff) {
  const MockS3 announces(Always({"HTTP/1.1 200 OK\r\nContent-Length: 999999999999\r\n\r\nx"}));
  S3Store store = Connect(announces.endpoint(), kPatient);
  EXPECT_ERROR(GetOne(store, "v/a"), kDataLoss, "v/a");
  const MockS3 streams(Always({"HTTP/1.1 200 OK\r\n\r\n" + std::string(size_t{9} << 20, ' ')}));
  EXPECT_ERROR(Connect(streams.endpoint(), kPatient).ListRoot(), kFailedPrecondition, "size limit");
}

TEST(S3Mock, AListingFollowsItsTokensThroughEmptyPages) {
  const std::vector<MockReply> pages = {
      Page("<Contents><Key>p/v/</Key></Contents><Contents><Key>p/v/a</Key></Contents>",
           "1+/=&amp;"),
      Page("", "2"), Page("<Contents><Key>p/v/b/c</Key></Contents>")};
  const MockS3 server([&](const MockRequest& request) { return pages.at(request.number); });
  S3Store store = Connect(server.endpoint(), kNoRetry);
  EXPECT_EQ(ListAll(store, "v/"), (Names{"v/a", "v/b/c"}));
  EXPECT_EQ(server.requests().at(1).line,
            "GET /b?continuation-token=1%2B%2F%3D%26&list-type=2&max-keys=1000&prefix=p%2Fv%2F");
}

TEST(S3Mock, ABadListingIsNeverTakenForAShortOne) {
  for (const auto& [reply, cause] : std::vector<std::pair<MockReply, std::string>>{
           {HttpReply(200), "invalid"},
           {HttpReply(200, "<html>hello</html>"), "HTML page"},
           {HttpReply(200, "<hello/>"), "no IsTruncated"},
           {HttpReply(200, "<ListBucketResult><IsTruncated>false</IsTruncated><Con"), "invalid"},
           {HttpReply(200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"),
            "no NextContinuationToken"},
           {Page("<Contents><Key>other/a</Key></Contents>"), "outside the prefix"},
           {Page("", "again"), "does not end"}}) {
    const MockS3 server(Always(reply));
    EXPECT_ERROR(Connect(server.endpoint(), kNoRetry).ListRoot(), kUnavailable, cause);
  }
}

TEST(S3Mock, CreatingAnArchiveChecksTheStoreBeforeItWritesAKeyFile) {
  Sandbox box;
  const std::string credentials = box.Write("c", "aws_access_key_id=a\naws_secret_access_key=b");
  const auto create = [&](const MockS3::Handler& handler) {
    const MockS3 server(handler);
    return CreateArchive({"s3://b", box.Path("key"), server.endpoint(), "r", "", credentials});
  };
  EXPECT_ERROR(create(Always(ErrorReply(403, "SignatureDoesNotMatch"))), kPermissionDenied,
               "AWS_SECRET_ACCESS_KEY");
  EXPECT_ERROR(create(Always({"", true})), kUnavailable, "check the endpoint");
  EXPECT_ERROR(create([](const MockRequest& request) {
                 return request.line.starts_with("PUT") ? Stored() : Page("");
               }),
               kFailedPrecondition, "other bytes");
  EXPECT_ERROR(create([](const MockRequest& request) {
                 if (request.line.starts_with("PUT")) return Stored();
                 if (!request.line.starts_with("GET /b/")) return Page("");
                 return HttpReply(200, request.line.substr(7));
               }),
               kFailedPrecondition, "does not list a new object");
  EXPECT_ERROR(ReadKeyFile(box.Path("key")), kNotFound, "key");
}

}  // namespace
}  // namespace hexad::backup
