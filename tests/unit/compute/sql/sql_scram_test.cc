// SCRAM-SHA-256 against the RFC's own conversation, and against clients that lie.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "compute/sql/wire/passwords.h"
#include "compute/sql/wire/scram.h"

namespace hexad::compute::sql {
namespace {

// RFC 7677, section 3.
constexpr char kServerNonce[] = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
constexpr char kClientFirst[] = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
constexpr char kServerFirst[] =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
constexpr char kClientFinal[] =
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
    "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
constexpr char kServerFinal[] = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

ScramServer ServerFor(const std::string& password) {
  std::string salt;
  EXPECT_TRUE(absl::Base64Unescape("W22ZaJ0SNY7soEsUEjb6gQ==", &salt));
  return {*MakeVerifier(password, salt, 4096), kServerNonce};
}

TEST(Scram, SpeaksAsTheRfcDoes) {
  ScramServer server = ServerFor("pencil");
  EXPECT_EQ(*server.First(kClientFirst), kServerFirst);
  EXPECT_EQ(*server.Final(kClientFinal), kServerFinal);
}

TEST(Scram, AnotherPasswordIsNotLetIn) {
  ScramServer server = ServerFor("pencil2");
  EXPECT_EQ(*server.First(kClientFirst), kServerFirst);
  EXPECT_TRUE(absl::IsPermissionDenied(server.Final(kClientFinal).status()));
}

TEST(Scram, MessagesThatAreNoneAreRefused) {
  for (const char* first : {"", "n,,", "n,,n=user", "n,,r=abc",
                            "n,,n=user,r=", "p=tls-unique,,n=,r=a", "n,a=other,n=user,r=a", "x"}) {
    ScramServer server = ServerFor("pencil");
    EXPECT_TRUE(absl::IsInvalidArgument(server.First(first).status())) << first;
  }
  const std::string nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const std::string proof = ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
  for (const std::string& final :
       {std::string(), "c=biws," + nonce, "c=eSws," + nonce + proof, "c=biws,r=x" + proof,
        "c=biws," + nonce + ",p=AAAA", "c=biws," + nonce + ",p=?", nonce + proof}) {
    ScramServer server = ServerFor("pencil");
    ASSERT_TRUE(server.First(kClientFirst).ok());
    EXPECT_TRUE(absl::IsInvalidArgument(server.Final(final).status())) << final;
  }
}

TEST(Scram, AVerifierReadsAsPostgresqlWritesIt) {
  const ScramVerifier made = *MakeVerifier("pencil", "0123456789abcdef", 4096);
  const auto text = [&](const std::string& iterations) {
    return "SCRAM-SHA-256$" + iterations + ":" + absl::Base64Escape(made.salt) + "$" +
           absl::Base64Escape(made.stored_key) + ":" + absl::Base64Escape(made.server_key);
  };
  const auto read = ParseVerifier(text("4096"));
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->iterations, 4096);
  EXPECT_EQ(read->salt, made.salt);
  EXPECT_EQ(read->stored_key, made.stored_key);
  EXPECT_EQ(read->server_key, made.server_key);
  EXPECT_FALSE(ParseVerifier(text("0")).ok());
  EXPECT_FALSE(ParseVerifier(text("4096") + "AA==").ok());
  EXPECT_FALSE(ParseVerifier("SCRAM-SHA-256$").ok());
  EXPECT_FALSE(ParseVerifier("md5abc").ok());
}

absl::StatusOr<Passwords> PasswordsFrom(std::string_view text) {
  return Passwords::Parse(process::ParseLineFile(text, "f").value());
}

bool CanLogIn(const Passwords& passwords, const std::string& user, const std::string& password) {
  const ScramVerifier stored = passwords.Of(user);
  return MakeVerifier(password, stored.salt, stored.iterations)->stored_key == stored.stored_key;
}

TEST(Scram, CommentsAndBlankLinesAreNotUsers) {
  for (const char* text :
       {"alice:wonder\n  #bob:s3cret\n", "# users\ralice:wonder\r", "alice:wonder\n   \n"}) {
    const Passwords passwords = PasswordsFrom(text).value();
    EXPECT_TRUE(CanLogIn(passwords, "alice", "wonder")) << text;
    EXPECT_FALSE(CanLogIn(passwords, "  #bob", "s3cret")) << text;
    EXPECT_THAT(passwords.warnings(), testing::IsEmpty());
  }
}

TEST(Scram, ASuspiciousLineWorksAsTypedAndGetsAWarning) {
  const auto check = [](const std::string& user, const std::string& password, const char* warning) {
    const Passwords passwords = PasswordsFrom("bob:old\n" + user + ":" + password).value();
    EXPECT_TRUE(CanLogIn(passwords, user, password)) << warning;
    EXPECT_THAT(passwords.warnings(), testing::ElementsAre(warning));
  };
  check("alice", "wonder ", "f:2: spaces around the password are part of it");
  check(" alice", "wonder", "f:2: spaces around the user name are part of it");
  check("alice", "wonder # admin", "f:2: a comment after a password is part of it");
  check("bob", "new", "f:2: overrides line 1, which has the same user; remove one");
  EXPECT_THAT(PasswordsFrom("# bob:old").value().warnings(),
              testing::ElementsAre("f: no users, so nobody can log in"));
}

TEST(Scram, APasswordFileHasALineForEachUser) {
  const auto passwords = PasswordsFrom("# who\n\nalice:a:b\r\nbob:pencil");
  ASSERT_TRUE(passwords.ok()) << passwords.status();
  const ScramVerifier alice = passwords->Of("alice");
  EXPECT_EQ(MakeVerifier("a:b", alice.salt, alice.iterations)->stored_key, alice.stored_key);
  EXPECT_EQ(passwords->Of("eve").salt, passwords->Of("eve").salt) << "she learns nothing";
  EXPECT_NE(passwords->Of("eve").salt, passwords->Of("eva").salt);
  EXPECT_EQ(PasswordsFrom("alice:x\nbob").status().message(), "f:2: expected USER:PASSWORD");
  EXPECT_FALSE(PasswordsFrom("alice:").ok());
  EXPECT_FALSE(PasswordsFrom("alice:p\xc3\xa4ss").ok());
}

// Notepad begins a file with a mark, and ends lines with two characters.
TEST(Scram, WhatAnEditorAddsIsNoPartOfAUsersName) {
  const auto passwords = PasswordsFrom(
      "\xef\xbb\xbf"
      "anna:s3cret\r\n");
  ASSERT_TRUE(passwords.ok()) << passwords.status();
  const ScramVerifier anna = passwords->Of("anna");
  EXPECT_EQ(MakeVerifier("s3cret", anna.salt, anna.iterations)->stored_key, anna.stored_key);
}

TEST(Scram, AFolderIsNoPasswordFile) {
  EXPECT_TRUE(absl::IsNotFound(Passwords::Load(testing::TempDir()).status()));
}

}  // namespace
}  // namespace hexad::compute::sql
