/* selkie/sim.h: what it has besides engines. Programs of one's own run at the addresses, and regions are far apart. */
#include "selkie/sim.h"

#include "check.h"

#include <string.h>

enum { A, B, MEMBERS };

/* A program that sends a greeting when it is woken, and counts those that come. */
struct greeter {
    selkie_sim *sim;
    uint32_t member, via;
    unsigned heard, left;
    uint64_t heard_us;
};

static void *start(void *ctx, selkie_sim *sim, uint32_t member) {
    struct greeter *greeter = (struct greeter *)ctx + member;
    greeter->sim = sim;
    greeter->member = member;
    selkie_sim_wake_at(sim, member, SELKIE_SIM_NEVER);
    return greeter;
}

static void stop(void *program) {
    CHECK(((struct greeter *)program)->sim != NULL);
}

static void receive(void *program, uint32_t from, const void *bytes, size_t size) {
    struct greeter *greeter = program;
    CHECK(from != greeter->member && size == 5 && memcmp(bytes, "hello", 5) == 0);
    greeter->heard++;
    greeter->heard_us = selkie_sim_clock_now(greeter->sim, greeter->member);
}

static void wake(void *program) {
    const struct greeter *greeter = program;
    selkie_sim_send(greeter->sim, greeter->member, selkie_sim_identity(greeter->sim, greeter->via), "hello", 5);
}

static void join(void *program, uint32_t via) {
    struct greeter *greeter = program;
    greeter->via = via;
    selkie_sim_wake_at(greeter->sim, greeter->member,
                       selkie_sim_clock_now(greeter->sim, greeter->member) + SELKIE_S(1));
}

static void leave(void *program) {
    ((struct greeter *)program)->left++;
}

int main(void) {
    struct greeter greeters[MEMBERS] = {{.sim = NULL}};
    const struct selkie_sim_program program = {.struct_size = sizeof program,
                                               .start = start,
                                               .stop = stop,
                                               .receive = receive,
                                               .wake = wake,
                                               .join = join,
                                               .leave = leave,
                                               .engine = NULL};
    selkie_sim *sim =
        selkie_sim_new(SELKIE_SIM_OPTIONS(.members = MEMBERS, .seed = 7, .ctx = greeters, .program = &program));
    selkie_sim_start(sim, A);
    CHECK(selkie_sim_program_of(sim, A) == &greeters[A] && selkie_sim_program_of(sim, B) == NULL);
    selkie_sim_join(sim, B, A);
    selkie_sim_run(sim, SELKIE_S(2));
    CHECK(greeters[A].heard == 1 && greeters[A].heard_us < SELKIE_S(1) + SELKIE_MS(4));

    selkie_sim_put_in_region(sim, B, 1);
    selkie_sim_set_region_link(sim, SELKIE_SIM_LINK(.latency_us = SELKIE_MS(50)));
    uint64_t then_us = selkie_sim_now(sim);
    join(&greeters[B], A);
    selkie_sim_run(sim, SELKIE_S(2));
    CHECK(greeters[A].heard == 2 && greeters[A].heard_us >= then_us + SELKIE_S(1) + SELKIE_MS(50));
    selkie_sim_set_region_link(sim, NULL);

    selkie_sim_leave(sim, B);
    CHECK(greeters[B].left == 1);
    selkie_sim_free(sim);

    sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 5, .seed = 7));
    selkie_sim_start(sim, 0);
    selkie_sim_start(sim, 1);
    selkie_sim_acquaint_running(sim, SELKIE_S(1));
    CHECK(selkie_active_count(selkie_sim_engine(sim, 0)) == 1);
    selkie_sim_free(sim);
    return 0;
}
