/* The status of one health check, as the agent that runs the check has it, and as a record publishes it. */
#ifndef SELKIE_AGENT_INSTANCES_CHECK_STATUS_H
#define SELKIE_AGENT_INSTANCES_CHECK_STATUS_H

/* From best to worst. Records have these numbers, so they cannot change. */
enum check_status {
    STATUS_PASSING,
    STATUS_WARNING,  /* the instance stays in rotation */
    STATUS_STARTING, /* the check has no result yet, and counts as critical */
    STATUS_CRITICAL
};

#endif
