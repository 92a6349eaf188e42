#include "node/census/site.h"

#include <stdio.h>

#include "common/test.h"
#include "selkie/private/agent.h"

struct site site;

/* Large sites ask for each member of each census, so this tries the usual address first. */
static unsigned find_member(const struct selkie_inet *address) {
    const unsigned usual = address->ip[sizeof address->ip - 1] - 1U;
    if (usual < network.count && selkie_inet_same_address(&network.members[usual].address, address)) {
        return usual;
    }
    return member_number(address);
}

static bool passes_cut(struct network *where, struct datagram *datagram) {
    (void)where;
    if (site.cut == SITE_WHOLE) {
        return true;
    }
    const bool is_from_far = site.is_far[find_member(&datagram->from)];
    if (is_from_far == site.is_far[find_member(&datagram->to)]) {
        return true;
    }
    return site.cut == (is_from_far ? SITE_NOTHING_TO_FAR_SIDE : SITE_NOTHING_FROM_FAR_SIDE);
}

void site_init(unsigned count, uint64_t seed) {
    network_init(&network, count, seed);
    network.on_datagram = passes_cut;
    site = (struct site){};
}

void site_start(unsigned member) {
    char name[16];
    (void)snprintf(name, sizeof name, "m%u", member);
    network.options.name = name;
    network.options.runs_jobs = !site.is_program[member];
    network_date(&network, member);
    const char *seeds = network.count > 2 ? "10.0.0.1:7946,10.0.0.2:7946,10.0.0.3:7946" : "10.0.0.1:7946,10.0.0.2:7946";
    network_start(&network, member, seeds);
    network.options.name = NULL;
    if (site.forget_after_us[member] != 0) {
        assert_int_equal(selkie_node_set_forget_after(node_of(member), site.forget_after_us[member]), 0);
    }
}

void site_start_first(unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        site_start(i);
    }
    assert_true(network_until_agreed(&network, SELKIE_S(60)) <= SELKIE_S(60));
    network_run(&network, SELKIE_S(40));
}

static bool answers_ping(const void *ctx, const struct selkie_inet *address) {
    const unsigned asker = *(const unsigned *)ctx, member = find_member(address);
    return node_of(member) != NULL && (site.cut == SITE_WHOLE || site.is_far[member] == site.is_far[asker]);
}

struct selkie_census site_census(unsigned member) {
    const struct selkie_census_filter filter = {.scope = SELKIE_CENSUS_JOBS, .reaches = answers_ping, .ctx = &member};
    return selkie_node_census(node_of(member), &filter);
}
