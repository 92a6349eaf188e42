/* The data of members: a host keeps what the scenario gave it, and its program sets that at each start. */
#include "sim/data.h"

#include "sim/addresses.h"
#include "sim/memory.h"
#include "sim/program.h"
#include "sim/record.h"

#include <inttypes.h>
#include <string.h>

void selkie_sim_set_data(selkie_sim *sim, uint32_t member, const void *data, size_t size) {
    struct host *host = sim_host(sim, member);
    record_scenario(sim, "data of m%" PRIu32 ": %zu bytes", member, size);
    host->data = sim_realloc(host->data, 1, size > 0 ? size : 1);
    host->data_size = size;
    if (size > 0) {
        memcpy(host->data, data, size);
    }
    if (host->runs) {
        sim->program->set_data(host);
    }
    sim->changes++;
}

/* ---- Comparing data ---- */

static bool has_latest(const selkie_sim *sim, uint32_t observer, const struct host *owner) {
    size_t size;
    const void *held = selkie_member_data(sim->hosts[observer].engine, selkie_identity(owner->engine), &size);
    if (owner->data == NULL) {
        return true;
    }
    return size == owner->data_size && (size == 0 || memcmp(held, owner->data, size) == 0);
}

uint32_t data_lacked_by(const selkie_sim *sim, uint32_t observer, uint32_t from) {
    for (uint32_t i = 0; i < sim->options.members; i++) {
        uint32_t member = (from + i) % sim->options.members;
        if (selkie_sim_is_live(sim, member) && !has_latest(sim, observer, &sim->hosts[member])) {
            return member;
        }
    }
    return SELKIE_SIM_NOBODY;
}

/* The pair in which one lacked the data of the other last. It is checked first. */
struct lacking {
    uint32_t observer, member;
    uint64_t seen_changes; /* the condition cannot have become true before sim->changes exceeds this */
};

static bool all_have_data(const selkie_sim *sim, struct lacking *last) {
    for (uint32_t i = 0; i < sim->options.members; i++) {
        uint32_t observer = (last->observer + i) % sim->options.members;
        uint32_t member =
            selkie_sim_is_live(sim, observer) ? data_lacked_by(sim, observer, last->member) : SELKIE_SIM_NOBODY;
        if (member != SELKIE_SIM_NOBODY) {
            last->observer = observer;
            last->member = member;
            return false;
        }
    }
    return true;
}

static bool have_come(const selkie_sim *sim, void *ctx) {
    struct lacking *last = ctx;
    bool changed = last->seen_changes != sim->changes;
    last->seen_changes = sim->changes;
    return changed && all_have_data(sim, last);
}

bool selkie_sim_all_have_data(const selkie_sim *sim) {
    return all_have_data(sim, &(struct lacking){.member = 0});
}

uint64_t selkie_sim_until_all_have_data(selkie_sim *sim, uint64_t bound_us) {
    return selkie_sim_until(sim, have_come, &(struct lacking){.seen_changes = UINT64_MAX}, bound_us);
}
