#include "launcher/engines/pool_access.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "control/base/explain.h"
#include "launcher/engines/password_hash.h"
#include "launcher/engines/server_secrets.h"
#include "process/read_file.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

constexpr char kPoolFunctions[] = R"sh(
# Lists the rules that can match a TCP connection from 127.0.0.1 without TLS, as the pool's are.
# PgBouncer would skip a rule that it does not understand, so those are marked.
pool_rules_sql() {
  paste -sd ' ' <<SQL
COPY (SELECT $hba_checksum UNION ALL (
  SELECT CASE WHEN auth_method IN ('trust', 'reject', 'md5', 'scram-sha-256')
                AND (netmask IS NOT NULL OR address IN ('all', 'samehost', 'samenet', 'localhost'))
                AND NOT database && '{samerole,samegroup}'
                AND NOT EXISTS (SELECT FROM unnest(database || user_name) name WHERE name ~ '[^A-Za-z0-9_.-]')
              THEN concat_ws(' ', 'host', array_to_string(array_remove(database, 'replication'), ','),
                             array_to_string(user_name, ','), '127.0.0.1/32', auth_method)
              ELSE 'unsupported ' || line_number END
  FROM pg_hba_file_rules
  WHERE type IN ('host', 'hostnossl', 'hostnogssenc') AND database <> '{replication}'
    AND CASE WHEN netmask IS NULL THEN true WHEN family(address::inet) <> 4 THEN false
             ELSE address::inet & netmask::inet = '127.0.0.1'::inet & netmask::inet END
  ORDER BY line_number)) TO '$temporary/pool-rules'
SQL
}

# Whether the rules admit the pool's role, and without a password only if they trust everybody.
pool_role_is_safe() {
  awk -v role="$pool_role" 'NR > 1 {
      if ($5 != "trust") is_strict = 1
      if ($2 == "all" && $3 == "all" && !is_strict) trusts_all = 1
      if (is_decided || ("," $3 ",") !~ (",(all|" role "),")) next
      if ($5 != "reject") is_admitted = 1
      if ($5 == "trust") is_trusted = 1
      if (("," $2 ",") ~ /,all,/) is_decided = 1
    }
    END { exit !(is_admitted && (trusts_all || !is_trusted)) }' "$recipe_dir/pool-rules.new"
}

# The role's search_path overrides a database's, with which its owner could run code as that role.
prepare_pool() {
  ! in_recovery ||
    refuse "a server in recovery cannot create the pool's role" "$(suggest postgres "$volume" --no-pool)"
  store pool ''
  single_user "DO 'BEGIN IF to_regrole(''$pool_role'') IS NULL THEN CREATE ROLE $pool_role; END IF; END'
    ALTER ROLE $pool_role SUPERUSER LOGIN VALID UNTIL 'infinity' PASSWORD '$pool_hash'
    ALTER ROLE $pool_role SET search_path = pg_catalog, pg_temp
    $([ -n "$access" ] || pool_rules_sql)" \
    -c log_statement=none -c log_min_duration_statement=-1 -c log_min_error_statement=panic >/dev/null
  [ -z "$access" ] || return 0
  as_user cat "$temporary/pool-rules" >"$recipe_dir/pool-rules.new"
  as_user rm "$temporary/pool-rules"
  line=$(sed -n 's/^unsupported //p' "$recipe_dir/pool-rules.new" | head -n 1)
  [ -z "$line" ] ||
    refuse "the pool cannot apply line $line of pg_hba.conf: it supports only plain names, IP addresses, and the methods trust, reject, md5 and scram-sha-256" \
           "change that line, or run $(suggest postgres "$volume" --no-pool)"
  pool_role_is_safe ||
    refuse "pg_hba.conf must admit the pool's superuser $pool_role, and must require its password" \
           "make this its first line: host all $pool_role all scram-sha-256"
  mv "$recipe_dir/pool-rules.new" "$recipe_dir/pool-rules"
}
)sh";

// The marker is in the volume, so this also covers clones, restores and backtracks.
constexpr char kNoPoolFunctions[] = R"sh(
prepare_pool() {
  if [ ! -e pool ] || in_recovery; then return; fi
  single_user "DO 'BEGIN IF EXISTS (SELECT FROM pg_shdepend WHERE refobjid = to_regrole(''$pool_role'')) \
               THEN ALTER ROLE $pool_role NOLOGIN; ELSE DROP ROLE IF EXISTS $pool_role; END IF; END'" >/dev/null
  rm pool
}
)sh";

std::string PoolPasswordFile(const std::string& recipe_dir) {
  return recipe_dir + "/pool-password";
}

absl::StatusOr<std::string> EnsurePoolPassword(const std::string& recipe_dir,
                                               const std::string& secrets_dir) {
  auto password = ReadPoolPassword(recipe_dir, secrets_dir);
  if (!secrets_dir.empty() || !absl::IsNotFound(password.status())) return password;
  password = absl::BytesToHexString(SecureRandomBytes(16));
  if (absl::Status saved =
          process::WriteFileAtomically(PoolPasswordFile(recipe_dir), *password, 0600);
      !saved.ok()) {
    return saved;
  }
  return password;
}

// A pool logs in with the SCRAM keys that its clients gave it, and those depend on the salt. So the
// salt must survive a restart, on any host.
absl::StatusOr<std::string> HashWithClusterSalt(const std::string& secrets_dir) {
  constexpr size_t kSaltBytes = 16;
  const auto password = ReadServerPassword(secrets_dir);
  if (!password.ok()) return password.status();
  const auto authority = hexad::process::ReadFile(secrets_dir + "/ca.crt");
  if (!authority.ok()) return authority.status();
  return SaltedHashForPostgres(*password, Sha256Of(*authority).substr(0, kSaltBytes));
}

}  // namespace

absl::StatusOr<std::string> ReadPoolPassword(const std::string& recipe_dir,
                                             const std::string& secrets_dir) {
  if (secrets_dir.empty()) return hexad::process::ReadFile(PoolPasswordFile(recipe_dir));
  const auto password = ReadServerPassword(secrets_dir);
  if (!password.ok()) return password.status();
  return absl::BytesToHexString(Sha256Of(absl::StrCat(kPoolRole, " ", *password)));
}

PoolRules ReadPoolRules(const std::string& recipe_dir) {
  const std::string text = hexad::process::ReadFile(recipe_dir + "/pool-rules").value_or("");
  std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('\n', 1));
  if (parts.first.find_first_not_of("0123456789abcdef") != std::string::npos) return {};
  return {std::move(parts.first), std::move(parts.second)};
}

absl::StatusOr<std::string> PoolScript(const std::string& recipe_dir,
                                       const std::string& secrets_dir) {
  std::string script = absl::StrCat("pool_role=", kPoolRole, "\n");
  const auto password = EnsurePoolPassword(recipe_dir, secrets_dir);
  if (!password.ok()) return password.status();
  absl::StrAppend(&script, "pool_hash=", control::Quoted(HashForPostgres(*password)),
                  "\nhba_checksum=", control::Quoted(kHbaChecksumSql), kPoolFunctions);
  if (secrets_dir.empty()) return script;
  const auto hash = HashWithClusterSalt(secrets_dir);
  if (!hash.ok()) return hash.status();
  return absl::StrCat(script, "password_hash=", control::Quoted(*hash), "\n");
}

std::string NoPoolScript() { return absl::StrCat("pool_role=", kPoolRole, kNoPoolFunctions); }

}  // namespace hexad::launcher
