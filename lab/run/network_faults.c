/* Translates events into links and sides of the simulator. */
#include "lab/run/network_faults.h"

#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

static bool cuts_off(enum event_kind kind) {
    return kind == EVENT_ISOLATE || kind == EVENT_DEAF || kind == EVENT_MUTE || kind == EVENT_CUT ||
           kind == EVENT_SPLIT;
}

/* ---- Cuts and partitions ---- */

struct sides {
    uint32_t *of_member;
    uint32_t count; /* the next unused side */
};

/* A split takes its members from side 0 to a side of its own. Members that another split has separated stay apart, so
 * each other side that the split divides gets a new one. */
static void apply_split(struct driver *driver, uint32_t number, struct sides *sides) {
    const struct occurrence *occurrence = &driver->occurrences[number];
    uint32_t *new_sides = memory_zeroed(sides->count, sizeof *new_sides);
    new_sides[0] = number + 1;
    for (uint32_t i = 0; i < occurrence->count; i++) {
        uint32_t member = occurrence->members[i], side = sides->of_member[member];
        if (new_sides[side] == 0) {
            new_sides[side] = sides->count++;
        }
        sides->of_member[member] = new_sides[side];
        selkie_sim_put_on_side(driver->sim, member, new_sides[side]);
    }
    free(new_sides);
}

static void apply_splits(struct driver *driver) {
    struct sides sides = {.of_member = memory_zeroed(driver->scenario->members, sizeof *sides.of_member),
                          .count = driver->occurrence_count + 1};
    for (uint32_t i = 0; i < driver->occurrence_count; i++) {
        if (driver->occurrences[i].is_on && event_of(&driver->occurrences[i])->kind == EVENT_SPLIT) {
            apply_split(driver, i, &sides);
        }
    }
    free(sides.of_member);
}

static void cut_from_peers(struct driver *driver, const struct occurrence *occurrence, uint32_t member) {
    const struct member_list *peers = &driver->picked->peers[occurrence->event];
    for (uint32_t i = 0; i < peers->count; i++) {
        if (peers->members[i] != member) {
            selkie_sim_cut_one_way(driver->sim, member, peers->members[i]);
            if (!event_of(occurrence)->one_way) {
                selkie_sim_cut_one_way(driver->sim, peers->members[i], member);
            }
        }
    }
}

static void apply_cut(struct driver *driver, const struct occurrence *occurrence) {
    for (uint32_t i = 0; i < occurrence->count; i++) {
        uint32_t member = occurrence->members[i];
        switch (event_of(occurrence)->kind) {
        case EVENT_ISOLATE:
            selkie_sim_isolate(driver->sim, member);
            break;
        case EVENT_DEAF:
            selkie_sim_cut_one_way(driver->sim, SELKIE_SIM_ALL, member);
            break;
        case EVENT_MUTE:
            selkie_sim_cut_one_way(driver->sim, member, SELKIE_SIM_ALL);
            break;
        case EVENT_CUT:
            cut_from_peers(driver, occurrence, member);
            break;
        default:
            break;
        }
    }
}

/* Splits come first, because a member that is also isolated is alone. */
static void apply_cuts(struct driver *driver) {
    selkie_sim_heal(driver->sim);
    apply_splits(driver);
    for (uint32_t i = 0; i < driver->occurrence_count; i++) {
        if (driver->occurrences[i].is_on) {
            apply_cut(driver, &driver->occurrences[i]);
        }
    }
}

/* End all cuts. Those that repeat can begin again. */
static void heal(struct driver *driver) {
    for (uint32_t i = 0; i < driver->occurrence_count; i++) {
        struct occurrence *occurrence = &driver->occurrences[i];
        if (occurrence->is_on && cuts_off(event_of(occurrence)->kind)) {
            occurrence->is_on = false;
            for (uint32_t one = 0; one < occurrence->count; one++) {
                recorder_event_ended(driver->recorder, occurrence->event, occurrence->members[one]);
            }
        }
    }
    apply_cuts(driver);
}

/* ---- Losses ---- */

#define ALL_PPM 1000000u

/* The loss of two networks, one after the other. */
static uint32_t combine_losses(uint32_t a_ppm, uint32_t b_ppm) {
    uint64_t arrives_ppm = (uint64_t)(ALL_PPM - a_ppm) * (ALL_PPM - b_ppm) / ALL_PPM;
    return ALL_PPM - (uint32_t)arrives_ppm;
}

