/* What must hold for the arrays of an engine between calls, also after a call that ran out of memory. */
#ifndef SELKIE_FUZZ_CAPACITIES_H
#define SELKIE_FUZZ_CAPACITIES_H

#include "selkie/selkie.h"

/* The engine tests the capacity of one array, and then uses the arrays that belong to it. So they must be as large. */
void capacities_must_agree(const selkie *engine);

#endif
