/* What is most important about a result, in a few sentences. They start the report and the page. */
#ifndef SELKIE_LAB_RESULT_FINDINGS_H
#define SELKIE_LAB_RESULT_FINDINGS_H

#include "lab/result/sweep_result.h"
#include "lab/scenario/description.h"

enum { FINDINGS_MAX = EVENT_KIND_COUNT + 8 };

struct finding {
    bool is_good;
    char text[DESCRIPTION_SIZE];
};

struct findings {
    struct finding list[FINDINGS_MAX];
    unsigned count;
};

void findings_of_run(struct findings *findings, const struct result *result);
void findings_of_sweep(struct findings *findings, const struct sweep_result *result);

/* The highest rate per member-hour that fits no incident in this time (struct exposure): with 95 % confidence, if
 * incidents are independent. NAN: the time is 0, so any rate fits. */
double incident_rate_bound(double exposure_s);

#endif
