/* `selkie demo`: a cluster of five agents on this machine, of which one is killed, one freezes and one leaves. */
#include "cli/human.h"
#include "commands/client.h"
#include "commands/commands.h"
#include "commands/demo_agents.h"
#include "selkie/schedule.h"
#include "selkie/selkie.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#define STEP_TIMEOUT SELKIE_S(60)
#define POLL_MS 20

/* ---- The screen ---- */

struct demo_screen {
    bool is_live; /* standard output is a terminal */
    bool has_colours;
    unsigned drawn; /* lines that the next drawing replaces */
};

enum { COLUMN = 9, ANSWER_SIZE = 40 };

#define STEP_FORMAT "%-20s%-17s%s"

#define WRAP_OFF "\033[?7l"
#define WRAP_ON "\033[?7h"

static void demo_screen_init(struct demo_screen *screen) {
    const char *terminal = getenv("TERM"), *no_colour = getenv("NO_COLOR");
    bool is_live = isatty(STDOUT_FILENO) == 1 && terminal != NULL && strcmp(terminal, "dumb") != 0;
    *screen = (struct demo_screen){.is_live = is_live, .has_colours = no_colour == NULL || no_colour[0] == '\0'};
}

static void erase(struct demo_screen *screen) {
    if (screen->drawn > 0) {
        printf("\033[%uA\033[J", screen->drawn); /* up, and clear what is below */
        screen->drawn = 0;
    }
}

static const char *colour_of(const char *status) {
    if (strcmp(status, "alive") == 0) {
        return "32";
    }
    if (strcmp(status, "suspect") == 0) {
        return "33";
    }
    return strcmp(status, "failed") == 0 ? "31" : "2";
}

static void print_cell(const struct demo_screen *screen, const char *status) {
    const char *text = *status != '\0' ? status : "-";
    if (screen->has_colours) {
        printf("\033[%sm%-*s\033[0m", colour_of(status), COLUMN, text);
    } else {
        printf("%-*s", COLUMN, text);
    }
}

static bool can_see(const struct demo_agent *agent) {
    return agent->process > 0 && !agent->is_frozen;
}

/* The agents in the DNS answer. Each keeps its column, so that a missing agent leaves a gap. */
static const char *format_answer(char text[ANSWER_SIZE], const struct demo_agents *demo) {
    size_t length = 0;
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        const struct demo_agent *agent = &demo->agents[i];
        const char *name = agent->is_in_dns ? agent->name : "";
        length += (size_t)snprintf(text + length, ANSWER_SIZE - length, "%-4s", name);
    }
    while (length > 0 && text[length - 1] == ' ') {
        text[--length] = '\0';
    }
    return text;
}

/* Draws the table, and below it the DNS answer and what the demo is waiting for. */
static void demo_screen_draw(struct demo_screen *screen, const struct demo_agents *demo, const char *step) {
    char answer[ANSWER_SIZE];
    if (!screen->is_live) {
        return;
    }
    erase(screen);
    printf(WRAP_OFF); /* erase counts lines, so a narrow terminal must not break them */
    printf("\n  %-22s", "as seen by");
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        printf("%-*s", COLUMN, can_see(&demo->agents[i]) ? demo->agents[i].name : "");
    }
    for (size_t member = 0; member < DEMO_AGENT_COUNT; member++) {
        printf("\n  %-4s%-18s", demo->agents[member].name, demo->agents[member].address);
        for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
            if (can_see(&demo->agents[i])) {
                print_cell(screen, demo->agents[i].sees[member]);
            } else {
                printf("%-*s", COLUMN, "");
            }
        }
    }
    printf("\n\n  %-22s%s", DEMO_SERVICE_DOMAIN, format_answer(answer, demo));
    printf("\n\n%s\n" WRAP_ON, step);
    screen->drawn = DEMO_AGENT_COUNT + 6;
    fflush(stdout);
}

/* Prints a permanent line. */
static void demo_screen_print(struct demo_screen *screen, const char *line) {
    erase(screen);
    printf("%s\n", line);
    fflush(stdout);
}

