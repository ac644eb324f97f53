#include "cli/console/console.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/console/answers.h"
#include "cli/console/clock.h"
#include "cli/console/page_files.h"
#include "launcher/look.h"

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

absl::StatusOr<VolumeMark> MarkOf(launcher::ClusterDir dir, const std::string& name) {
  if (absl::Status reloaded = dir.Reload(); !reloaded.ok()) return reloaded;
  launcher::Launcher launcher(std::move(dir), {});
  const control::ClusterPicture cluster = launcher::Look(launcher);
  if (absl::Status known = control::CheckVolumesKnown(cluster); !known.ok()) return known;
  const auto volume = std::ranges::find(cluster.volumes, name, &control::VolumePicture::name);
  if (volume == cluster.volumes.end()) {
    return absl::NotFoundError(absl::StrCat("there is no volume ", name));
  }
  return VolumeMark{.timeline = volume->timeline, .vdl = volume->vdl};
}

}  // namespace

Console::Parts::Parts(launcher::Launcher launcher, Watched watched, RunVerb run)
    : can_act(run != nullptr),
      prober(launcher.record().compute_sql, watched.volume, watched.probe),
      runner(watched.volume, std::move(run),
             [dir = launcher.dir()](const std::string& name) { return MarkOf(dir, name); }),
      commits(watched.volume),
      past(launcher.dir(), watched.volume, commits, prober),
      watcher(std::move(launcher), std::move(watched), runner.own_runs(), prober, commits, rows,
              hub) {}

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
  const auto page = hub.Join(NumberOf(request, "since").value_or(0));
  if (!page.ok()) return ErrorAnswer(page.status());
  return {.type = "text/event-stream", .next = [page = *page] { return page->Take(); }};
}

HttpAnswer Console::Parts::At(const HttpRequest& request) {
  const auto time = NumberOf(request, "t");
  if (time.has_value()) return JsonAnswer(past.At(*time));
  return ErrorAnswer(400, {"which moment?", "", "GET /at?t=MS, in Unix time"});
}

HttpAnswer Console::Parts::Run(const HttpRequest& request) {
  const auto order = OrderOf(request.body);
  if (!order.ok()) return ErrorAnswer(order.status());
  const auto ran = runner.Run(order->argv, order->dry_run);
  if (!ran.ok()) return ErrorAnswer(ran.status());
  if (!ran->value("dry_run", false)) hub.Publish(EventText("ran", NowMillis(), *ran));
  hub.Wake();
  return JsonAnswer(*ran);
}

absl::StatusOr<std::unique_ptr<Console>> Console::Start(launcher::Launcher launcher,
                                                        Watched watched, RunVerb run, int port) {
  auto parts = std::make_shared<Parts>(std::move(launcher), std::move(watched), std::move(run));
  auto server = HttpServer::Start(port, HandlerOf(parts));
  if (!server.ok()) return server.status();
  std::thread([parts] { parts->watcher.Run(); }).detach();
  std::thread([parts] { parts->rows.Run(); }).detach();
  return std::unique_ptr<Console>(new Console(std::move(parts), *std::move(server)));
}

Console::Console(std::shared_ptr<Parts> parts, std::unique_ptr<HttpServer> server)
    : parts_(std::move(parts)), server_(std::move(server)) {}

Console::~Console() { parts_->hub.Close(); }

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
