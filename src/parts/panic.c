/* The default of selkie_panic. A program can define its own: the symbol is weak, or on Windows, where weak definitions
 * do not work, this file is a separate member of the static library. */
#define _GNU_SOURCE /* for the platform layer */

#include <stdio.h>
#include <stdlib.h>

#include "platform/system.h"
#include "selkie/basics.h"

PLATFORM_WEAK void selkie_panic(const char *what) {
    fprintf(stderr, "selkie: panic: %s\n", what);
    abort();
}
