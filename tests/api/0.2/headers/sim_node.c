/* selkie/sim_node.h, and what selkie/sim.h has gained: machines that refuse datagrams, and the seed. */
#include "selkie/sim_node.h"

#include "check.h"

#include <string.h>

enum { MEMBERS = 5 };

struct counts {
    unsigned started, stopped, sent;
};

static void start(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    const struct selkie_node_options options = {.struct_size = sizeof options};
    selkie_node *node;
    CHECK(selkie_sim_seed(sim) == 7 && member < MEMBERS && selkie_sim_start_node(machine, &node, &options) == 0);
    ((struct counts *)ctx)->started++;
}

static void stop(void *ctx, uint32_t member) {
    CHECK(member < MEMBERS);
    ((struct counts *)ctx)->stopped++;
}

static void sent(void *ctx, uint32_t member, const struct selkie_inet *to, size_t size) {
    CHECK(member < MEMBERS && selkie_inet_port(to) == 7946 && size > 0);
    ((struct counts *)ctx)->sent++;
}

static uint64_t run_nodes(void) {
    struct counts counts = {0, 0, 0};
    const struct selkie_sim_nodes nodes = {
        .struct_size = sizeof nodes, .ctx = &counts, .start = start, .stop = stop, .sent = sent};
    struct selkie_sim_counters counters;
    char text[SELKIE_INET_TEXT_SIZE];
    selkie_sim *sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = MEMBERS, .seed = 7, .refuses = true), &nodes);
    CHECK(selkie_sim_form(sim) != SELKIE_SIM_NEVER && counts.started == MEMBERS && counts.sent > 0);
    CHECK(strcmp(selkie_inet_format(selkie_sim_identity(sim, 1), text), "10.0.0.2:7946") == 0);
    CHECK(selkie_sim_member_at(sim, selkie_sim_identity(sim, 1)) == 1);
    selkie_sim_crash(sim, 3);
    CHECK(selkie_sim_until_all_see(sim, 3, SELKIE_SIM_SEES_DOWN, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    selkie_sim_get_counters(sim, &counters);
    CHECK(counts.stopped == 1 && counters.refused > 0);
    selkie_sim_restart(sim, 3);
    CHECK(selkie_sim_until_all_know_all(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER && counts.started == MEMBERS + 1);
    uint64_t hash = selkie_sim_hash(sim);
    selkie_sim_free(sim);
    return hash;
}

static void *start_program(void *ctx, selkie_sim *sim, uint32_t member) {
    (void)sim, (void)member;
    return ctx;
}

static void ignore(void *program) {
    (void)program;
}

static void receive(void *program, uint32_t from, const void *bytes, size_t size) {
    (void)program, (void)from, (void)bytes, (void)size;
}

static void refused(void *program, uint32_t by) {
    *(uint32_t *)program = by;
}

static void programs_learn_of_refusals(void) {
    const struct selkie_sim_program program = {.struct_size = sizeof program,
                                               .start = start_program,
                                               .stop = ignore,
                                               .receive = receive,
                                               .wake = ignore,
                                               .refused = refused};
    uint32_t by = SELKIE_SIM_NOBODY;
    selkie_sim *sim =
        selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 2, .ctx = &by, .program = &program, .refuses = true));
    selkie_sim_start(sim, 0);
    selkie_sim_start(sim, 1);
    selkie_sim_crash(sim, 1);
    selkie_sim_send(sim, 0, selkie_sim_identity(sim, 1), "hello", 5);
    selkie_sim_run(sim, SELKIE_S(1));
    CHECK(by == 1);
    selkie_sim_free(sim);
}

int main(void) {
    uint64_t hash = run_nodes();
    CHECK(run_nodes() == hash); /* the same seed gives the same run */
    programs_learn_of_refusals();
    return 0;
}
