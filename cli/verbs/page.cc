// hexad page VOLUME PAGE [--at LSN|TIME|-30s]: a page as it is, or as it was. --write TEXT changes
// it.
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/format.h"
#include "cli/history/snapshot_text.h"
#include "cli/past.h"
#include "cli/syntax/value_options.h"
#include "cli/target.h"
#include "cli/verbs/verbs.h"
#include "compute/dynamodb/tree/pager.h"
#include "control/admin_client.h"
#include "control/volume_policy.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"
#include "launcher/time_travel.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/wait.h"

namespace hexad::cli {
namespace {

using process::Failed;

constexpr process::Millis kWrite{15'000};

struct PageOptions {
  std::string volume;
  uint32_t page = 0;
  std::string at;
  std::string text;  // to write
  bool force = false;
};

// Sixteen bytes a line; lines that repeat the one above are left out, as hexdump does.
void PrintHex(const std::string& bytes) {
  std::string above;
  bool skipping = false;
  for (size_t at = 0; at < bytes.size(); at += 16) {
    const std::string line = bytes.substr(at, 16);
    if (line == above) {
      if (!skipping) std::cout << "*\n";
      skipping = true;
      continue;
    }
    skipping = false;
    above = line;
    std::cout << absl::StrFormat("%05x ", at);
    for (const char c : line) std::cout << absl::StrFormat(" %02x", static_cast<uint8_t>(c));
    std::cout << "  ";
    for (const char c : line) std::cout << (c >= 32 && c < 127 ? c : '.');
    std::cout << "\n";
  }
}

absl::StatusOr<v1::ReadPagesAnswer> Read(control::VolumeView& view, const PageOptions& options) {
  if (options.at.empty()) return view.ReadPage(options.page, 0);
  const auto read_point = ReadPointOf(view, options.at);
  if (!read_point.ok()) return read_point.status();
  return view.ReadPage(options.page, *read_point);
}

absl::Status CheckHoldsNoDatabase(const launcher::Launcher& launcher, const std::string& volume) {
  auto view = control::VolumeView::Of(launcher.cluster(), volume);
  const auto newest = view.ok() ? view->ConfirmNewest() : view.status();
  if (!newest.ok() || newest->IsNone()) return newest.status();
  const auto first = view->ReadPage(0, newest->value());
  if (!first.ok()) return first.status();
  const bool is_sql = first->data().starts_with("SQLite format 3");
  if (!is_sql && !first->data().starts_with(dynamodb::kTablesMagic)) return absl::OkStatus();
  return process::Refused(
      {absl::StrCat("volume ", volume,
                    is_sql ? " holds an SQL database" : " holds DynamoDB tables"),
       "writing to one of its pages would corrupt it",
       "use another volume; to override, add --force"});
}

// The compute has the volume open: it is its writer.
absl::Status RunWrite(const Session& session, const PageOptions& options) {
  if (!options.at.empty()) {
    return process::WrongUsage({"the past cannot be written", "", "leave out @" + options.at});
  }
  if (absl::Status named = launcher::CheckVolumeName(options.volume); !named.ok()) return named;
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  const auto state = control::OpenInCompute(launcher->cluster(), options.volume);
  if (!state.ok()) {
    const absl::Status found = control::FindVolume(launcher->cluster(), options.volume).status();
    return absl::IsNotFound(found) ? found : state.status();
  }
  if (!options.force) {
    if (absl::Status raw = CheckHoldsNoDatabase(*launcher, options.volume); !raw.ok()) return raw;
  }
  v1::WritePagesRequest request;
  request.set_volume(options.volume);
  v1::PageRange* range = request.add_ranges();
  range->set_page(options.page);
  range->set_data(options.text);
  const auto written = launcher->client().WritePages(request, kWrite);
  if (!written.ok()) {
    return Failed(written.status().code(), {absl::StrCat("page ", options.page, " of volume ",
                                                         options.volume, " could not be written"),
                                            std::string(written.status().message()), ""});
  }
  if (session.json) {
    session.Print({{"volume", options.volume},
                   {"page", options.page},
                   {"lsn", written->commit_lsn()},
                   {"commit_us", written->commit_us()}});
  }
  session.Say(absl::StrCat("page ", options.page, " of ", options.volume,
                           " written, durable at LSN ", Thousands(written->commit_lsn()), " after ",
                           Micros(written->commit_us())));
  return absl::OkStatus();
}

absl::Status RunRead(const Session& session, PageOptions options) {
  if (absl::Status named = launcher::CheckVolumeName(options.volume); !named.ok()) return named;
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  std::string source = options.volume;
  RETURN_IF_ERROR(ResolveSnapshot(launcher->cluster(), source, options.at));
  auto view = control::VolumeView::Of(launcher->cluster(), source);
  if (!view.ok()) return view.status();
  const absl::StatusOr<v1::ReadPagesAnswer> page = Read(*view, options);
  if (process::ExitCodeOf(page.status()) == process::ExitCode::kUsage) return page.status();
  if (!page.ok()) {
    return Failed(
        page.status().code(),
        {absl::StrCat("page ", options.page, " of volume ", options.volume, " cannot be read",
                      options.at.empty() ? "" : " at that point"),
         std::string(page.status().message()), process::Command({"history", options.volume})});
  }
  if (session.json) {
    session.Print({{"volume", options.volume},
                   {"page", page->page()},
                   {"page_lsn", page->page_lsn()},
                   {"read_point", page->read_point()},
                   {"hex", absl::BytesToHexString(page->data())}});
    return absl::OkStatus();
  }
  std::cout << "page " << Thousands(options.page) << " of " << options.volume << " at LSN "
            << Thousands(page->read_point()) << ": "
            << (page->page_lsn() == 0
                    ? std::string("never written")
                    : absl::StrCat("last changed by LSN ", Thousands(page->page_lsn())))
            << "\n";
  PrintHex(page->data());
  return absl::OkStatus();
}

}  // namespace

void AddPage(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("page", "Read or write a single page of a volume");
  auto options = std::make_shared<PageOptions>();
  verb->add_option("VOLUME", options->volume, "Volume name")->required();
  verb->add_option("PAGE", options->page, "Page number, starting at 0")->required();
  AddTimeOption(*verb, options->at,
                "Read as of an LSN, a timestamp (2026-01-31T12:00:00Z) or a relative time (-30s)");
  verb->add_option("--write", options->text, "Write this text at the start of the page and commit")
      ->excludes("--at");
  verb->add_flag("--force", options->force, "Write even if the volume holds an SQL database")
      ->needs("--write");
  verb->callback([&session, options] {
    session.run = [&session, options] {
      return options->text.empty() ? RunRead(session, *options) : RunWrite(session, *options);
    };
  });
}

}  // namespace hexad::cli
