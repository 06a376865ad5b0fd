// Preloaded into a node, delays its file calls while the folder SICK_DISK has a file with the name of a fault.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int has(const char* fault) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/%s", getenv("SICK_DISK"), fault);
  return access(path, F_OK) == 0;
}

static void delay_sync(void) {
  while (has("hung_syncs") || has("hung_disk")) usleep(100000);
}

int fsync(int fd) {
  delay_sync();
  return REAL(fsync)(fd);
}

int fdatasync(int fd) {
  delay_sync();
  return REAL(fdatasync)(fd);
}

ssize_t pwritev(int fd, const struct iovec* pieces, int count, off_t position) {
  if (has("slow_writes")) sleep(1);
  if (has("sluggish_writes")) usleep(250000);
  while (has("hung_disk")) usleep(100000);
  return REAL(pwritev)(fd, pieces, count, position);
}
