/* The program `selkie`: finds the command and runs it. */
#include "commands/commands.h"
#ifdef SELKIE_AGENT
#include "agent/settings/options.h"
#include "agent/supervisor/guard.h"
#include "agent/supervisor/signals.h"
#endif
#include "cli/engine_config.h"
#include "cli/error.h"
#include "cli/help.h"
#include "cli/other_program.h"
#include "cli/standard_streams.h"
#include "cli/suggestion.h"
#include "selkie/selkie.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int start_simulator(const struct command *command, int argc, char **argv) {
    (void)command;
    (void)argc;
    return other_program_become("selkie-sim", argv);
}

static const struct command sim_command = {
    .name = "sim", .summary = "run a simulated cluster, and report the results", .main = start_simulator};

/* In the order of `selkie help`. */
static const struct command *const commands[] = {
#ifdef SELKIE_AGENT
    &agent_command,    &status_command,    &members_command,      &info_command,        &join_command,
    &leave_command,    &reload_command,    &validate_command,     &force_leave_command, &tags_command,
    &services_command, &register_command,  &deregister_command,   &drain_command,       &undrain_command,
    &report_command,   &event_command,     &query_command,        &kv_command,          &monitor_command,
    &why_command,      &owner_command,     &leader_command,       &run_command,         &jobs_command,
    &rtt_command,      &wait_command,      &reachability_command, &stats_command,       &keys_command,
    &keygen_command,   &authority_command, &credential_command,   &credentials_command, &revoke_command,
    &demo_command,
#endif
    &sim_command};
enum { COMMAND_COUNT = sizeof commands / sizeof *commands };

/* ---- Help ---- */

static void print_row(FILE *out, const char *name, const char *text) {
    fprintf(out, "  %-14s %s\n", name, text);
}

static void print_commands(FILE *out) {
    fprintf(out, "usage: selkie COMMAND [...]\n\n");
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        print_row(out, commands[i]->name, commands[i]->summary);
    }
    print_row(out, "help [TOPIC]", "explain a command or topic");
    print_row(out, "version", "print the version");
    fprintf(out, "\nTopics besides the commands:\n\n");
#ifdef SELKIE_AGENT
    print_row(out, "settings", "the settings of the agent, as lines of its configuration file");
#endif
    print_row(out, "engine", "the settings of the SWIM protocol, for `selkie sim --set`");
}

/* NULL: there is none. */
static const struct command *find(const char *name) {
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        if (strcmp(commands[i]->name, name) == 0) {
            return commands[i];
        }
    }
    return NULL;
}

/* `kind`: "command" or "topic". `others`: those that are not in the table; end with NULL. */
static int refuse(const char *name, const char *kind, const char *const *others) {
    struct error error;
    struct suggestion suggestion = suggestion_for(name);
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        suggestion_add(&suggestion, commands[i]->name);
    }
    for (; *others != NULL; others++) {
        suggestion_add(&suggestion, *others);
    }
    error_set(&error, "unknown %s \"%s\"", kind, name);
    suggestion_complete(&suggestion, "", "see `selkie help`", &error);
    fprintf(stderr, "selkie: %s\n", error.text);
    return EXIT_USAGE;
}

static int help(int argc, char **argv) {
    static const char *const topics[] = {"settings", "engine", NULL};
    char option[] = "--help";
    if (argc > 2) {
        fprintf(stderr, "selkie help: at most one topic is expected\n");
        return EXIT_USAGE;
    }
    if (argc < 2) {
        print_commands(stdout);
        return EXIT_SUCCESS;
    }
#ifdef SELKIE_AGENT
    if (strcmp(argv[1], "settings") == 0) {
        printf("The settings of the agent, as lines of its configuration file. Each is also a flag of `selkie agent`.\n"
               "`selkie validate` checks them. For the settings of the simulator, see `selkie help engine`.\n");
        help_print_file_settings(stdout, &agent_settings);
        return EXIT_SUCCESS;
    }
#endif
    if (strcmp(argv[1], "engine") == 0) {
        engine_config_help(stdout);
        return EXIT_SUCCESS;
    }
    const struct command *command = find(argv[1]);
    return command != NULL ? command->main(command, 2, (char *[]){argv[1], option, NULL})
                           : refuse(argv[1], "topic", topics);
}

/* ---- The command line ---- */

static int version(int argc, char **argv) {
    if (argc > 1) {
        fprintf(stderr, "selkie version: unexpected \"%s\"\n", argv[1]);
        return EXIT_USAGE;
    }
    printf("selkie %s\n", selkie_version());
    return EXIT_SUCCESS;
}

static int run(int argc, char **argv) {
    static const char *const others[] = {"help", "version", NULL};
    if (argc < 2) {
        print_commands(stderr);
        return EXIT_USAGE;
    }
    const char *name = argv[1];
    if (strcmp(name, "help") == 0 || strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0) {
        return help(argc - 1, argv + 1);
    }
    if (strcmp(name, "version") == 0 || strcmp(name, "--version") == 0) {
        return version(argc - 1, argv + 1);
    }
    const struct command *command = find(name);
    return command != NULL ? command->main(command, argc - 1, argv + 1) : refuse(name, "command", others);
}

int main(int argc, char **argv) {
#ifdef SELKIE_AGENT
    signals_record_inherited();
    guard_record_command_line(argv);
#endif
    other_program_record_start(argv[0]);
    standard_streams_prepare();
    return standard_streams_finish(run(argc, argv));
}
