/* The table of cases: what happens to a cluster, and the limits for its figures. */
#ifndef CASES_H
#define CASES_H

#include "trial.h"

#include <stddef.h>

/* How the figures of many seeds become one. */
enum summary {
    EACH,  /* the median and the worst have limits */
    MEAN,  /* the mean has a limit */
    RATIO, /* the mean, divided by that of the next figure, has a limit */
    EXCESS /* the mean, less that of the next figure, has a limit */
};

struct figure {
    const char *name; /* NULL after the last figure */
    enum summary summary;
    double median, worst; /* the limits; the others only use `median` */
};

struct row {
    const char *name; /* rows of one case share it */
    play *play;
    struct setting setting;
    bool large; /* too slow for CI */
    uint32_t seeds;
    struct figure figures[FIGURES_MAX];
};

extern const struct row cases[];
extern const size_t case_count;

#endif
