// Tells ThreadSanitizer what absl::Mutex orders. Debian's Abseil is not instrumented, and its mutex
// is made of futexes, which TSan does not see: without this every mutex would look like no mutex,
// and every access that one guards like a race.
//
// Linked into every program of the TSan build, before Abseil, so that these definitions are
// called instead of the library's, by gRPC too; each calls the library's and says what it did. Only
// what is used is here. A function of absl::Mutex that is used and missing shows as false races.
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>

#include <cstdio>

#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "quorum/base/check.h"

namespace absl {
ABSL_NAMESPACE_BEGIN
namespace {

#define HEXAD_QUOTED(name) #name
#define HEXAD_TEXT_OF(macro) HEXAD_QUOTED(macro)

// `member` is the mangled name after Abseil's inline namespace, which differs between releases.
template <typename Function>
Function* OfTheLibrary(const char* member) {
  constexpr char kNamespace[] = HEXAD_TEXT_OF(ABSL_OPTION_INLINE_NAMESPACE_NAME);
  char symbol[200];
  std::snprintf(symbol, sizeof symbol, "_ZN4absl%zu%s%s", sizeof kNamespace - 1, kNamespace,
                member);
  void* const found = dlsym(RTLD_NEXT, symbol);
  INVARIANT(found != nullptr);
  return reinterpret_cast<Function*>(found);
}

// The library evaluates a condition under the mutex, on whichever thread lets go of that.
struct UnderMutex {
  Mutex* mutex;
  const Condition* condition;

  bool Holds() const {
    __tsan_acquire(mutex);
    const bool holds = condition->Eval();
    __tsan_release(mutex);
    return holds;
  }
};

}  // namespace

void Mutex::Lock() {
  static auto* const real = OfTheLibrary<void(Mutex*)>("5Mutex4LockEv");
  real(this);
  __tsan_acquire(this);
}

void Mutex::Unlock() {
  static auto* const real = OfTheLibrary<void(Mutex*)>("5Mutex6UnlockEv");
  __tsan_release(this);
  real(this);
}

bool Mutex::TryLock() {
  static auto* const real = OfTheLibrary<bool(Mutex*)>("5Mutex7TryLockEv");
  const bool locked = real(this);
  if (locked) __tsan_acquire(this);
  return locked;
}

void Mutex::ReaderLock() {
  static auto* const real = OfTheLibrary<void(Mutex*)>("5Mutex10ReaderLockEv");
  real(this);
  __tsan_acquire(this);
}

// Orders readers among each other as well, so a race between two of them would be missed; readers
// only read.
void Mutex::ReaderUnlock() {
  static auto* const real = OfTheLibrary<void(Mutex*)>("5Mutex12ReaderUnlockEv");
  __tsan_release(this);
  real(this);
}

#if ABSL_LTS_RELEASE_VERSION >= 20240116  // all waits are inline calls of these two

bool Mutex::AwaitCommon(const Condition& condition, synchronization_internal::KernelTimeout until) {
  static auto* const real = OfTheLibrary<bool(Mutex*, const Condition&, decltype(until))>(
      "5Mutex11AwaitCommonERKNS0_9ConditionENS0_24synchronization_internal13KernelTimeoutE");
  const UnderMutex under{this, &condition};
  const Condition told(&under, &UnderMutex::Holds);
  __tsan_release(this);
  const bool came = real(this, told, until);
  __tsan_acquire(this);
  return came;
}

bool CondVar::WaitCommon(Mutex* mutex, synchronization_internal::KernelTimeout until) {
  static auto* const real = OfTheLibrary<bool(CondVar*, Mutex*, decltype(until))>(
      "7CondVar10WaitCommonEPNS0_5MutexENS0_24synchronization_internal13KernelTimeoutE");
  __tsan_release(mutex);
  const bool late = real(this, mutex, until);
  __tsan_acquire(mutex);
  return late;
}

#else

void Mutex::Await(const Condition& condition) {
  static auto* const real =
      OfTheLibrary<void(Mutex*, const Condition&)>("5Mutex5AwaitERKNS0_9ConditionE");
  const UnderMutex under{this, &condition};
  const Condition told(&under, &UnderMutex::Holds);
  __tsan_release(this);
  real(this, told);
  __tsan_acquire(this);
}

bool Mutex::AwaitWithTimeout(const Condition& condition, Duration timeout) {
  static auto* const real = OfTheLibrary<bool(Mutex*, const Condition&, Duration)>(
      "5Mutex16AwaitWithTimeoutERKNS0_9ConditionENS0_8DurationE");
  const UnderMutex under{this, &condition};
  const Condition told(&under, &UnderMutex::Holds);
  __tsan_release(this);
  const bool came = real(this, told, timeout);
  __tsan_acquire(this);
  return came;
}

void CondVar::Wait(Mutex* mutex) {
  static auto* const real = OfTheLibrary<void(CondVar*, Mutex*)>("7CondVar4WaitEPNS0_5MutexE");
  __tsan_release(mutex);
  real(this, mutex);
  __tsan_acquire(mutex);
}

bool CondVar::WaitWithDeadline(Mutex* mutex, Time deadline) {
  static auto* const real = OfTheLibrary<bool(CondVar*, Mutex*, Time)>(
      "7CondVar16WaitWithDeadlineEPNS0_5MutexENS0_4TimeE");
  __tsan_release(mutex);
  const bool late = real(this, mutex, deadline);
  __tsan_acquire(mutex);
  return late;
}

bool CondVar::WaitWithTimeout(Mutex* mutex, Duration timeout) {
  static auto* const real = OfTheLibrary<bool(CondVar*, Mutex*, Duration)>(
      "7CondVar15WaitWithTimeoutEPNS0_5MutexENS0_8DurationE");
  __tsan_release(mutex);
  const bool late = real(this, mutex, timeout);
  __tsan_acquire(mutex);
  return late;
}

#endif

// The library's Notification waits through functions that are not wrapped here, so it is replaced.
void Notification::Notify() {
  const MutexLock lock(&mutex_);
  notified_yet_ = true;
}

void Notification::WaitForNotification() const {
  WaitForNotificationWithTimeout(InfiniteDuration());
}

bool Notification::WaitForNotificationWithTimeout(Duration timeout) const {
  const MutexLock lock(&mutex_);
  return mutex_.AwaitWithTimeout(Condition(this, &Notification::HasBeenNotified), timeout);
}

ABSL_NAMESPACE_END
}  // namespace absl
