// Preloaded into a node that runs under callgrind. It slows the node's clocks and timeouts, and passes the commands of
// callgrind.py on to callgrind.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <time.h>
#include <valgrind/callgrind.h>

enum { slowdown = 100, second = 1000000000 };

// The file $COUNTS_CONTROL. It is `Control` in callgrind.py.
static volatile struct {
  int64_t slow_since;  // on the real monotonic clock, in nanoseconds; 0 while clocks run normally
  int64_t requested;   // command 1 starts counting, and each later one writes a profile
  int64_t completed;
}* control;

// Declares `next`, the C library's function of this name.
#define NEXT(name)               \
  static __typeof__(name)* next; \
  if (!next) next = dlsym(RTLD_NEXT, #name)

__attribute__((constructor)) static void map_control(void) {
  const int file = open(getenv("COUNTS_CONTROL"), O_RDWR | O_CLOEXEC);
  control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (control == MAP_FAILED) abort();
}

static int is_slow(void) { return control && control->slow_since; }
static int64_t nanoseconds(struct timespec time) { return time.tv_sec * second + time.tv_nsec; }
static struct timespec timespec_of(int64_t time) { return (struct timespec){time / second, time % second}; }

static int64_t real_time(clockid_t clock) {
  NEXT(clock_gettime);
  struct timespec now = {0};
  next(clock, &now);
  return nanoseconds(now);
}

static int64_t slow_time(clockid_t clock) {
  if (clock == CLOCK_MONOTONIC_COARSE) clock = CLOCK_MONOTONIC;
  const int64_t now = real_time(clock);
  const int is_cpu_time = clock < 0 || clock == CLOCK_THREAD_CPUTIME_ID || clock == CLOCK_PROCESS_CPUTIME_ID;
  if (is_cpu_time || !is_slow()) return now;
  const int64_t elapsed = (clock == CLOCK_MONOTONIC ? now : real_time(CLOCK_MONOTONIC)) - control->slow_since;
  return elapsed < 0 ? now : now - elapsed + elapsed / slowdown;
}

static void run_command(void) {
  const int64_t command = control->requested;
  if (command == control->completed) return;
  if (command == 1) {
    CALLGRIND_START_INSTRUMENTATION;
  } else {
    VALGRIND_MONITOR_COMMAND("dump");  // covers all threads, and resets the counts
  }
  control->completed = command;
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  *now = timespec_of(slow_time(clock));
  return 0;
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* deadline) {
  NEXT(pthread_cond_clockwait);
  const int64_t remaining = nanoseconds(*deadline) - slow_time(clock);
  const struct timespec real_deadline = timespec_of(real_time(clock) + remaining * (is_slow() ? slowdown : 1));
  return next(condition, mutex, clock, &real_deadline);
}

int epoll_pwait(int poller, struct epoll_event* events, int capacity, int timeout_ms, const sigset_t* signals) {
  NEXT(epoll_pwait);
  run_command();
  if (is_slow() && timeout_ms > 0 && timeout_ms < INT_MAX / slowdown) timeout_ms *= slowdown;
  return next(poller, events, capacity, timeout_ms, signals);
}

int epoll_wait(int poller, struct epoll_event* events, int capacity, int timeout_ms) {
  return epoll_pwait(poller, events, capacity, timeout_ms, NULL);
}
