/* `selkie demo`: a cluster of five agents on this machine, of which one is killed, one freezes and one leaves. */
#include "cli/human.h"
#include "commands/client.h"
#include "commands/commands.h"
#include "commands/demo_agents.h"
#include "commands/demo_workload.h"
#include "selkie/schedule.h"
#include "selkie/selkie.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#define STEP_TIMEOUT SELKIE_S(60)
#define WEB_UI_PAUSE SELKIE_S(20) /* long enough to look at a few views */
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
        printf("%-*s", COLUMN, demo_agent_can_respond(&demo->agents[i]) ? demo->agents[i].name : "");
    }
    for (size_t member = 0; member < DEMO_AGENT_COUNT; member++) {
        printf("\n  %-4s%-18s", demo->agents[member].name, demo->agents[member].address);
        for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
            if (demo_agent_can_respond(&demo->agents[i])) {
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

struct demo {
    struct demo_agents cluster;
    struct demo_screen screen;
    uint64_t step_begin;
    uint64_t pause_us; /* between two steps, for those who watch */
    bool has_web_ui;
};

static void on_interrupt(int number) {
    demo_interrupted = number;
}

/* The demo cleans up after each of these signals. Under nohup, it outlives its terminal. */
static void catch_signals(void) {
    const struct sigaction action = {.sa_handler = on_interrupt, .sa_flags = SA_RESTART};
    struct sigaction hangup;
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    (void)sigaction(SIGPIPE, &action, NULL);
    if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) {
        (void)sigaction(SIGHUP, &action, NULL);
    }
}

/* ---- Steps ---- */

/* Returns true if all agents that can observe this agent see it with this status. */
static bool all_see(const struct demo_agents *cluster, size_t member, const char *status) {
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        const struct demo_agent *agent = &cluster->agents[i];
        if (demo_agent_can_respond(agent) && strcmp(agent->sees[member], status) != 0) {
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
        const struct demo_agent *agent = &cluster->agents[i];
        const bool is_healthy = demo_agent_can_respond(agent) && !agent->is_failing;
        if (agent->is_in_dns != is_healthy) {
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
    if (demo->has_web_ui && !demo_workload_report_checks(&demo->cluster, error)) {
        return false;
    }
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
    return true;
}

/* Pauses after the previous step, and starts the clock of the next one. */
static bool begin_step(struct demo *demo, struct error *error) {
    const uint64_t end = selkie_clock_us() + demo->pause_us;
    while (selkie_clock_us() < end && !demo_interrupted) {
        if (demo->screen.is_live) {
            demo_agents_poll(&demo->cluster);
            demo_screen_draw(&demo->screen, &demo->cluster, "");
        }
        uv_sleep(POLL_MS);
    }
    demo->step_begin = selkie_clock_us();
    return !demo_interrupted || error_set(error, "interrupted");
}

static bool hit(struct demo *demo, size_t agent, int number, const char *status, const char *step,
                struct error *error) {
    if (!begin_step(demo, error)) {
        return false;
    }
    demo_agents_signal(&demo->cluster, agent, number);
    return wait_until(demo, agent, status, step, error);
}

static bool restart(struct demo *demo, size_t agent, const char *step, struct error *error) {
    return begin_step(demo, error) && demo_agents_start(&demo->cluster, agent, error) &&
           wait_until(demo, agent, NULL, step, error);
}

/* Makes a passing health check fail, or a failing health check pass. */
static bool flip_check(struct demo *demo, size_t agent, const char *step, struct error *error) {
    if (!begin_step(demo, error)) {
        return false;
    }
    demo->cluster.agents[agent].is_failing = !demo->cluster.agents[agent].is_failing;
    return wait_until(demo, agent, NULL, step, error);
}

static void print_introduction(void) {
    printf("Five agents form an encrypted cluster here, and each offers the service \"" DEMO_SERVICE "\".\n"
           "They use the profile \"local\", which detects failures faster than the default.\n\n");
    printf(STEP_FORMAT "\n", "STEP", "ALL KNOW AFTER", "DNS ANSWER FOR " DEMO_SERVICE_DOMAIN);
}

static bool start_all(struct demo *demo, struct error *error) {
    print_introduction();
    demo->step_begin = selkie_clock_us();
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        if (!demo_agents_start(&demo->cluster, i, error)) {
            return false;
        }
    }
    return wait_until(demo, ANN, NULL, "five agents start", error);
}

static bool fail_members(struct demo *demo, struct error *error) {
    return hit(demo, EVE, SIGKILL, "failed", "eve is killed", error) && restart(demo, EVE, "eve restarts", error) &&
           hit(demo, BOB, SIGSTOP, "failed", "bob freezes", error) &&
           hit(demo, BOB, SIGCONT, NULL, "bob resumes", error) &&
           hit(demo, DAN, SIGTERM, "left", "dan leaves", error) && restart(demo, DAN, "dan restarts", error);
}

static bool play_once(struct demo *demo, struct error *error) {
    demo->pause_us = demo->screen.is_live ? SELKIE_S(1) : 0;
    if (!start_all(demo, error) || !fail_members(demo, error)) {
        return false;
    }
    printf("\nTo explore this cluster in a browser, run `selkie demo --web-ui`.\n"
           "Next, try it on your own machines: follow \"Quick start\" in README.md.\n");
    return true;
}

/* ---- With the web UI ---- */

static void print_login(const struct demo_agents *cluster) {
    printf("\nThe web UI is at http://%s/\n"
           "Log in with any user name, and the password %s\n"
           "A failure or a recovery follows every %u seconds. Ctrl-C stops the demo.\n\n",
           cluster->agents[ANN].http, cluster->token, (unsigned)(WEB_UI_PAUSE / SELKIE_S(1)));
    fflush(stdout);
}

/* Each round prints the URL again, before it scrolls out of the terminal. */
static bool play_round(struct demo *demo, struct error *error) {
    if (!demo_workload_run(&demo->cluster, error)) {
        return false;
    }
    print_login(&demo->cluster);
    return fail_members(demo, error) && flip_check(demo, CAT, "cat's check fails", error) &&
           flip_check(demo, CAT, "cat's check passes", error);
}

/* Returns true if a signal has ended the demo, and false after an error. */
static bool play_with_web_ui(struct demo *demo, struct error *error) {
    demo->pause_us = WEB_UI_PAUSE;
    demo->screen.is_live = false; /* redrawing would disturb a user who copies the password */
    demo_workload_configure(&demo->cluster);
    bool good = demo_agents_enable_web_ui(&demo->cluster, error) && start_all(demo, error);
    while (good) {
        good = play_round(demo, error);
    }
    return demo_interrupted != 0;
}

/* ---- The command ---- */

struct demo_options {
    struct client_options common;
    bool web_ui;
};

static const struct setting demo_settings[] = {{"web-ui", NULL,
                                                "serve the web UI on 127.0.0.1, and repeat the failures until Ctrl-C",
                                                SETTING_FIELD(struct demo_options, web_ui, SETTING_SWITCH, 0, 1)},
                                               SETTING_END};

static int run_demo(void *options, const struct arguments *arguments, struct error *error) {
    static struct demo demo; /* too large for the stack */
    struct error latest;     /* some are expected: an agent that was killed does not answer */
    (void)arguments;
    catch_signals();
    demo_screen_init(&demo.screen);
    demo.has_web_ui = ((const struct demo_options *)options)->web_ui;
    bool good = demo_agents_init(&demo.cluster, &latest);
    if (good) {
        good = demo.has_web_ui ? play_with_web_ui(&demo, &latest) : play_once(&demo, &latest);
    }
    demo_agents_free(&demo.cluster);
    if (!good) {
        *error = latest;
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}

const struct command demo_command = {
    .name = "demo",
    .summary = "run a demo cluster of five agents on this machine",
    .main = client_main,
    .description =
        "Runs an encrypted cluster of five agents on this machine, which all offer one service. One agent is\n"
        "killed, one freezes and one leaves, and all three come back. For each change, the demo prints how long the\n"
        "others take to notice it, and the service's DNS answer. The agents use the faster profile \"local\".\n"
        "\n"
        "With --web-ui, the demo prints a URL and a password, and keeps running. Its cluster then also has more\n"
        "services, health checks, an election, a job and a few keys.\n",
    .flags = {.title = "The demo", .settings = demo_settings},
    .options = &(struct demo_options){.web_ui = false},
    .needs_no_agent = true,
    .run = run_demo};
