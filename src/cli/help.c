/* Wraps text and lays it out in columns. */
#include "cli/help.h"

#include <string.h>

#define LINE_WIDTH 100u
#define TEXT_COLUMN 30u

/* The first line continues from TEXT_COLUMN, and later lines are indented to that column. */
static void print_words(FILE *out, const char *text) {
    unsigned column = TEXT_COLUMN;
    while (*text != '\0') {
        unsigned length = (unsigned)strcspn(text, " ");
        if (column > TEXT_COLUMN && column + 1 + length > LINE_WIDTH) {
            fprintf(out, "\n%*s", (int)TEXT_COLUMN, "");
            column = TEXT_COLUMN;
        } else if (column > TEXT_COLUMN) {
            fputc(' ', out);
            column++;
        }
        fprintf(out, "%.*s", (int)length, text);
        column += length;
        text += length;
        text += strspn(text, " ");
    }
    fputc('\n', out);
}

void help_print_item(FILE *out, const char *name, const char *text) {
    unsigned length = (unsigned)fprintf(out, "  %s", name);
    if (length + 2 > TEXT_COLUMN) {
        fputc('\n', out);
        length = 0;
    }
    fprintf(out, "%*s", (int)(TEXT_COLUMN - length), "");
    print_words(out, text);
}

static void print_group(FILE *out, const struct setting_group *group, const char *dashes) {
    fprintf(out, "\n%s\n", group->title);
    for (const struct setting *setting = group->settings; setting->name != NULL; setting++) {
        char name[80];
        if (setting->argument != NULL) {
            snprintf(name, sizeof name, "%s%s %s", dashes, setting->name, setting->argument);
        } else {
            snprintf(name, sizeof name, "%s%s", dashes, setting->name);
        }
        help_print_item(out, name, setting->text);
    }
}

void help_print_group(FILE *out, const struct setting_group *group) {
    print_group(out, group, "--");
}

void help_print_file_settings(FILE *out, const struct setting_groups *settings) {
    for (size_t i = 0; i < settings->count; i++) {
        if (!settings->groups[i].only_flags) {
            print_group(out, &settings->groups[i], "");
        }
    }
}

void help_print_command(FILE *out, const struct command *command, const struct setting_groups *settings) {
    fprintf(out, "usage: selkie %s", command->name);
    if (command->options != NULL) {
        fprintf(out, " [FLAG...]");
    }
    if (command->words != NULL) {
        fprintf(out, " %s", command->words);
    }
    fprintf(out, "\n\n%s", command->description);
    for (size_t i = 0; i < settings->count; i++) {
        help_print_group(out, &settings->groups[i]);
    }
}
