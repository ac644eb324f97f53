// Issuing certificates, and the messages for files that cannot be used.
#include "proto/tls/certificate.h"

#include <gmock/gmock.h>
#include <sys/stat.h>

#include <random>

#include "absl/strings/str_replace.h"
#include "tests/unit/test_certificates.h"

namespace hexad::proto::tls {
namespace {

using ::testing::HasSubstr;
using unit::TestCertificates;

class CertificateTest : public ::testing::Test {
 protected:
  std::string ErrorOf(const CertificateFiles& files) const {
    return std::string(ReadIdentity(certificates.Write("tried", files)).status().message());
  }

  const TestCertificates certificates;
  const CertificateFiles good = certificates.Issue(Role::kWriter);
  const int64_t now = std::time(nullptr);
};

TEST_F(CertificateTest, NamesItsRoleAndExpiry) {
  const auto files = certificates.authority().Issue(Role::kCompute, "h1.example.com", now);
  const auto identity = ReadIdentity(certificates.Write("compute", files.value()));
  ASSERT_TRUE(identity.ok()) << identity.status();
  EXPECT_EQ(identity->role, Role::kCompute);
  EXPECT_EQ(identity->name, "h1.example.com");
  EXPECT_EQ(identity->expires_s, now + TestCertificates::kYear);
}

TEST_F(CertificateTest, ExpiresWithItsAuthority) {
  const int64_t created = now + 100 - control::Authority::kAuthoritySeconds;
  const auto files = control::Authority::Create(created)->Issue(Role::kNode, "n", now).value();
  EXPECT_EQ(CheckCertificate(files, "d", now).value().expires_s, now + 100);
  EXPECT_THAT(CheckCertificate(files, "d", now + 101).status().ToString(),
              HasSubstr("d/ca.crt expired on"));
}

TEST_F(CertificateTest, EachUnusableFileIsNamedWithItsCause) {
  const CertificateFiles foreign = TestCertificates().Issue(Role::kWriter);
  EXPECT_THAT(ErrorOf({good.ca, "", good.key}), HasSubstr("tried/tls.crt is empty"));
  EXPECT_THAT(ErrorOf({"", good.certificate, good.key}), HasSubstr("ca.crt is empty"));
  EXPECT_THAT(ErrorOf({good.ca, good.certificate, ""}), HasSubstr("tls.key is empty"));
  EXPECT_THAT(ErrorOf({good.ca, good.certificate.substr(0, 300), good.key}),
              HasSubstr("tls.crt is damaged"));
  EXPECT_THAT(ErrorOf({good.ca + foreign.ca.substr(0, 300), good.certificate, good.key}),
              HasSubstr("ca.crt is damaged"));
  EXPECT_THAT(ErrorOf({good.ca, good.key, good.certificate}), HasSubstr("not a certificate"));
  EXPECT_THAT(ErrorOf({good.ca, good.certificate, foreign.key}),
              HasSubstr("tls.key is not the key of tls.crt"));
  EXPECT_THAT(ErrorOf({good.ca, foreign.certificate, foreign.key}), HasSubstr("another cluster"));
  EXPECT_THAT(ErrorOf(certificates.Issue(Role::kWriter, TestCertificates::kYear + 1)),
              HasSubstr("tls.crt expired on"));
  EXPECT_THAT(ErrorOf(certificates.Issue(Role::kWriter, -7200)), HasSubstr("check the clocks"));
  EXPECT_THAT(ErrorOf(certificates.authority().IssueForServers({"h1", "::1"}, now).value()),
              HasSubstr("has no role"));
  EXPECT_THAT(ErrorOf({std::string(kMaxCertificateFileBytes + 1, 'x'), "", ""}),
              HasSubstr("ca.crt is larger than"));
  EXPECT_THAT(ReadIdentity(certificates.root() + "/absent").status().ToString(),
              HasSubstr("absent/ca.crt: No such file"));
}

TEST_F(CertificateTest, AFifoOrADeviceDoesNotBlock) {
  const std::string directory = certificates.Write("odd", good);
  std::filesystem::remove(directory + "/tls.key");
  ASSERT_EQ(mkfifo((directory + "/tls.key").c_str(), 0600), 0);
  EXPECT_THAT(ReadIdentity(directory).status().ToString(), HasSubstr("tls.key is empty"));
  std::filesystem::remove(directory + "/tls.key");
  std::filesystem::create_symlink("/dev/zero", directory + "/tls.key");
  EXPECT_THAT(ReadIdentity(directory).status().ToString(), HasSubstr("tls.key is larger"));
}

TEST_F(CertificateTest, AcceptsAClockThatIsAMinuteBehind) {
  EXPECT_EQ(ErrorOf(certificates.Issue(Role::kWriter, -60)), "");
}

TEST_F(CertificateTest, AcceptsFilesAsEditorsSaveThem) {
  const auto saved = [](const std::string& text) {
    return "\xef\xbb\xbf" + absl::StrReplaceAll(text, {{"\n", "\r\n"}}) + "a remark";
  };
  const auto checked =
      CheckCertificate({saved(good.ca), saved(good.certificate), saved(good.key)}, "d", now);
  ASSERT_TRUE(checked.ok()) << checked.status();
  EXPECT_TRUE(checked->files == good);
}

TEST_F(CertificateTest, AChangedCertificateNeverPassesAsAnother) {
  std::mt19937 random(1);
  for (int i = 0; i < 200; ++i) {
    CertificateFiles changed = good;
    changed.certificate[random() % changed.certificate.size()] = static_cast<char>(random());
    const auto checked = CheckCertificate(changed, "d", now);
    EXPECT_TRUE(!checked.ok() || checked->common_name == "writer.test");
  }
}

TEST_F(CertificateTest, AHostNameAddsNoOtherName) {
  const control::Authority& authority = certificates.authority();
  EXPECT_FALSE(authority.IssueForServers({"h1,DNS:other"}, now).ok());
  EXPECT_FALSE(authority.IssueForServers({"NODE.hexad"}, now).ok());
  EXPECT_TRUE(authority.Issue(Role::kNode, std::string(200, 'h'), now).ok());
}

TEST_F(CertificateTest, AnAuthorityLoadsOnlyWithItsOwnKey) {
  const control::Authority& authority = certificates.authority();
  using control::Authority;
  EXPECT_TRUE(Authority::Load(authority.certificate(), authority.key(), "d", now).ok());
  EXPECT_THAT(Authority::Load(authority.certificate(), good.key, "d", now).status().ToString(),
              HasSubstr("d/ca.key is not the key"));
  EXPECT_THAT(Authority::Load(good.certificate, good.key, "d", now).status().ToString(),
              HasSubstr("not an authority's"));
}

}  // namespace
}  // namespace hexad::proto::tls
