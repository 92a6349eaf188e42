/* Random sites, each with and without programs that have no instances or votes. Some minutes after a fault, the first
 * agent has to answer alike on both, apart from the differences that docs/protocol/catalog.md names. */
#include "reader.h"

#include "common/node_calls.h"
#include "common/seed.h"

enum {
    SEEDS = 48,
    AGENTS_MAX = 5,
    PROGRAMS_PER_MACHINE_MAX = 3,
    ALL_MAX = AGENTS_MAX * (1 + PROGRAMS_PER_MACHINE_MAX)
};

enum history { ONE_CRASHES, SEVERAL_CRASH, CUT_ALONE, CUT_WITH_COMPANY, ONE_AGENT_DIES, PROGRAMS_DIE, HISTORIES };

struct site {
    enum history history;
    unsigned agent_count, member_count;
    unsigned machine_of[ALL_MAX];
    unsigned hit_count; /* the last machines crash, or are behind the cut */
    bool restarts, are_programs_disposable;
    unsigned delay_ms;
};

struct answer {
    bool is_ready;
    unsigned served; /* the set of machines whose service is in DNS */
};

static struct site site;
static bool is_cut;

static unsigned draw_below(uint64_t *state, unsigned limit) {
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (unsigned)(*state >> 33) % limit;
}

static unsigned draw_hit_count(uint64_t *state, enum history history, unsigned agent_count) {
    switch (history) {
    case SEVERAL_CRASH:
        return 2 + draw_below(state, agent_count - 2);
    case CUT_ALONE:
        return agent_count - 1;
    case CUT_WITH_COMPANY:
        return 2 + draw_below(state, agent_count - 3);
    case PROGRAMS_DIE:
        return 0;
    default:
        return 1;
    }
}

/* A pair is left out: its agents cannot tell a crash from a cut, and keep more if the other machine has programs. */
static struct site draw_site(uint64_t seed) {
    uint64_t state = seed * 2654435761U;
    struct site drawn = {.history = (enum history)(seed % HISTORIES)};
    const unsigned fewest = drawn.history == CUT_WITH_COMPANY ? 4 : 3;
    drawn.agent_count = drawn.member_count = fewest + draw_below(&state, AGENTS_MAX - fewest + 1);
    drawn.hit_count = draw_hit_count(&state, drawn.history, drawn.agent_count);
    drawn.restarts = draw_below(&state, 2) == 0;
    drawn.are_programs_disposable = draw_below(&state, 2) == 0;
    drawn.delay_ms = 25000 + draw_below(&state, 20000);
    for (unsigned machine = 0; machine < drawn.agent_count; machine++) {
        drawn.machine_of[machine] = machine;
        for (unsigned n = draw_below(&state, PROGRAMS_PER_MACHINE_MAX + 1); n > 0; n--) {
            drawn.machine_of[drawn.member_count++] = machine;
        }
    }
    return drawn;
}

static bool is_hit(unsigned machine) {
    return machine >= site.agent_count - site.hit_count;
}

static bool is_hit_address(const struct selkie_inet *address) {
    return is_hit(address->ip[sizeof address->ip - 1] - 1U);
}

static bool passes_cut(struct network *unused, struct datagram *datagram) {
    (void)unused;
    return !is_cut || is_hit_address(&datagram->from) == is_hit_address(&datagram->to);
}

static const char *service_of(unsigned machine) {
    static const char *const names[AGENTS_MAX] = {"s0", "s1", "s2", "s3", "s4"};
    return names[machine];
}

static void start_site(unsigned member_count) {
    set_up_network_of(member_count);
    network.on_datagram = passes_cut;
    is_cut = false;
    for (unsigned i = 1; i < site.agent_count; i++) {
        start_numbered(i);
        assert_int_equal(offer_service(node_of(i), service_of(i), 80, true), 0);
    }
    start_reader_keeping(NULL, 900);
    const struct selkie_node_options of_agents = network.options;
    network.options.name = NULL;
    network.options.runs_jobs = false;
    network.options.kv_size = 0;
    network.options.forget_after_us = site.are_programs_disposable ? SELKIE_S(10) : 0;
    for (unsigned i = site.agent_count; i < member_count; i++) {
        network.members[i].address = network.members[site.machine_of[i]].address;
        selkie_inet_set_port(&network.members[i].address, (uint16_t)(20000 + i));
        network_date(&network, i);
        network_start(&network, i, "10.0.0.1:7946,10.0.0.2:7946");
    }
    network.options = of_agents;
    run_ms(site.delay_ms);
}

static bool crashes(unsigned member) {
    switch (site.history) {
    case ONE_CRASHES:
    case SEVERAL_CRASH:
        return is_hit(site.machine_of[member]);
    case ONE_AGENT_DIES:
        return member < site.agent_count && is_hit(member);
    case PROGRAMS_DIE:
        return member >= site.agent_count;
    default:
        return false;
    }
}

static struct answer run_site(unsigned member_count) {
    start_site(member_count);
    is_cut = site.history == CUT_ALONE || site.history == CUT_WITH_COMPANY;
    for (unsigned i = 0; i < member_count; i++) {
        if (crashes(i)) {
            network_crash(&network, i);
        }
    }
    run_ms(150000);
    if (site.restarts) {
        char *saved = catalog_save(catalog);
        network_crash(&network, READER);
        catalog_free(catalog);
        start_reader_keeping(saved, 900);
        free(saved);
        run_ms(90000);
    }
    struct answer answer = {.is_ready = view->readiness == CATALOG_READY};
    for (unsigned i = 1; i < site.agent_count; i++) {
        const struct catalog_service *found = service(service_of(i));
        const struct catalog_instance *instance = found != NULL ? found->instances.items[0] : NULL;
        if (instance != NULL && (!instance->member->is_failed || catalog_is_kept(catalog, instance))) {
            answer.served |= 1U << i;
        }
    }
    (void)tear_down(NULL);
    return answer;
}

TEST(an_agent_answers_as_it_would_without_the_programs) {
    unsigned refusals = 0;
    for (uint64_t i = 0; i < SEEDS; i++) {
        const uint64_t seed = shifted_seed(i);
        site = draw_site(seed);
        const struct answer with = run_site(site.member_count), without = run_site(site.agent_count);
        if (with.is_ready != without.is_ready || with.served != without.served) {
            fail_msg("seed %u, history %d: ready %d and served %#x with programs, but %d and %#x without",
                     (unsigned)seed, (int)site.history, with.is_ready, with.served, without.is_ready, without.served);
        }
        if (!with.is_ready) {
            refusals++;
        }
    }
    assert_in_range(refusals, 1, SEEDS - 1);
}
