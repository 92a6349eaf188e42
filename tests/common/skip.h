/* Tests of cmocka that cannot run on this machine. */
#ifndef SKIP_H
#define SKIP_H

#include "test.h"

enum { SKIPPED_STATUS = 77 }; /* the exit status of a program that has tested nothing */

/* Ends the running test as skipped. scripts/test lists it with the reason. */
static inline void skip_because(const char *why) {
    print_message("skipped: %s\n", why);
    skip();
}

#endif