static void set_link_loss(struct driver *driver, uint32_t from, uint32_t to, uint32_t loss_ppm) {
    struct selkie_sim_link link = driver->scenario->link;
    link.loss_ppm = loss_ppm;
    selkie_sim_set_link(driver->sim, from, to, &link);
}

static void reset_links(struct driver *driver) {
    uint32_t members = driver->scenario->members;
    for (uint32_t from = 0; from < members && driver->has_lossy_links; from++) {
        if (driver->send_loss_ppm[from] > 0) {
            selkie_sim_set_link(driver->sim, from, SELKIE_SIM_ALL, NULL);
        }
        if (driver->receive_loss_ppm[from] > 0) {
            selkie_sim_set_link(driver->sim, SELKIE_SIM_ALL, from, NULL);
        }
        for (uint32_t to = 0; to < members && driver->send_loss_ppm[from] > 0; to++) {
            if (driver->receive_loss_ppm[to] > 0) {
                selkie_sim_set_link(driver->sim, from, to, NULL);
            }
        }
    }
    memset(driver->send_loss_ppm, 0, members * sizeof *driver->send_loss_ppm);
    memset(driver->receive_loss_ppm, 0, members * sizeof *driver->receive_loss_ppm);
    driver->has_lossy_links = false;
}

/* For each pair the simulator uses only the most specific link. So pairs that lose on both ends need their own. */
static void set_links(struct driver *driver, uint32_t network_ppm) {
    uint32_t members = driver->scenario->members;
    for (uint32_t from = 0; from < members; from++) {
        uint32_t sends_ppm = combine_losses(network_ppm, driver->send_loss_ppm[from]);
        if (driver->receive_loss_ppm[from] > 0) {
            set_link_loss(driver, SELKIE_SIM_ALL, from, combine_losses(network_ppm, driver->receive_loss_ppm[from]));
        }
        if (driver->send_loss_ppm[from] == 0) {
            continue;
        }
        set_link_loss(driver, from, SELKIE_SIM_ALL, sends_ppm);
        for (uint32_t to = 0; to < members; to++) {
            if (driver->receive_loss_ppm[to] > 0) {
                set_link_loss(driver, from, to, combine_losses(sends_ppm, driver->receive_loss_ppm[to]));
            }
        }
    }
}

/* Returns the loss of the network. An event about all members adds to it, because each packet is exposed to it once. */
static uint32_t add_losses(struct driver *driver, const struct occurrence *occurrence, uint32_t network_ppm) {
    const struct event *event = event_of(occurrence);
    uint32_t loss_ppm = (uint32_t)event->amount;
    if (event->members.kind == SELECT_ALL && event->stagger_us == 0) {
        return combine_losses(network_ppm, loss_ppm);
    }
    for (uint32_t i = 0; i < occurrence->count; i++) {
        uint32_t member = occurrence->members[i];
        if (event->side != SIDE_RECEIVE) {
            driver->send_loss_ppm[member] = combine_losses(driver->send_loss_ppm[member], loss_ppm);
        }
        if (event->side != SIDE_SEND) {
            driver->receive_loss_ppm[member] = combine_losses(driver->receive_loss_ppm[member], loss_ppm);
        }
        driver->has_lossy_links = true;
    }
    return network_ppm;
}

static void apply_losses(struct driver *driver) {
    uint32_t network_ppm = driver->scenario->link.loss_ppm;
    reset_links(driver);
    for (uint32_t i = 0; i < driver->occurrence_count; i++) {
        const struct occurrence *occurrence = &driver->occurrences[i];
        if (occurrence->is_on && event_of(occurrence)->kind == EVENT_LOSSY) {
            network_ppm = add_losses(driver, occurrence, network_ppm);
        }
    }
    set_link_loss(driver, SELKIE_SIM_ALL, SELKIE_SIM_ALL, network_ppm);
    if (driver->has_lossy_links) {
        set_links(driver, network_ppm);
    }
}

void network_faults_update(const struct occurrence *occurrence) {
    enum event_kind kind = event_of(occurrence)->kind;
    if (kind == EVENT_HEAL) {
        heal(occurrence->driver);
    } else if (cuts_off(kind)) {
        apply_cuts(occurrence->driver);
    } else if (kind == EVENT_LOSSY) {
        apply_losses(occurrence->driver);
    }
}
