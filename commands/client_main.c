/* Parses the command line of a client command, and runs the command. */
#include "cli/help.h"
#include "cli/memory.h"
#include "commands/client.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#define FIELD(field, kind) SETTING_FIELD(struct client_options, field, kind, 0, 1)

static const struct setting common_settings[] = {{"json", NULL, "print JSON", FIELD(json, SETTING_SWITCH)},
                                                 {"socket", "PATH",
                                                  "the socket of the agent (this user's socket, or else the system's)",
                                                  FIELD(socket, SETTING_TEXT)},
                                                 {"help", NULL, "print this help", FIELD(help, SETTING_SWITCH)},
                                                 SETTING_END};

/* A command that runs a program has no --json. A command that needs no agent has no --socket either. */
static const struct setting *settings_of(const struct command *command) {
    if (command->options == NULL || command->needs_no_agent) {
        return &common_settings[2];
    }
    return &common_settings[command->runs_program ? 1 : 0];
}

static const char *command_name = "";
static client_completer *completer;

const char *client_command_name(void) {
    return command_name;
}

void client_set_completer(client_completer *function) {
    completer = function;
}

static bool use_environment(struct client_options *options, struct error *error) {
    const char *socket = getenv("SELKIE_SOCKET");
    return socket == NULL ||
           snprintf(options->socket, sizeof options->socket, "%s", socket) < (int)sizeof options->socket ||
           error_set(error, "SELKIE_SOCKET: the path is too long");
}

static bool parse(const struct command *command, const struct setting_groups *settings, int argc, char **argv,
                  struct arguments *arguments, struct error *error) {
    return command->runs_program ? arguments_parse_before_program(arguments, settings, argc, argv, error)
                                 : arguments_parse(arguments, settings, argc, argv, error);
}

static bool check_words(const struct command *command, const struct arguments *arguments, struct error *error) {
    if (arguments->word_count > command->most_words) {
        const char *word = arguments->words[command->most_words].text;
        if (command->suggests_name) {
            return error_set(error, "unexpected \"%s\": did you mean --name %s? See `selkie help %s`", word, word,
                             command->name);
        }
        return error_set(error, "unexpected \"%s\": see `selkie help %s`", word, command->name);
    }
    return arguments->word_count >= command->least_words || error_set(error, "%s is expected", command->words);
}

/* jansson's parser reports a failed allocation as invalid JSON. */
static void *allocate_or_exit(size_t size) {
    return memory_resize(NULL, size, 1);
}

int client_main(const struct command *command, int argc, char **argv) {
    struct client_options none = {0}, *options = command->options != NULL ? command->options : &none;
    const struct setting_group groups[] = {command->flags, {.title = "Flags", .settings = settings_of(command)}};
    const size_t first_group = command->flags.settings != NULL ? 0 : 1;
    const struct setting_groups settings = {command->name, groups + first_group, 2 - first_group, NULL};
    struct arguments arguments;
    struct error error = {0};
    int code = EXIT_USAGE;
    command_name = command->name;
    json_set_alloc_funcs(allocate_or_exit, free);
    if (completer != NULL) {
        return completer(command, &settings, argc, argv);
    }
    if (command->options != NULL) {
        signal(SIGPIPE, SIG_DFL); /* `selkie members | head -1` exits silently, as other tools do */
    }
    if (parse(command, &settings, argc, argv, &arguments, &error) && use_environment(options, &error) &&
        arguments_read_flags(&arguments, options, &error)) {
        if (options->help) {
            help_print_command(stdout, command, &settings);
            code = EXIT_SUCCESS;
        } else if (check_words(command, &arguments, &error)) {
            arguments_print_warnings(&arguments, command->name);
            code = command->run(command->options, &arguments, &error);
        }
    } else if (arguments.has_unknown_flag && command->explain_unknown_flag != NULL) {
        command->explain_unknown_flag(&arguments, &error);
    }
    arguments_free(&arguments);
    if (error.text[0] != '\0') {
        fprintf(stderr, "selkie %s: %s\n", command->name, error.text);
    }
    return code;
}
