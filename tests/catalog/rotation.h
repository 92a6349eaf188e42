/* What one reader has in rotation during a fault, in a simulated cluster. bench/rotation.c measures with it too.
 *
 * The first member is the reader, and the second the seed. The last six members have an instance of the service, or all
 * but the reader in a smaller cluster. In a cluster of two, both have an instance. */
#ifndef ROTATION_H
#define ROTATION_H

#include <stdint.h>

enum rotation_fault {
    ROTATION_CRASH,       /* of the last member's machine, for good */
    ROTATION_LOSS,        /* on all paths */
    ROTATION_READER_LOSS, /* to and from the reader. 100 % cuts it off */
    ROTATION_READER_PAUSE
};

struct rotation_case {
    unsigned members;
    enum rotation_fault fault;
    unsigned loss_percent;
    unsigned fault_ms; /* the reader is watched for this long, and for 20 s more */
};

struct rotation_result {
    unsigned gone_after_ms;      /* from the start of the fault until the crashed machine is in no further answer */
    unsigned wakeups;            /* of a blocking read of the passing instances: the changes of the answer */
    unsigned most_missing;       /* the working instances that one answer lacked */
    unsigned longest_missing_ms; /* without a complete answer in between */
};

/* The same seed gives the same result. */
struct rotation_result rotation_run(struct rotation_case scenario, uint64_t seed);

#endif
