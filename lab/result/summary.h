/* The results of one or more runs together: samples of all values, and totals. Summaries can be added, and passed
 * from one process to another. */
#ifndef SELKIE_LAB_RESULT_SUMMARY_H
#define SELKIE_LAB_RESULT_SUMMARY_H

#include "lab/result/result.h"

enum unit { UNIT_TIME, UNIT_COUNT, UNIT_RATE };

/* name, unit, what it is. --json has a distribution for each. */
#define SUMMARY_SAMPLES(X)                                                                                             \
    /* of each subject that had observers, since the event */                                                          \
    X(first_ping, TIME, "from the event to the first Ping that was sent to the subject")                               \
    X(first_suspect, TIME, "until somebody suspected it")                                                              \
    X(all_suspect, TIME, "until all observers suspected it, or held it for Down")                                      \
    X(first_down, TIME, "until somebody held it for Down")                                                             \
    X(half_down, TIME, "until half of the observers did")                                                              \
    X(most_down, TIME, "until 99 of 100 did")                                                                          \
    X(all_down, TIME, "until all did")                                                                                 \
    X(spread_suspect, TIME, "from the first observer that suspected it to the one in the middle")                      \
    X(spread_down, TIME, "from the first observer that held it for Down to the last")                                  \
    /* of each member that started and joined, since its start */                                                      \
    X(knows_all, TIME, "until it knew all others")                                                                     \
    X(known_by_all, TIME, "until all others knew it")                                                                  \
    /* of each run */                                                                                                  \
    X(suspicion_incidents, COUNT, "times that a healthy member came to be suspected, by one member or many")           \
    X(down_incidents, COUNT, "times that a healthy member came to be declared down, by one member or many")            \
    X(false_downs, COUNT, "MemberDown about healthy members, raised anywhere (FP)")                                    \
    X(healthy_false_downs, COUNT, "of those, raised by healthy members (FP-)")                                         \
    X(false_suspects, COUNT, "MemberSuspect about healthy members, raised anywhere")                                   \
    X(healthy_false_suspects, COUNT, "of those, raised by healthy members")                                            \
    X(members_hit, COUNT, "healthy members that somebody called Down")                                                 \
    X(impaired_downs, COUNT, "MemberDown about impaired members, raised by healthy members")                           \
    X(flaps, COUNT, "members that came back after they were called Down, at each healthy member")                      \
    X(renewals, COUNT, "times that a member learned that it was Down and went on under a renewed identity")            \
    X(joined, TIME, "until all members knew all others for the first time")                                            \
    X(agreed, TIME, "since when all agree on who is there")                                                            \
    X(sizes, COUNT, "different sizes of the cluster that members saw")                                                 \
    /* of each member, a second of its life */                                                                         \
    X(sent_packets, RATE, "packets sent by each member, a second")                                                     \
    X(sent_bytes, RATE, "bytes sent by each member, a second")                                                         \
    X(received_packets, RATE, "packets taken in by each member, a second")                                             \
    X(received_bytes, RATE, "bytes taken in by each member, a second")

enum summary_sample {
#define SELKIE_X(name, unit, text) SAMPLE_##name,
    SUMMARY_SAMPLES(SELKIE_X)
#undef SELKIE_X
        SUMMARY_SAMPLE_COUNT
};

struct summary_sample_info {
    const char *name;
    enum unit unit;
    const char *text;
};
extern const struct summary_sample_info summary_samples[SUMMARY_SAMPLE_COUNT];

/* How many observers had noticed their subject after which time. Each pair of an observer and a subject is counted
 * in the bin of its time. The bins grow by a factor of 2^(1/16) from CURVE_FROM_US. Pairs that never noticed are
 * only in `pairs`. */
#define CURVE_FROM_US 1000.0
#define CURVE_BINS 400u
struct curve {
    uint64_t count[CURVE_BINS];
    uint64_t pairs;
};

enum summary_curve {
    CURVE_SUSPECTED,      /* since the event */
    CURVE_DOWN,           /* since the event */
    CURVE_SUSPECT_SPREAD, /* since the first observer suspected the subject */
    CURVE_DOWN_SPREAD,    /* since the first observer declared it down */
    CURVE_COUNT
};

double curve_end_us(unsigned bin);                           /* the upper end of a bin */
double curve_share(const struct curve *curve, unsigned bin); /* of all pairs, that had noticed by the end of a bin */

struct summary {
    uint32_t runs, runs_agreed;
    uint64_t subjects, observers, informed; /* observers and informed: pairs with a subject */
    uint64_t unnoticeable;                  /* subjects without observers; they have no times */
    uint64_t ended_unnoticed;               /* subjects whose event ended before all observers declared them down */
    uint64_t violations;
    double seconds;   /* how long the runs took, in the time of their clusters */
    double healthy_s; /* how long members were healthy, together */
    struct exposure exposure;
    double probe_period_us;
    struct traffic traffic;
    struct sample samples[SUMMARY_SAMPLE_COUNT];
    struct curve curves[CURVE_COUNT];
    struct series series; /* sums over the runs, except for the smallest and largest sizes */
};

void summary_add_subject(struct summary *summary, const struct subject *subject);
void summary_add_arrival(struct summary *summary, const struct arrival *arrival);
void summary_add_result(struct summary *summary, const struct result *result);
void summary_add(struct summary *summary, const struct summary *other);
void summary_free(struct summary *summary);

#endif
