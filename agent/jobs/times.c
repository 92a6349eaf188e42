#include "agent/jobs/times.h"

#include "selkie/inet.h"

uint64_t job_clock_ms(void) {
    return selkie_inet_generation_now(); /* a generation is the wall-clock time in milliseconds */
}
