/* The program `selkie`: finds the command and runs it. */
#include "commands/commands.h"
#ifdef SELKIE_AGENT
#include "agent/settings/options.h"
#include "agent/supervisor/guard.h"
#include "agent/supervisor/signals.h"
#include "cli/completion.h"
#include "commands/client.h"
#include "commands/complete.h"
#endif
#include "cli/engine_config.h"
#include "cli/error.h"
#include "cli/help.h"
#include "cli/manual.h"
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

enum task { TASK_INSPECT, TASK_SERVICES, TASK_AGENT, TASK_COORDINATE, TASK_DIAGNOSE, TASK_SECURE, TASK_TRY };

static const char *const task_titles[] = {
    [TASK_INSPECT] = "Inspect the cluster",      [TASK_SERVICES] = "Manage the services of this machine",
    [TASK_AGENT] = "Run and configure an agent", [TASK_COORDINATE] = "Share data and work between members",
    [TASK_DIAGNOSE] = "Diagnose failures",       [TASK_SECURE] = "Manage keys and credentials",
    [TASK_TRY] = "Try selkie on one machine",
};

/* In the order of `selkie help`: the common tasks first, and the common commands first within each task. */
static const struct {
    enum task task;
    const struct command *command;
} commands[] = {
#ifdef SELKIE_AGENT
    {TASK_INSPECT, &status_command},
    {TASK_INSPECT, &members_command},
    {TASK_INSPECT, &services_command},
    {TASK_INSPECT, &leader_command},
    {TASK_INSPECT, &info_command},
    {TASK_INSPECT, &monitor_command},
    {TASK_SERVICES, &drain_command},
    {TASK_SERVICES, &undrain_command},
    {TASK_SERVICES, &register_command},
    {TASK_SERVICES, &deregister_command},
    {TASK_SERVICES, &report_command},
    {TASK_AGENT, &agent_command},
    {TASK_AGENT, &join_command},
    {TASK_AGENT, &wait_command},
    {TASK_AGENT, &leave_command},
    {TASK_AGENT, &force_leave_command},
    {TASK_AGENT, &reload_command},
    {TASK_AGENT, &validate_command},
    {TASK_AGENT, &tags_command},
    {TASK_COORDINATE, &kv_command},
    {TASK_COORDINATE, &run_command},
    {TASK_COORDINATE, &jobs_command},
    {TASK_COORDINATE, &event_command},
    {TASK_COORDINATE, &query_command},
    {TASK_COORDINATE, &owner_command},
    {TASK_DIAGNOSE, &why_command},
    {TASK_DIAGNOSE, &rtt_command},
    {TASK_DIAGNOSE, &reachability_command},
    {TASK_DIAGNOSE, &stats_command},
    {TASK_SECURE, &keygen_command},
    {TASK_SECURE, &keys_command},
    {TASK_SECURE, &authority_command},
    {TASK_SECURE, &credential_command},
    {TASK_SECURE, &credentials_command},
    {TASK_SECURE, &revoke_command},
    {TASK_TRY, &demo_command},
#endif
    {TASK_TRY, &sim_command}};
enum { COMMAND_COUNT = sizeof commands / sizeof *commands };

#define HELP_SUMMARY "explain a command or topic"
#define VERSION_SUMMARY "print the version"
#define SETTINGS_SUMMARY "the settings of the agent, as lines of its configuration file"
#define ENGINE_SUMMARY "the settings of the SWIM protocol, for `selkie sim --set`"

/* ---- Help ---- */

static void print_row(FILE *out, const char *name, const char *text) {
    fprintf(out, "  %-14s %s\n", name, text);
}

static void print_commands(FILE *out) {
    fprintf(out, "usage: selkie COMMAND [...]\n");
    fprintf(out, "selkie provides cluster membership, service discovery and leader election, without servers.\n");
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        if (i == 0 || commands[i].task != commands[i - 1].task) {
            fprintf(out, "\n%s\n", task_titles[commands[i].task]);
        }
        print_row(out, commands[i].command->name, commands[i].command->summary);
    }
    fprintf(out, "\nGet help\n");
    print_row(out, "help [TOPIC]", HELP_SUMMARY);
    print_row(out, "version", VERSION_SUMMARY);
    fprintf(out, "\nTopics besides the commands\n");
#ifdef SELKIE_AGENT
    print_row(out, "settings", SETTINGS_SUMMARY);
#endif
    print_row(out, "engine", ENGINE_SUMMARY);
    fprintf(out, "\nThe manual begins at %s/docs/README.md\n", manual_directory());
}

/* NULL: there is none. */
static const struct command *find(const char *name) {
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        if (strcmp(commands[i].command->name, name) == 0) {
            return commands[i].command;
        }
    }
    return NULL;
}

/* `kind`: "command" or "topic". `others`: those that are not in the table; end with NULL. */
static int refuse(const char *name, const char *kind, const char *const *others) {
    struct error error;
    struct suggestion suggestion = suggestion_for(name);
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        suggestion_add(&suggestion, commands[i].command->name);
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

/* ---- Completion ---- */

#ifdef SELKIE_AGENT
static void offer_commands(const struct completion *completion) {
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        completion_offer(completion, commands[i].command->name, commands[i].command->summary);
    }
}

/* The arguments are "--complete WORD...". */
static int complete(int argc, char **argv) {
    const struct completion last = {.word = argv[argc - 1], .typed = argv[argc - 1]};
    if (argc == 2) {
        offer_commands(&last);
        completion_offer(&last, "help", HELP_SUMMARY);
        completion_offer(&last, "version", VERSION_SUMMARY);
        return EXIT_SUCCESS;
    }
    if (argc == 3 && strcmp(argv[1], "help") == 0) {
        offer_commands(&last);
        completion_offer(&last, "settings", SETTINGS_SUMMARY);
        completion_offer(&last, "engine", ENGINE_SUMMARY);
        return EXIT_SUCCESS;
    }
    const struct command *command = find(argv[1]);
    if (command == NULL) {
        return EXIT_SUCCESS;
    }
    /* Only a command's `main` knows all its flags. It takes "NAME --complete WORD...". */
    char *flag = argv[0];
    argv[0] = argv[1];
    argv[1] = flag;
    if (command == &agent_command || command == &validate_command) {
        return complete_command(command, &agent_settings, argc, argv);
    }
    client_set_completer(complete_command);
    return command->main(command, argc, argv);
}
#endif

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
#ifdef SELKIE_AGENT
    if (completion_is_requested(argc, argv)) {
        return complete(argc - 1, argv + 1);
    }
#endif
    const char *name = argv[1];
    if (strcmp(name, "help") == 0 || strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0) {
        return help(argc - 1, argv + 1);
    }
    if (strcmp(name, "version") == 0 || strcmp(name, "--version") == 0) {
        return version(argc - 1, argv + 1);
    }
    if (name[0] == '-' && argc > 2) {
        fputs("selkie: flags follow the command, as in `selkie members --socket PATH`\n", stderr);
        return EXIT_USAGE;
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
