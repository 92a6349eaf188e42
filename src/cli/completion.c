/* The command's own parser finds the role of the last word, so abbreviations and `--` mean what they will mean when the
 * command runs. */
#include "cli/completion.h"

#include "cli/memory.h"
#include "cli/printable.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- The role of the last word ---- */

bool completion_is_requested(int argc, char **argv) {
    return argc > 2 && strcmp(argv[1], COMPLETION_FLAG) == 0;
}

/* Stands for the last word, which may be empty or half a flag. It is recognised by its address. */
static char placeholder[] = "word";

/* Parses `count` arguments, of which the first is skipped, and then the placeholder. */
static void locate(struct completion *completion, const struct setting_groups *settings, bool runs_program, int count,
                   char **arguments) {
    struct arguments *before = &completion->before;
    struct error ignored;
    char **line = memory_zeroed((size_t)count + 1, sizeof *line);
    memcpy(line, arguments, (size_t)count * sizeof *line);
    line[count] = placeholder;
    const bool is_valid = runs_program ? arguments_parse_before_program(before, settings, count + 1, line, &ignored)
                                       : arguments_parse(before, settings, count + 1, line, &ignored);
    free(line);
    if (!is_valid) {
        completion->place = COMPLETION_NOWHERE;
    } else if (before->flag_count > 0 && before->flags[before->flag_count - 1].value == placeholder) {
        before->flag_count--;
        completion->place = COMPLETION_FLAG_VALUE;
        completion->flag = before->flags[before->flag_count].found.setting;
    } else {
        before->word_count--;
        completion->place = COMPLETION_WORD;
        completion->allows_dash = before->has_literals || (runs_program && before->word_count > 0);
    }
}

void completion_init(struct completion *completion, const struct setting_groups *settings, bool runs_program, int argc,
                     char **argv) {
    char *word = argv[argc - 1];
    *completion = (struct completion){.word = word, .typed = word};
    locate(completion, settings, runs_program, argc - 2, argv + 1);
    if (word[0] != '-' || completion->allows_dash) {
        return;
    }
    completion->place = COMPLETION_FLAG_NAME;
    completion->allows_dash = true;
    const char *equals = strchr(word, '=');
    if (equals == NULL) {
        return;
    }
    char *name = memory_copy_part(word, (size_t)(equals - word));
    const char *plain_name = name + strspn(name, "-");
    completion->flag = setting_groups_find(settings, plain_name).setting;
    if (completion->flag == NULL) {
        completion->flag = setting_groups_find_beginning(settings, plain_name).setting;
    }
    free(name);
    const bool takes_value = completion->flag != NULL && completion->flag->argument != NULL;
    completion->place = takes_value ? COMPLETION_FLAG_VALUE : COMPLETION_NOWHERE;
    completion->typed = equals + 1;
}

void completion_free(struct completion *completion) {
    arguments_free(&completion->before);
}

/* ---- Choices ---- */

/* Other members choose names. A tab or a newline would break the format, and other controls the terminal. */
static bool is_printable(const char *text) {
    char *printable = printable_copy(text);
    const bool is_same = strcmp(printable, text) == 0;
    free(printable);
    return is_same;
}

void completion_offer(const struct completion *completion, const char *choice, const char *description) {
    if (choice[0] == '\0' || strncmp(choice, completion->typed, strlen(completion->typed)) != 0) {
        return;
    }
    if ((choice[0] == '-' && !completion->allows_dash) || !is_printable(choice)) {
        return;
    }
    printf("%.*s%s", (int)(completion->typed - completion->word), completion->word, choice);
    if (description != NULL) {
        printf("\t%s", description);
    }
    putchar('\n');
}

void completion_offer_all(const struct completion *completion, const char *const *choices) {
    for (; *choices != NULL; choices++) {
        completion_offer(completion, *choices, NULL);
    }
}

static void offer_flags(const struct completion *completion, const struct setting_group *group) {
    if (group->given_by != NULL) {
        return;
    }
    for (const struct setting *setting = group->settings; setting->name != NULL; setting++) {
        char flag[80];
        snprintf(flag, sizeof flag, "--%s", setting->name);
        completion_offer(completion, flag, setting->text);
    }
}

/* "yes|no" */
static void offer_alternatives(const struct completion *completion, const char *alternatives) {
    while (*alternatives != '\0') {
        char *choice = memory_copy_part(alternatives, strcspn(alternatives, "|"));
        completion_offer(completion, choice, NULL);
        alternatives += strlen(choice);
        alternatives += strspn(alternatives, "|");
        free(choice);
    }
}

static bool may_be_path(const char *argument) {
    static const char *const names[] = {"FILE", "PATH", "DIRECTORY", "SOCKET", "PROGRAM", "CHECK"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strstr(argument, names[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static int offer_values(const struct completion *completion) {
    const struct setting *flag = completion->flag;
    if (flag->choices != NULL) {
        completion_offer_all(completion, flag->choices);
    } else if (strchr(flag->argument, '|') != NULL) {
        offer_alternatives(completion, flag->argument);
    } else if (may_be_path(flag->argument)) {
        return COMPLETION_EXIT_FILES;
    }
    return EXIT_SUCCESS;
}

int completion_offer_declared(const struct completion *completion, const struct setting_groups *settings) {
    switch (completion->place) {
    case COMPLETION_FLAG_NAME:
        for (size_t i = 0; i < settings->count; i++) {
            offer_flags(completion, &settings->groups[i]);
        }
        return EXIT_SUCCESS;
    case COMPLETION_FLAG_VALUE:
        return offer_values(completion);
    case COMPLETION_NOWHERE:
    case COMPLETION_WORD:
        break;
    }
    return EXIT_SUCCESS;
}
