/* What selkie/sim.h has gained in version 0.8. */
#define SELKIE_NO_DEPRECATED
#include "selkie/sim.h"

#include "check.h"

enum { SENDER = 0, RECEIVER = 1 };

static void *start(void *ctx, selkie_sim *sim, uint32_t member) {
    (void)sim, (void)member;
    return ctx;
}

static void ignore(void *program) {
    (void)program;
}

static void receive(void *program, uint32_t from, const void *bytes, size_t size) {
    (void)from, (void)bytes, (void)size;
    ++*(unsigned *)program;
}

int main(void) {
    const struct selkie_sim_program program = {
        .struct_size = sizeof program, .start = start, .stop = ignore, .receive = receive, .wake = ignore};
    unsigned received = 0;
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 2, .ctx = &received, .program = &program));
    selkie_sim_start(sim, SENDER);
    selkie_sim_start(sim, RECEIVER);

    /* A packet waits until neither end is blocked. */
    selkie_sim_block(sim, SENDER, true);
    selkie_sim_block(sim, RECEIVER, true);
    selkie_sim_send(sim, SENDER, selkie_sim_identity(sim, RECEIVER), "hello", 5);
    selkie_sim_run(sim, SELKIE_S(1));
    selkie_sim_block(sim, SENDER, false);
    selkie_sim_run(sim, SELKIE_S(1));
    CHECK(received == 0);

    selkie_sim_calm(sim);
    selkie_sim_run(sim, SELKIE_S(1));
    CHECK(received == 1);
    selkie_sim_free(sim);
    return 0;
}
