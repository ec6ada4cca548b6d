/*
 * Moves the wall clock of the processes on a lab host, which shares the kernel's clock with the machine. Each process reads the offset in
 * seconds once, when it starts. Times of files stay as they are.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static long offset;

__attribute__((constructor)) static void read_offset(void) {
  FILE *file = fopen("/etc/lab-clock-offset", "re");
  if (file == NULL) return;
  if (fscanf(file, "%ld", &offset) != 1) offset = 0;
  fclose(file);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
  int result = syscall(SYS_clock_gettime, clock, now);
  if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += offset;
  return result;
}

int gettimeofday(struct timeval *now, void *zone) {
  int result = syscall(SYS_gettimeofday, now, zone);
  if (result == 0) now->tv_sec += offset;
  return result;
}

time_t time(time_t *copy) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (copy != NULL) *copy = now.tv_sec;
  return now.tv_sec;
}

/* systemd waits for its timers with this call. No uptime is as large as a wall-clock time. */
int timerfd_settime(int fd, int flags, const struct itimerspec *wanted, struct itimerspec *old) {
  struct itimerspec real = *wanted;
  if ((flags & TFD_TIMER_ABSTIME) && real.it_value.tv_sec > 1000000000) real.it_value.tv_sec -= offset;
  return syscall(SYS_timerfd_settime, fd, flags, &real, old);
}
