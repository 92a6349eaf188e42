/* The network: its links and limits, and the way of a packet from sender to receiver. */
#include "sim/network.h"

#include "sim/addresses.h"
#include "sim/memory.h"
#include "sim/observer.h"
#include "sim/partition.h"
#include "sim/record.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* ---- Links and limits ---- */

const char *selkie_sim_link_validate(const struct selkie_sim_link *link) {
    return link_validate(link);
}

void selkie_sim_set_link(selkie_sim *sim, uint32_t from, uint32_t to, const struct selkie_sim_link *link) {
    char names[2][16];
    sim_member_or_all(sim, from);
    sim_member_or_all(sim, to);
    links_set(&sim->links, from, to, link);
    record_scenario(sim, "%s link %s > %s", link == NULL ? "take back" : "set", sim_name_of(from, names[0]),
                    sim_name_of(to, names[1]));
}

void selkie_sim_latency(selkie_sim *sim, uint64_t least_us, uint64_t most_us) {
    struct selkie_sim_link link = sim->links.all.is;
    link.latency = SELKIE_SIM_UNIFORM;
    link.latency_us = least_us;
    link.latency_high_us = most_us;
    links_set(&sim->links, SELKIE_SIM_ALL, SELKIE_SIM_ALL, &link);
    record_scenario(sim, "latency %" PRIu64 " to %" PRIu64 " us", least_us, most_us);
}

void selkie_sim_loss(selkie_sim *sim, uint32_t ppm) {
    struct selkie_sim_link link = sim->links.all.is;
    link.loss_ppm = ppm;
    links_set(&sim->links, SELKIE_SIM_ALL, SELKIE_SIM_ALL, &link);
    record_scenario(sim, "loss %" PRIu32 " ppm", ppm);
}

void selkie_sim_duplicates(selkie_sim *sim, uint32_t ppm) {
    struct selkie_sim_link link = sim->links.all.is;
    link.duplicate_ppm = ppm;
    links_set(&sim->links, SELKIE_SIM_ALL, SELKIE_SIM_ALL, &link);
    record_scenario(sim, "duplicates %" PRIu32 " ppm", ppm);
}

void selkie_sim_put_in_region(selkie_sim *sim, uint32_t member, uint32_t region) {
    sim_host(sim, member)->region = region;
    record_scenario(sim, "m%" PRIu32 " in region %" PRIu32, member, region);
}

void selkie_sim_set_region_link(selkie_sim *sim, const struct selkie_sim_link *link) {
    links_set_regional(&sim->links, link);
    record_scenario(sim, "%s link between regions", link == NULL ? "take back" : "set");
}

void selkie_sim_bandwidth(selkie_sim *sim, uint32_t member, uint64_t bytes_per_s, uint32_t queue_bytes) {
    char name[16];
    sim_member_or_all(sim, member);
    for (uint32_t sender = 0; sender < sim->options.members; sender++) {
        if (sender == member || member == SELKIE_SIM_ALL) {
            uplink_limit(&sim->hosts[sender].uplink, sim->now_us, bytes_per_s, queue_bytes);
        }
    }
    record_scenario(sim, "bandwidth of %s %" PRIu64 " bytes/s, queue %" PRIu32, sim_name_of(member, name), bytes_per_s,
                    queue_bytes);
}

/* Undoes all faults of the network and of running members. */
void selkie_sim_calm(selkie_sim *sim) {
    record_scenario(sim, "calm");
    selkie_sim_heal(sim);
    links_reset(&sim->links);
    for (uint32_t member = 0; member < sim->options.members; member++) {
        struct host *host = &sim->hosts[member];
        uplink_limit(&host->uplink, sim->now_us, 0, 0);
        host->slow_us = 0;
        if (host->clock_ppm != 0) {
            selkie_sim_clock(sim, member, 0);
        }
        if (host->blocked) {
            selkie_sim_block(sim, member, false);
        }
        if (host->paused) {
            selkie_sim_resume(sim, member);
        }
    }
}

/* ---- The way of a packet ---- */

struct parcel {
    struct host *from;
    uint32_t to;
    const void *bytes;
    size_t size;
    uint64_t leaves_us; /* the time until its last byte has left the sender */
};

static void note(const struct parcel *parcel, enum fate fate) {
    selkie_sim *sim = parcel->from->sim;
    OBSERVE(sim, packet_lost, sim, fate, parcel->from->number, parcel->to, parcel->bytes, parcel->size);
}

