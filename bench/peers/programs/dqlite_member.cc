// hexad-bench-dqlite: one member of a dqlite cluster, with the library's defaults. dqlite is a
// library, and the servers that Debian ships with it neither keep five voters nor use a relay.
//
// libdqlite is loaded at the start, so that Hexad builds without it.
#include <dlfcn.h>
#include <linux/aio_abi.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "bench/peers/programs/loopback.h"
#include "launcher/faults/process_faults.h"
#include "topology/address.h"

namespace hexad::peers {
namespace {

constexpr char kLibrary[] = "libdqlite.so.0";

// Set before the member's threads start; null without delays.
const faults::ProcessFaultsBlock* disk_faults = nullptr;

[[noreturn]] void Die(const std::string& why) {
  std::fprintf(stderr, "hexad-bench-dqlite: %s\n", why.c_str());
  std::_Exit(1);
}

// dqlite writes its log with io_submit to a file opened with O_DSYNC, so the preloaded library sees
// no fsync. This delays those writes instead. A delay in dqlite's event loop would hold its messages
// back as well; when RWF_NOWAIT is refused, dqlite writes on a worker thread.
bool DelayWrite(const iocb& write) {
  if ((write.aio_rw_flags & RWF_NOWAIT) != 0) return false;
  std::this_thread::sleep_for(std::chrono::microseconds(disk_faults->sync_delay_us));
  return true;
}

// Reaches a member at its own port, on the host that `via` names.
int Dial(void* via, const char* address, int* fd) {
  const int port = topology::ParseAddress(address).value_or(topology::HostPort()).port;
  auto socket = Socket::Connect(static_cast<const char*>(via) + (":" + std::to_string(port)));
  if (!socket.ok()) {
    std::fprintf(stderr, "%s\n", socket.status().ToString().c_str());
    return 1;  // dqlite tries again
  }
  *fd = socket->Release();
  return 0;
}

template <typename... Arguments>
void Call(void* library, const char* name, Arguments... arguments) {
  const auto function = reinterpret_cast<int (*)(Arguments...)>(dlsym(library, name));
  if (function == nullptr) Die(absl::StrCat(kLibrary, " has no function ", name));
  if (const int error = function(arguments...); error != 0) {
    Die(absl::StrCat(name, " failed with error ", error, "; LIBDQLITE_TRACE=1 shows more"));
  }
}

[[noreturn]] void Serve(unsigned long long id, const char* address, const char* folder, char* via) {
  if (absl::Status local = CheckLoopback(address); !local.ok()) Die(local.ToString());
  if (const char* file = std::getenv(faults::kProcessFaultsVariable); file != nullptr) {
    static auto block = faults::ProcessFaults::Open(file);
    if (!block.ok()) Die(block.status().ToString());
    disk_faults = block->operator->();
  }
  void* library = dlopen(kLibrary, RTLD_NOW);
  if (library == nullptr) Die(absl::StrCat(dlerror(), "\n  next: apt-get install libdqlite0"));
  void* node = nullptr;
  Call(library, "dqlite_node_create", id, address, folder, &node);
  Call(library, "dqlite_node_set_bind_address", node, address);
  Call(library, "dqlite_node_set_connect_func", node, &Dial, static_cast<void*>(via));
  Call(library, "dqlite_node_start", node);
  for (;;) pause();
}

}  // namespace
}  // namespace hexad::peers

// Stands before libc's. Like that one, it passes on six arguments, however many there are.
extern "C" long syscall(long number, ...) noexcept {
  static const auto real = reinterpret_cast<long (*)(long, ...)>(dlsym(RTLD_NEXT, "syscall"));
  std::array<void*, 6> words{};
  va_list arguments;
  va_start(arguments, number);
  for (void*& word : words) word = va_arg(arguments, void*);
  va_end(arguments);
  if (number == SYS_io_submit && hexad::peers::disk_faults != nullptr &&
      !hexad::peers::DelayWrite(**static_cast<iocb**>(words[2]))) {
    errno = EOPNOTSUPP;
    return -1;
  }
  return real(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

int main(int argc, char** argv) {
  uint64_t id = 0;
  if (argc != 5 || !absl::SimpleAtoi(argv[1], &id)) {
    std::fprintf(stderr,
                 "usage: hexad-bench-dqlite ID ADDRESS FOLDER VIA (started by bench/peers/run)\n"
                 "  Member 1 founds the cluster. Other members are reached on the host VIA.\n");
    return 2;
  }
  hexad::peers::Serve(id, argv[2], argv[3], argv[4]);
}
