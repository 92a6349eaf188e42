/* `selkie demo`: a cluster of five agents on this machine, of which some crash, freeze and leave. */
#include "agent/client/client.h"
#include "agent/commands.h"
#include "agent/demo/demo_agents.h"
#include "agent/demo/demo_screen.h"
#include "cli/human.h"
#include "selkie/schedule.h"
#include "selkie/selkie.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define STEP_TIMEOUT SELKIE_S(60)
#define POLL_MS 20

enum { BOB = 1, DAN = 3, EVE = 4 };

struct demo {
    struct demo_agents cluster;
    struct demo_screen screen;
    uint64_t step_begin;
    uint64_t pause_us; /* after each step, for those who watch */
};

static volatile sig_atomic_t interrupted;

static void on_interrupt(int number) {
    interrupted = number;
}

/* ---- Steps ---- */

static void wait_a_moment(void) {
    static const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
    (void)nanosleep(&pause, NULL);
}

/* Returns true if all agents that can observe this agent see it with this status. */
static bool all_see(const struct demo_agents *cluster, size_t member, const char *status) {
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        const struct demo_agent *agent = &cluster->agents[i];
        if (agent->process > 0 && !agent->is_frozen && strcmp(agent->sees[member], status) != 0) {
            return false;
        }
    }
    return true;
}

static bool all_see_all(const struct demo_agents *cluster) {
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        if (!all_see(cluster, i, "alive")) {
            return false;
        }
    }
    return true;
}

/* Wait until all others see the member with this status. NULL: until all see all members alive. */
static bool wait_until(struct demo *demo, size_t member, const char *status, const char *step, struct error *error) {
    uint64_t begin = demo->step_begin, now = begin;
    char line[200], time[HUMAN_TEXT_SIZE];
    bool done = false;
    while (!done && now - begin < STEP_TIMEOUT && !interrupted) {
        demo_agents_poll(&demo->cluster);
        now = selkie_clock_us();
        done = status != NULL ? all_see(&demo->cluster, member, status) : all_see_all(&demo->cluster);
        demo_screen_draw(&demo->screen, &demo->cluster, step);
        wait_a_moment();
    }
    if (interrupted) {
        return error_set(error, "interrupted");
    }
    if (!done) {
        return error_set(error, "%s: this has not reached all agents after a minute", step);
    }
    snprintf(line, sizeof line, "%-40s all know after %s", step, human_duration(time, (double)(now - begin)));
    demo_screen_print(&demo->screen, line);
    for (now = begin = selkie_clock_us(); now - begin < demo->pause_us && !interrupted; now = selkie_clock_us()) {
        demo_agents_poll(&demo->cluster);
        demo_screen_draw(&demo->screen, &demo->cluster, "");
        wait_a_moment();
    }
    return true;
}

static bool hit(struct demo *demo, size_t agent, int number, const char *status, const char *step,
                struct error *error) {
    demo->step_begin = selkie_clock_us();
    demo_agents_signal(&demo->cluster, agent, number);
    return wait_until(demo, agent, status, step, error);
}

static bool restart(struct demo *demo, size_t agent, const char *step, struct error *error) {
    demo->step_begin = selkie_clock_us();
    return demo_agents_start(&demo->cluster, agent, error) && wait_until(demo, agent, NULL, step, error);
}

static bool start_all(struct demo *demo, struct error *error) {
    demo->step_begin = selkie_clock_us();
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        if (!demo_agents_start(&demo->cluster, i, error)) {
            return false;
        }
    }
    return wait_until(demo, 0, NULL, "five agents start, with a key", error);
}

static bool play(struct demo *demo, struct error *error) {
    return start_all(demo, error) && hit(demo, EVE, SIGKILL, "failed", "eve crashes", error) &&
           restart(demo, EVE, "eve restarts", error) && hit(demo, BOB, SIGSTOP, "failed", "bob freezes", error) &&
           hit(demo, BOB, SIGCONT, NULL, "bob resumes", error) &&
           hit(demo, DAN, SIGTERM, "left", "dan leaves", error) && restart(demo, DAN, "dan restarts", error);
}

/* ---- The command ---- */

static int run_demo(void *options, const struct arguments *arguments, struct error *error) {
    static struct demo demo; /* too large for the stack */
    struct error latest;     /* some are expected: an agent that crashed does not answer */
    (void)options;
    (void)arguments;
    struct sigaction action = {.sa_handler = on_interrupt};
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    demo_screen_init(&demo.screen);
    demo.pause_us = demo.screen.is_live ? SELKIE_S(1) : 0;
    bool good = demo_agents_init(&demo.cluster, &latest) && play(&demo, &latest);
    demo_agents_free(&demo.cluster);
    if (!good) {
        *error = latest;
    }
    return good ? EXIT_SUCCESS : EXIT_FAILURE;
}

const struct command demo_command = {
    .name = "demo",
    .summary = "run a demo cluster of five agents on this machine",
    .main = client_main,
    .description =
        "Runs an encrypted cluster of five agents on this machine. One agent crashes, one freezes and one leaves,\n"
        "and all three come back. The demo prints how long the others take to notice each change, and then exits.\n",
    .run = run_demo};
