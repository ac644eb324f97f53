#include "cli/console/browser.h"

#include <stdlib.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/machine/process.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"

namespace hexad::console {
namespace {

bool HasDesktop() { return getenv("DISPLAY") != nullptr || getenv("WAYLAND_DISPLAY") != nullptr; }

}  // namespace

absl::StatusOr<BrowserPage> BrowserPage::Open(const std::string& url, const std::string& folder) {
  if (!HasDesktop()) return absl::FailedPreconditionError("there is no desktop");
  constexpr char kEnding[] = ".html";
  std::string file = absl::StrCat(folder, "/console-XXXXXX", kEnding);
  const process::UniqueFd fd(mkstemps(file.data(), sizeof kEnding - 1));  // with mode 0600
  if (!fd.is_open()) return absl::ErrnoToStatus(errno, absl::StrCat("cannot write to ", folder));
  BrowserPage page(file);
  const std::string text =
      absl::StrCat("<!doctype html><meta http-equiv=\"refresh\" content=\"0; url=", url, "\">\n");
  const bool written = write(fd.get(), text.data(), text.size()) == std::ssize(text);
  if (!written) return absl::UnavailableError(absl::StrCat("cannot write ", file));
  RETURN_IF_ERROR(
      launcher::Spawn({.argv = {"/usr/bin/env", "xdg-open", file}, .log_file = "/dev/null"})
          .status());
  return page;
}

BrowserPage::BrowserPage(BrowserPage&& other) noexcept : file_(std::exchange(other.file_, "")) {}

BrowserPage& BrowserPage::operator=(BrowserPage&& other) noexcept {
  std::swap(file_, other.file_);
  return *this;
}

BrowserPage::~BrowserPage() {
  if (!file_.empty()) unlink(file_.c_str());
}

}  // namespace hexad::console
