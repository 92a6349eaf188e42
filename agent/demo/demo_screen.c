#include "agent/demo/demo_screen.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { COLUMN = 9 };

void demo_screen_init(struct demo_screen *screen) {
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
    return strcmp(status, "alive") == 0     ? "32"
           : strcmp(status, "suspect") == 0 ? "33"
           : strcmp(status, "failed") == 0  ? "31"
                                            : "2";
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

void demo_screen_draw(struct demo_screen *screen, const struct demo_agents *demo, const char *step) {
    if (!screen->is_live) {
        return;
    }
    erase(screen);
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
    printf("\n\n%s\n", step);
    screen->drawn = DEMO_AGENT_COUNT + 4;
    fflush(stdout);
}

void demo_screen_print(struct demo_screen *screen, const char *line) {
    erase(screen);
    printf("%s\n", line);
    fflush(stdout);
}