/* ---- The demo ---- */

enum { BOB = 1, DAN = 3, EVE = 4 };

struct demo {
    struct demo_agents cluster;
    struct demo_screen screen;
    uint64_t step_begin;
    uint64_t pause_us; /* after each step, for those who watch */
};

static void on_interrupt(int number) {
    demo_interrupted = number;
}

/* ---- Steps ---- */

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

static bool is_dns_current(const struct demo_agents *cluster) {
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        if (cluster->agents[i].is_in_dns != can_see(&cluster->agents[i])) {
            return false;
        }
    }
    return true;
}

/* Wait until all others see the member with this status, and DNS agrees. NULL: until all see all members alive. */
static bool wait_until(struct demo *demo, size_t member, const char *status, const char *step, struct error *error) {
    uint64_t begin = demo->step_begin, now = begin;
    char line[200], time[HUMAN_TEXT_SIZE], answer[ANSWER_SIZE];
    bool done = false;
    while (!done && now - begin < STEP_TIMEOUT && !demo_interrupted) {
        demo_agents_poll(&demo->cluster);
        now = selkie_clock_us();
        const bool all_know = status != NULL ? all_see(&demo->cluster, member, status) : all_see_all(&demo->cluster);
        done = all_know && is_dns_current(&demo->cluster);
        demo_screen_draw(&demo->screen, &demo->cluster, step);
        uv_sleep(POLL_MS);
    }
    if (demo_interrupted) {
        return error_set(error, "interrupted");
    }
    if (!done) {
        return error_set(error, "%s: this has not reached all agents after a minute", step);
    }
    snprintf(line, sizeof line, STEP_FORMAT, step, human_duration(time, (double)(now - begin)),
             format_answer(answer, &demo->cluster));
    demo_screen_print(&demo->screen, line);
    for (now = begin = selkie_clock_us(); now - begin < demo->pause_us && !demo_interrupted; now = selkie_clock_us()) {
        demo_agents_poll(&demo->cluster);
        demo_screen_draw(&demo->screen, &demo->cluster, "");
        uv_sleep(POLL_MS);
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
    return wait_until(demo, 0, NULL, "five agents start", error);
}

static void print_introduction(void) {
    printf("Five agents form an encrypted cluster here, and each offers the service \"" DEMO_SERVICE "\".\n"
           "They use the profile \"local\", which detects failures faster than the default.\n\n");
    printf(STEP_FORMAT "\n", "STEP", "ALL KNOW AFTER", "DNS ANSWER FOR " DEMO_SERVICE_DOMAIN);
}

static bool play(struct demo *demo, struct error *error) {
    print_introduction();
    return start_all(demo, error) && hit(demo, EVE, SIGKILL, "failed", "eve is killed", error) &&
           restart(demo, EVE, "eve restarts", error) && hit(demo, BOB, SIGSTOP, "failed", "bob freezes", error) &&
           hit(demo, BOB, SIGCONT, NULL, "bob resumes", error) &&
           hit(demo, DAN, SIGTERM, "left", "dan leaves", error) && restart(demo, DAN, "dan restarts", error);
}

/* ---- The command ---- */

static int run_demo(void *options, const struct arguments *arguments, struct error *error) {
    static struct demo demo; /* too large for the stack */
    struct error latest;     /* some are expected: an agent that was killed does not answer */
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
        return EXIT_FAILURE;
    }
    printf("\nNext, try it on your own machines: follow \"Quick start\" in README.md.\n");
    return EXIT_SUCCESS;
}

const struct command demo_command = {
    .name = "demo",
    .summary = "run a demo cluster of five agents on this machine",
    .main = client_main,
    .description =
        "Runs an encrypted cluster of five agents on this machine, which all offer one service. One agent is\n"
        "killed, one freezes and one leaves, and all three come back. For each change, the demo prints how long the\n"
        "others take to notice it, and the service's DNS answer. The agents use the faster profile \"local\".\n",
    .run = run_demo};
