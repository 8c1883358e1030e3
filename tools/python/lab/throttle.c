// Preloaded into a node by overload.py, to give one resource a low capacity. It acts while the file $THROTTLE exists.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static double setting(const char* name) {
  const char* text = getenv(name);
  return text ? atof(text) : 0;
}

static void delay(double seconds) {
  if (access(getenv("THROTTLE"), F_OK) == 0) usleep((useconds_t)(seconds * 1e6));
}

// The disk writes $THROTTLE_DISK bytes a second.
ssize_t pwrite64(int file, const void* bytes, size_t size, off64_t offset) {
  ssize_t (*next)(int, const void*, size_t, off64_t) = dlsym(RTLD_NEXT, "pwrite64");
  if (setting("THROTTLE_DISK") > 0) delay((double)size / setting("THROTTLE_DISK"));
  return next(file, bytes, size, offset);
}

// The disk does $THROTTLE_READS reads a second, and the page cache holds nothing.
ssize_t preadv64v2(int file, const struct iovec* parts, int count, off64_t offset, int flags) {
  ssize_t (*next)(int, const struct iovec*, int, off64_t, int) = dlsym(RTLD_NEXT, "preadv64v2");
  if ((flags & RWF_NOWAIT) == 0 || setting("THROTTLE_READS") == 0 || access(getenv("THROTTLE"), F_OK) != 0)
    return next(file, parts, count, offset, flags);
  errno = EAGAIN;
  return -1;
}

ssize_t pread64(int file, void* bytes, size_t size, off64_t offset) {
  static pthread_mutex_t disk = PTHREAD_MUTEX_INITIALIZER;
  ssize_t (*next)(int, void*, size_t, off64_t) = dlsym(RTLD_NEXT, "pread64");
  if (setting("THROTTLE_READS") > 0) {
    pthread_mutex_lock(&disk);
    delay(1 / setting("THROTTLE_READS"));
    pthread_mutex_unlock(&disk);
  }
  return next(file, bytes, size, offset);
}

// The event loop is $THROTTLE_CPU times slower.
int epoll_wait(int poller, struct epoll_event* events, int count, int timeout_ms) {
  static __thread double accounted;
  struct timespec time;
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  const double used = (double)time.tv_sec + (double)time.tv_nsec / 1e9;
  if (setting("THROTTLE_CPU") > 0) delay((used - accounted) * setting("THROTTLE_CPU"));
  accounted = used;
  return epoll_pwait(poller, events, count, timeout_ms, NULL);
}

// A connection between nodes carries $THROTTLE_LINK bytes a second each way, from its start.
static void pace(int socket) {
  const unsigned rate = (unsigned)setting("THROTTLE_LINK");
  if (rate > 0) setsockopt(socket, SOL_SOCKET, SO_MAX_PACING_RATE, &rate, sizeof rate);
}

int connect(int socket, __CONST_SOCKADDR_ARG address, socklen_t size) {
  int (*next)(int, __CONST_SOCKADDR_ARG, socklen_t) = dlsym(RTLD_NEXT, "connect");
  pace(socket);
  return next(socket, address, size);
}

int accept4(int listener, __SOCKADDR_ARG address, socklen_t* size, int flags) {
  int (*next)(int, __SOCKADDR_ARG, socklen_t*, int) = dlsym(RTLD_NEXT, "accept4");
  struct sockaddr_in own = {0};
  socklen_t own_size = sizeof own;
  getsockname(listener, (struct sockaddr*)&own, &own_size);
  const int socket = next(listener, address, size, flags);
  if (socket >= 0 && ntohs(own.sin_port) == setting("THROTTLE_PEER_PORT")) pace(socket);
  return socket;
}
