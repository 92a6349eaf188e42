/* Assertions for what cannot happen. They stay on in release builds. They never check input or arguments of the
 * caller. */
#ifndef SELKIE_BASE_PANIC_H
#define SELKIE_BASE_PANIC_H

#include "selkie/selkie.h"

#include "base/firmware.h"

/* With a smaller int the code would still compile, but constants and shifts would overflow. */
_Static_assert((unsigned)-1 >= UINT32_MAX, "selkie needs an int of at least 32 bits");

#if SELKIE_FOR_SIZE /* the name of the function is shorter, and almost as useful */
#define SELKIE_ASSERT(what) ((what) ? (void)0 : selkie_panic(__func__))
#else
#define SELKIE_ASSERT(what) ((what) ? (void)0 : selkie_panic("selkie: cannot happen: not (" #what ")"))
#endif

#endif
