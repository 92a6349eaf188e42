/* More seeds of test_periods.c. */
#define _POSIX_C_SOURCE 200809L

#include "jobs/site.h"
#include "jobs/sweep.h"

SITE_TEST(each_period_has_one_run_or_a_failed_call) {
    sweep_seeds(1, 600);
}
