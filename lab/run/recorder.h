/* Listens to a run and makes its result. It changes nothing in the cluster. */
#ifndef SELKIE_LAB_RUN_RECORDER_H
#define SELKIE_LAB_RUN_RECORDER_H

#include "lab/result/result.h"
#include "lab/run/arrivals.h"
#include "lab/run/detection.h"
#include "lab/run/member_views.h"
#include "lab/run/meter.h"

struct member_record {
    bool runs;
    bool is_impaired;
    bool was_hit;              /* declared down while it was healthy */
    uint64_t healthy_since_us; /* while it is healthy */
    uint64_t first_generation; /* of its identity in this life; lower ones belong to former lives */
};

struct recorder {
    const struct scenario *scenario;
    struct selkie_config config;
    selkie_sim *sim;
    struct member_views views;
    struct detection detection;
    struct arrivals arrivals;
    struct meter meter;
    struct member_record *members;
    struct alarm_totals alarms;
    uint32_t founders;  /* members that do not join later */
    uint32_t started;   /* members that ever ran */
    uint64_t joined_us; /* as in the result */
    uint64_t agreed_us;
    bool is_listening;
};

/* The simulator is created after this. */
void recorder_init(struct recorder *recorder, const struct scenario *scenario);
void recorder_free(struct recorder *recorder);

/* ---- From the simulator ---- */

/* For struct selkie_sim_options; ctx is a struct recorder. */
void recorder_notified(void *ctx, uint32_t member, const struct selkie_notification *notification);
void recorder_sent(void *ctx, uint32_t from, uint32_t to, const struct selkie_header *header, const void *bytes,
                   size_t size);

/* A datagram of a node, which only nodes can read. */
void recorder_sent_datagram(struct recorder *recorder, uint32_t from, size_t size);

/* ---- From the driver ---- */

/* The cluster starts. If its members know each other from the start, the recorder listens only after
 * recorder_acquainted. */
void recorder_begin(struct recorder *recorder, selkie_sim *sim, uint32_t founders);
void recorder_acquainted(struct recorder *recorder);

void recorder_member_started(struct recorder *recorder, uint32_t member);
void recorder_member_ends(struct recorder *recorder, uint32_t member); /* while its engine is still there */
void recorder_member_left(struct recorder *recorder, uint32_t member); /* its engine ends later */
void recorder_member_paused(struct recorder *recorder, uint32_t member);
void recorder_member_resumed(struct recorder *recorder, uint32_t member);

void recorder_event_began(struct recorder *recorder, uint32_t event, const uint32_t *members, uint32_t count);
void recorder_event_ended(struct recorder *recorder, uint32_t event, uint32_t member);

/* ---- Time ---- */

/* To be called each meter.tick_us. */
void recorder_tick(struct recorder *recorder);

/* The run has ended. The caller frees the result. */
void recorder_finish(struct recorder *recorder, struct result *result);

#endif
