#include "cli/sqlite/file_server.h"

#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <iostream>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/past.h"
#include "cli/sqlite/frames.h"
#include "cli/sqlite/read_lease.h"
#include "compute/sqlite/database_file.h"
#include "control/admin_client.h"
#include "control/volume_view.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

using process::Failed;

// A reader of its own: it needs the storage nodes only, and disturbs no writer.
struct PastFile {
  std::unique_ptr<compute::Cluster> cluster;
  std::unique_ptr<compute::DatabaseFile> file;
};

absl::StatusOr<PastFile> Open(const launcher::ClusterDir& dir, const std::string& volume,
                              Lsn read_point) {
  PastFile past;
  auto cluster = launcher::ConnectToNodes(dir);
  if (!cluster.ok()) return cluster.status();
  past.cluster = *std::move(cluster);
  compute::OpenOptions read_only;
  read_only.read_only = true;
  read_only.only_at = read_point;
  read_only.reader_name = "sqlite";
  const auto opened = past.cluster->Open(volume, read_only);
  if (!opened.ok()) return opened.status();
  auto database = compute::Database::AsOf(*opened, read_point);
  if (!database.ok()) return database.status();
  past.file = std::make_unique<compute::DatabaseFile>(*std::move(database));
  return past;
}

// False: whoever asked is gone.
bool AnswerOne(compute::DatabaseFile& file) {
  Question question;
  if (!ReceiveAll(STDIN_FILENO, &question, sizeof question) || question.count > kMaxBytes) {
    return false;
  }
  std::string answer(sizeof(Answer) + question.count, '\0');
  const auto read =
      file.Read(question.offset, std::span(answer).subspan(sizeof(Answer), question.count));
  if (!read.ok()) {
    const absl::Status said = Failed(
        read.status().code(), {"the database cannot be read any more",
                               std::string(read.status().message()), process::Command({"status"})});
    std::cerr << "hexad: " << said.message() << std::endl;
  }
  const Answer head{read.ok() ? *read : kUnreadable};
  answer.replace(0, sizeof head, BytesOf(head));
  answer.resize(sizeof head + read.value_or(0));
  return SendAll(STDOUT_FILENO, answer);
}

}  // namespace

absl::StatusOr<Lsn> FindReadPoint(launcher::Launcher& launcher, const std::string& volume,
                                  const std::string& at) {
  auto view = control::VolumeView::Of(launcher.cluster(), volume);
  if (!view.ok()) return view.status();
  if (at.empty()) return view->ConfirmNewest();
  const auto read_point = ReadPointOf(*view, at);
  if (read_point.ok()) return Lsn(*read_point);
  if (process::ExitCodeOf(read_point.status()) == process::ExitCode::kUsage) {
    return read_point.status();
  }
  return Failed(
      read_point.status().code(),
      {absl::StrCat("volume ", volume, " cannot be read as of ", at),
       std::string(read_point.status().message()), process::Command({"history", volume})});
}

absl::Status ServeFile(launcher::Launcher& launcher, const std::string& volume, Lsn read_point) {
  ReadLease lease(launcher.cluster(), volume, read_point);
  lease.Keep();
  const auto past = Open(launcher.dir(), volume, read_point);
  const absl::StatusOr<uint64_t> size = past.ok() ? past->file->Size() : past.status();
  if (!size.ok()) {
    return Failed(size.status().code(),
                  {absl::StrCat("volume ", volume, " cannot be read at LSN ", read_point.value()),
                   std::string(size.status().message()), process::Command({"status"})});
  }
  if (!SendAll(STDOUT_FILENO, BytesOf(Opened{*size}))) return absl::OkStatus();
  constexpr std::chrono::milliseconds kIdle = ReadLease::kRenewEvery;
  for (;;) {
    pollfd questions{STDIN_FILENO, POLLIN, 0};
    const int ready = poll(&questions, 1, static_cast<int>(kIdle.count()));
    if (ready > 0 && !AnswerOne(*past->file)) return absl::OkStatus();
    lease.Keep();
  }
}

}  // namespace hexad::cli
