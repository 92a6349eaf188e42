/* The table on the screen, and the same as JSON. */
#include "report.h"

#include <inttypes.h>
#include <stdio.h>

static bool any_shown;

void bench_show_begin(const struct bench_choice *choice) {
    any_shown = false;
    if (choice->once) {
        return;
    }
    if (choice->json) {
        printf("{\"results\": [");
    } else {
        printf("%-20s %-9s %8s %12s %12s %12s\n", "ns, or what it says", "codec", "members", "median", "least", "most");
    }
}

static void show_number(const char *name, double value) {
    printf(", \"%s\": %.3f", name, value);
}

static void show_json(const struct bench_figure *figure) {
    printf("%s\n{\"op\": \"%s\", \"codec\": \"%s\", \"n\": %" PRIu32, any_shown ? "," : "", figure->name, figure->codec,
           figure->members);
    if (figure->is_operation) {
        show_number("median_ns", figure->value);
        show_number("min_ns", figure->least);
        show_number("max_ns", figure->most);
    } else {
        show_number(figure->name, figure->value);
    }
    if (figure->note != NULL) {
        printf(", \"call\": \"%s\"", figure->note);
    }
    printf("}");
}

static void show_row(const struct bench_figure *figure) {
    printf("%-20s %-9s %8" PRIu32 " %12.1f", figure->name, figure->codec, figure->members, figure->value);
    if (figure->is_operation) {
        printf(" %12.1f %12.1f", figure->least, figure->most);
    }
    printf("%s%s\n", figure->note ? "  " : "", figure->note ? figure->note : "");
}

void bench_show(const struct bench_choice *choice, const struct bench_figure *figure) {
    if (choice->json) {
        show_json(figure);
    } else {
        show_row(figure);
    }
    any_shown = true;
    fflush(stdout);
}

void bench_show_end(const struct bench_choice *choice) {
    if (choice->json && !choice->once) {
        printf("\n]}\n");
    }
}
