#include "cli/servers/client_environment.h"

#include "absl/strings/str_cat.h"

namespace hexad::cli {

std::vector<std::string> ClientEnvironment(const ClientTarget& target) {
  const std::string& url = target.url;
  if (url.starts_with("http")) {
    std::vector<std::string> variables = {"DATABASE_URL=" + url, "AWS_ENDPOINT_URL_DYNAMODB=" + url,
                                          "AWS_ENDPOINT_URL_DYNAMODB_STREAMS=" + url,
                                          "AWS_REGION=us-east-1", "AWS_DEFAULT_REGION=us-east-1"};
    if (!url.starts_with("https"))
      variables.insert(variables.end(), {"AWS_ACCESS_KEY_ID=" + target.key_id,
                                         "AWS_SECRET_ACCESS_KEY=" + target.secret});
    return variables;
  }
  if (url.starts_with("redis")) return {"DATABASE_URL=" + url, "REDIS_URL=" + url};
  if (!url.starts_with("postgres")) {
    return {"DATABASE_URL=" + url, "MYSQL_HOST=" + target.host,
            absl::StrCat("MYSQL_TCP_PORT=", target.port)};
  }
  return {"DATABASE_URL=" + url, "PGHOST=" + target.host, absl::StrCat("PGPORT=", target.port),
          "PGUSER=postgres", "PGDATABASE=" + target.database};
}

}  // namespace hexad::cli