static bool leave(struct parcel *parcel) {
    selkie_sim *sim = parcel->from->sim;
    struct uplink *uplink = &parcel->from->uplink;
    if (uplink->bytes_per_s == 0) {
        return true;
    }
    bool waits = uplink_is_busy(uplink, sim->now_us);
    bool leaves = uplink_take(uplink, sim->now_us, parcel->size, &parcel->leaves_us);
    sim->counters.waited += waits && leaves;
    return leaves;
}

static uint64_t draw_latency(selkie_sim *sim, const struct link *link) {
    uint64_t latency_us = link_latency(link, &sim->random);
    if (chance_happens(&sim->random, link->is.reorder_ppm)) {
        sim->counters.held_back++;
        latency_us += 1 + chance_below(&sim->random, link->is.reorder_by_us);
    }
    return latency_us;
}

/* The links that a packet takes one after the other. */
struct way {
    const struct link *link, *regional; /* regional: NULL if it stays in its region */
};

static struct way find_way(const selkie_sim *sim, const struct host *from, uint32_t to) {
    bool leaves_region = sim->links.has_regional && from->region != sim->hosts[to].region;
    return (struct way){.link = links_between(&sim->links, from->number, to),
                        .regional = leaves_region ? &sim->links.regional : NULL};
}

static bool loses(selkie_sim *sim, const struct way *way) {
    return chance_happens(&sim->random, way->link->is.loss_ppm) ||
           (way->regional != NULL && chance_happens(&sim->random, way->regional->is.loss_ppm));
}

static bool duplicates(selkie_sim *sim, const struct way *way) {
    return chance_happens(&sim->random, way->link->is.duplicate_ppm) ||
           (way->regional != NULL && chance_happens(&sim->random, way->regional->is.duplicate_ppm));
}

/* The copy is exactly as large as the packet, so that sanitizers notice a read past its end. */
static void post(const struct parcel *parcel, const struct way *way, enum event_kind kind) {
    selkie_sim *sim = parcel->from->sim;
    struct packet *packet = sim_realloc(NULL, 1, sizeof *packet + parcel->size);
    packet->sent_us = sim->now_us;
    packet->from = parcel->from->number;
    packet->size = parcel->size;
    memcpy(packet->bytes, parcel->bytes, parcel->size);
    uint64_t takes_us = sim_later(parcel->leaves_us, draw_latency(sim, way->link));
    takes_us = sim_later(takes_us, way->regional != NULL ? draw_latency(sim, way->regional) : 0);
    events_push(&sim->events, &(struct event){.time_us = sim_later(sim->now_us, takes_us),
                                              .member = parcel->to,
                                              .life = sim->hosts[parcel->to].life,
                                              .kind = kind,
                                              .what.packet = packet});
}

static void cross(const struct parcel *parcel) {
    selkie_sim *sim = parcel->from->sim;
    struct way way = find_way(sim, parcel->from, parcel->to);
    if (loses(sim, &way)) {
        note(parcel, FATE_LOST);
        return;
    }
    post(parcel, &way, EVENT_PACKET);
    if (duplicates(sim, &way)) {
        note(parcel, FATE_DUPLICATED);
        post(parcel, &way, EVENT_PACKET);
    }
}

void network_send(struct host *from, uint32_t to, const void *bytes, size_t size) {
    struct parcel parcel = {.from = from, .to = to, .bytes = bytes, .size = size, .leaves_us = 0};
    if (!leave(&parcel)) {
        note(&parcel, FATE_THROTTLED);
    } else if (to == SELKIE_SIM_NOBODY) {
        note(&parcel, FATE_UNHEARD);
    } else if (!partition_reaches(from->sim, from->number, to)) {
        note(&parcel, FATE_CUT);
    } else {
        cross(&parcel);
    }
}

void network_refuse(struct host *host, const struct packet *packet) {
    selkie_sim *sim = host->sim;
    if (!partition_reaches(sim, host->number, packet->from) ||
        !refusals_take(&host->refusals, sim->now_us, packet->from, sim->options.members)) {
        return;
    }
    struct way back = find_way(sim, host, packet->from);
    if (!loses(sim, &back)) {
        struct parcel refusal = {.from = host, .to = packet->from, .bytes = packet->bytes, .size = packet->size};
        post(&refusal, &back, EVENT_REFUSAL);
    }
}
