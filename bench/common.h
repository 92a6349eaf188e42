/* What the benchmarks in C share. */
#ifndef BENCH_COMMON_H
#define BENCH_COMMON_H

#include <err.h>
#include <stdbool.h>
#include <stdlib.h>
#include <time.h>

/* A benchmark of something that fails measures nothing. */
static inline void require(bool holds, const char *message) {
    if (!holds) {
        errx(2, "%s", message);
    }
}

static inline double clock_ns(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static inline double cpu_ns(void) {
    return clock_ns(CLOCK_THREAD_CPUTIME_ID);
}

static inline int compare_doubles(const void *one, const void *other) {
    double a = *(const double *)one, b = *(const double *)other;
    return (a > b) - (a < b);
}

/* Sorts the values. A fraction of 0 is the minimum, 0.5 the median, and 1 the maximum. */
static inline double quantile(double *values, size_t count, double fraction) {
    qsort(values, count, sizeof *values, compare_doubles);
    return values[(size_t)(fraction * (double)(count - 1))];
}

#endif
