#include "cli/console/console.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/console/answers.h"
#include "cli/console/clock.h"
#include "cli/console/page_files.h"
#include "process/status_macros.h"

namespace hexad::console {
namespace {

const PageFile* FileOf(const HttpRequest& request) {
  const std::string_view path =
      request.path == "/" ? "/index.html" : std::string_view(request.path);
  const auto file = std::ranges::find(PageFiles(), path, &PageFile::path);
  return file == PageFiles().end() ? nullptr : &*file;
}

HttpAnswer NotFound(const HttpRequest& request) {
  return ErrorAnswer(404, {absl::StrCat("the console has no ", request.method, " ", request.path),
                           "", "the page is at /"});
}

}  // namespace

Console::Parts::Parts(const launcher::Launcher& launcher, Watched watched, RunVerb run)
    : can_act(run != nullptr), feeds(launcher, std::move(watched), std::move(run)) {}

HttpAnswer Console::Parts::Answer(const HttpRequest& request) {
  if (request.method == "GET") {
    if (const PageFile* file = FileOf(request)) {
      return {.type = std::string(file->type), .body = std::string(file->text)};
    }
    if (request.path == "/events") return Stream(request);
    if (request.path == "/at") return At(request);
  }
  if (can_act && request.method == "POST" && request.path == "/run") return Run(request);
  return NotFound(request);
}

HttpAnswer Console::Parts::Stream(const HttpRequest& request) {
  const auto page =
      feeds.Join(ParameterOf(request, "volume"), NumberOf(request, "since").value_or(0));
  if (!page.ok()) return ErrorAnswer(page.status());
  return {.type = "text/event-stream", .next = [page = *page] { return page->Take(); }};
}

HttpAnswer Console::Parts::At(const HttpRequest& request) {
  const auto feed = feeds.Find(ParameterOf(request, "volume"));
  if (!feed.ok()) return ErrorAnswer(feed.status());
  const auto time = NumberOf(request, "t");
  if (time.has_value()) return JsonAnswer((*feed)->past.At(*time));
  return ErrorAnswer(400, {"which moment?", "", "GET /at?t=MS, in Unix time"});
}

HttpAnswer Console::Parts::Run(const HttpRequest& request) {
  const auto order = OrderOf(request.body);
  if (!order.ok()) return ErrorAnswer(order.status());
  const auto feed = feeds.Find(ParameterOf(request, "volume"));
  if (!feed.ok()) return ErrorAnswer(feed.status());
  const auto ran = (*feed)->runner->Run((*feed)->volume, order->argv, order->dry_run);
  if (!ran.ok()) return ErrorAnswer(ran.status());
  if (!ran->value("dry_run", false)) (*feed)->hub.Publish(EventText("ran", NowMillis(), *ran));
  (*feed)->hub.Wake();
  return JsonAnswer(*ran);
}

absl::StatusOr<std::unique_ptr<Console>> Console::Start(const launcher::Launcher& launcher,
                                                        Watched watched, RunVerb run, int port) {
  auto parts = std::make_shared<Parts>(launcher, std::move(watched), std::move(run));
  ASSIGN_OR_RETURN(auto server, HttpServer::Start(port, HandlerOf(parts)));
  return std::unique_ptr<Console>(new Console(std::move(parts), std::move(server)));
}

Console::Console(std::shared_ptr<Parts> parts, std::unique_ptr<HttpServer> server)
    : parts_(std::move(parts)), server_(std::move(server)) {}

Console::~Console() { parts_->feeds.Close(); }

std::string Console::Url() const {
  return absl::StrCat("http://127.0.0.1:", server_->port(), "/#", parts_->token);
}

HttpServer::Handler Console::HandlerOf(const std::shared_ptr<Parts>& parts) {
  return {.refuse = [parts](const HttpRequest& request) -> std::optional<HttpAnswer> {
            const auto refusal = FileOf(request) != nullptr ? Guards::CheckAddress(request)
                                                            : parts->guards.Check(request);
            if (!refusal.has_value()) return std::nullopt;
            return ErrorAnswer(refusal->status, refusal->story);
          },
          .answer = [parts](const HttpRequest& request) { return parts->Answer(request); },
          .unreadable = UnreadableAnswer};
}

}  // namespace hexad::console
