/* Starts, joins, leaves, crashes and restarts members. */
#include "base/generation.h"
#include "sim/addresses.h"
#include "sim/host.h"
#include "sim/memory.h"
#include "sim/observer.h"
#include "sim/program.h"
#include "sim/record.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* ---- Start ---- */

/* A member that starts again has a newer identity than before, if its type can renew one. */
static void choose_identity(struct host *host) {
    selkie_sim *sim = host->sim;
    if (host->life == 0) {
        first_identity(sim, host->number, host->identity.bytes);
    } else {
        generation_raise(&sim->type, host->identity.bytes);
    }
}

void selkie_sim_start(selkie_sim *sim, uint32_t member) {
    struct host *host = sim_host(sim, member);
    if (host->runs) {
        selkie_panic("selkie_sim_start: that member runs already");
    }
    choose_identity(host);
    host_begin_life(host);
    sim->changes++;
    record_scenario(sim, "start m%" PRIu32, member);
    sim->program->start(host);
    host->runs = true;
}

void selkie_sim_join(selkie_sim *sim, uint32_t member, uint32_t via) {
    struct host *host = sim_host(sim, member);
    sim_host(sim, via);
    if (!host->runs) {
        selkie_sim_start(sim, member);
    }
    host->via = via;
    record_scenario(sim, "join m%" PRIu32 " via m%" PRIu32, member, via);
    sim->program->join(host);
}

void selkie_sim_rejoin(selkie_sim *sim, bool on) {
    sim->rejoin = on;
    record_scenario(sim, "rejoin %s", on ? "on" : "off");
}

/* ---- End ---- */

void selkie_sim_crash(selkie_sim *sim, uint32_t member) {
    struct host *host = running_host(sim, member);
    record_line(sim, "crash m%" PRIu32, member);
    OBSERVE(sim, ending, host);
    sim->program->stop(host);
    host->runs = false;
    host_end_life(host);
    sim->changes++;
}

void selkie_sim_restart(selkie_sim *sim, uint32_t member) {
    struct host *host = sim_host(sim, member);
    if (host->runs) {
        selkie_sim_crash(sim, member);
    }
    selkie_sim_start(sim, member);
    if (host->via != SELKIE_SIM_NOBODY) {
        selkie_sim_join(sim, member, host->via);
    }
}

void selkie_sim_leave(selkie_sim *sim, uint32_t member) {
    struct host *host = running_host(sim, member);
    record_line(sim, "leave m%" PRIu32, member);
    OBSERVE(sim, ending, host);
    sim->program->leave(host);
    sim->changes++;
}

/* ---- Calls of the scenario ---- */

int selkie_sim_inject(selkie_sim *sim, uint32_t member, const void *bytes, size_t size) {
    struct host *host = running_host(sim, member);
    if (host->paused) {
        selkie_panic("selkie_sim_inject: that member is paused");
    }
    struct packet *packet = sim_realloc(
        NULL, 1,
        sizeof *packet + size); /* exactly as large as the packet, so that sanitizers notice a read past its end */
    *packet = (struct packet){.sent_us = sim->now_us, .from = SELKIE_SIM_NOBODY, .size = size};
    if (size > 0) {
        memcpy(packet->bytes, bytes, size);
    }
    record_scenario(sim, "inject %zu bytes into m%" PRIu32, size, member);
    int result = sim->program->packet(host, packet);
    free(packet);
    return result;
}

void selkie_sim_excuse(selkie_sim *sim, uint32_t member) {
    uint32_t first = member == SELKIE_SIM_ALL ? 0 : sim_host(sim, member)->number;
    uint32_t last = member == SELKIE_SIM_ALL ? sim->options.members - 1 : member;
    sim->excused |= member == SELKIE_SIM_ALL;
    for (uint32_t i = first; i <= last; i++) {
        sim->hosts[i].excused = true;
    }
}

/* ---- Inspection ---- */

uint32_t selkie_sim_size(const selkie_sim *sim) {
    return sim->options.members;
}

uint64_t selkie_sim_seed(const selkie_sim *sim) {
    return sim->options.seed;
}

selkie *selkie_sim_engine(const selkie_sim *sim, uint32_t member) {
    struct host *host = sim_host(sim, member);
    host->called = host->handed_out = host->engine != NULL;
    return host->engine;
}

const void *selkie_sim_identity(const selkie_sim *sim, uint32_t member) {
    struct host *host = sim_host(sim, member);
    if (host->engine != NULL) {
        return selkie_identity(host->engine);
    }
    if (host->life == 0) {
        first_identity(sim, member, host->identity.bytes);
    }
    return host->identity.bytes;
}
