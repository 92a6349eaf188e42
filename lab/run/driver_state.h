/* The state that the driver shares with the files that carry out its events. */
#ifndef SELKIE_LAB_RUN_DRIVER_STATE_H
#define SELKIE_LAB_RUN_DRIVER_STATE_H

#include "lab/run/nodes.h"
#include "lab/run/pick_members.h"
#include "lab/run/recorder.h"

struct driver;

/* What an event that is on does to one of its members. */
enum effect {
    EFFECT_WAITING, /* the event happens when the member starts or resumes */
    EFFECT_APPLIED,
    EFFECT_OVER /* a start of the member has ended this crash, leave or pause */
};

/* An event of the scenario as it happens: to all its members at once or, if they are staggered, to one of them. */
struct occurrence {
    struct driver *driver;
    uint32_t event; /* its number in the scenario */
    const uint32_t *members;
    enum effect *effects; /* for each of the members */
    uint32_t count;
    bool is_on;
};

/* A member that ends soon, but not during the current call. */
struct departure {
    struct driver *driver;
    uint32_t member;
    uint32_t tries;
    const selkie *engine; /* the member may have restarted with another engine meanwhile */
};

struct driver {
    const struct scenario *scenario;
    const struct picked_members *picked;
    struct recorder *recorder;
    const struct nodes *nodes; /* if the scenario has nodes */
    selkie_sim *sim;
    struct occurrence *occurrences;
    uint32_t occurrence_count;
    uint32_t next_to_join; /* JOIN_SEQUENTIAL */

    /* Of each member: */
    bool *is_paused;
    bool *joins_later; /* an EVENT_JOIN starts it for the first time */
    bool *has_started;
    bool *is_leaving; /* it has left, and its engine still gossips that */
    struct departure *departures;
    uint32_t *send_loss_ppm, *receive_loss_ppm; /* besides that of the network */
    bool has_lossy_links;                       /* some of them are not 0 */
};

static inline const struct event *event_of(const struct occurrence *occurrence) {
    return &occurrence->driver->scenario->events[occurrence->event];
}

#endif
