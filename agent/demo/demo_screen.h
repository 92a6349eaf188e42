/* The output of the demo: a line for each step and, on a terminal, a live table below. */
#ifndef SELKIE_AGENT_DEMO_DEMO_SCREEN_H
#define SELKIE_AGENT_DEMO_DEMO_SCREEN_H

#include "agent/demo/demo_agents.h"

struct demo_screen {
    bool is_live; /* standard output is a terminal */
    bool has_colours;
    unsigned drawn; /* lines that the next drawing replaces */
};

void demo_screen_init(struct demo_screen *screen);

/* Draws the table, and below it what the demo is waiting for. */
void demo_screen_draw(struct demo_screen *screen, const struct demo_agents *demo, const char *step);

/* Prints a permanent line. */
void demo_screen_print(struct demo_screen *screen, const char *line);

#endif
