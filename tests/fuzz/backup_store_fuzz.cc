// Any bytes as a stored object, a key file, a profile, an archive's URL, and a service's response.
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "quorum/base/check.h"
#include "replication/store/aws_profile.h"
#include "replication/store/backend.h"
#include "replication/store/credential_process.h"
#include "replication/store/credential_response.h"
#include "replication/store/open_archive.h"
#include "replication/store/s3_address.h"
#include "replication/store/s3_response.h"
#include "replication/store/secret_files.h"

namespace hexad::backup {
namespace {

void FuzzObject(const std::string& bytes) {
  const SecretKey key;
  const auto plain = UnsealObject(key, "v/a", bytes);
  // Only the seed is authentic.
  INVARIANT(plain.ok() ? plain->starts_with("rows")
                       : absl::IsDataLoss(plain.status()) || absl::IsUnimplemented(plain.status()));
  const auto decompressed = DecompressObject("v/a", bytes);
  INVARIANT(!decompressed.ok() || decompressed->size() <= kMaxObjectBytes);
  INVARIANT(UnsealObject(key, "v/a", SealObject(key, "v/a", bytes)).value() == bytes);
}

void FuzzSecretFiles(const std::string& text) {
  if (const auto key = ParseKeyFile(text, "f"); key.ok()) {
    INVARIANT(ParseKeyFile("\xef\xbb\xbf" + text + " \r\n", "f").value().bytes == key->bytes);
  }
  if (const auto profile = ParseProfile(text, "f", ""); profile.ok()) {
    const auto key = CheckCredentials(
        {profile->Get("aws_access_key_id"), profile->Get("aws_secret_access_key")}, "f");
    if (key.ok()) {
      const AwsProfile saved{{{"aws_secret_access_key", key->secret_access_key}}};
      INVARIANT(ParseProfile(FormatProfile(saved), "f", "").value().settings == saved.settings);
    }
  }
  INVARIANT(!SplitCommand(text).value_or(std::vector<std::string>{""}).empty());
  for (const auto& credentials :
       {ParseJsonCredentials(text, "f"), ParseXmlCredentials(text, "f")}) {
    INVARIANT(!credentials.ok() ||
              std::ranges::all_of(credentials->session_token, absl::ascii_isgraph));
  }
  INVARIANT(std::ranges::all_of(DescribeStsError(text), absl::ascii_isprint));
}

// Three lines: URL, endpoint and region. Nothing is opened.
void FuzzLocation(const std::string& text) {
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  lines.resize(3);
  const auto location = ResolveLocation({lines[0], "/key", lines[1], lines[2]});
  if (!location.ok()) return;
  INVARIANT(ResolveLocation(*location).value() == *location);
  if (!location->is_s3()) return;
  const std::string url =
      ParseS3Address(location->url, location->endpoint, location->region).value().ObjectUrl("v/a");
  INVARIANT(url.starts_with("http") && url.ends_with("/v/a"));
  INVARIANT(std::ranges::all_of(url, absl::ascii_isgraph));
  INVARIANT(url.find_first_of("@?#\\") == std::string::npos &&
            url.find("/../") == std::string::npos);
}

void FuzzXml(const std::string& xml) {
  const auto page = ParseS3Page(xml);
  INVARIANT(page.ok() || absl::IsUnavailable(page.status()));
  const absl::Status error = S3Error(400, xml);
  INVARIANT(!error.ok() && std::ranges::all_of(error.message(), absl::ascii_isprint));
}

}  // namespace
}  // namespace hexad::backup

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  hexad::backup::FuzzObject(bytes);
  hexad::backup::FuzzSecretFiles(bytes);
  hexad::backup::FuzzLocation(bytes);
  hexad::backup::FuzzXml(bytes);
  return 0;
}
