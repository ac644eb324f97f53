// Passwords in the form that each engine stores. Recipes get only these, so no password reaches a
// script, a statement or a log, and none needs quoting.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace hexad::servers {

// A SCRAM-SHA-256 verifier with a random salt (RFC 5802). REQUIRES: the password is ASCII.
std::string HashForPostgres(const std::string& password);
std::string SaltedHashForPostgres(const std::string& password, std::string salt);
// For mysql_native_password.
std::string HashForMariadb(const std::string& password);
// For caching_sha2_password, with a random salt.
std::string HashForMysql(const std::string& password);
// The last part of "$5$SALT$...", for 5,000 rounds. MySQL's salt is longer than crypt(3) allows.
std::string Sha256Crypt(const std::string& password, const std::string& salt);
// An ACL rule.
std::string HashForRedis(const std::string& password);

// A client's response to the challenge of mysql_native_password.
std::string ScrambleForMariadb(const std::string& password, const std::string& challenge);

// The superuser's on a clone. It does not reveal `password`, nor that of any other clone.
std::string ClonePassword(const std::string& password, const std::string& volume,
                          uint64_t clone_id);

std::string Sha256Of(const std::string& text);
std::string SecureRandomBytes(size_t count);

}  // namespace hexad::servers
