/* `selkie validate`: checks settings without an agent.
 *
 * It takes the first steps of the agent's own startup, so that the two cannot disagree. Its member gets a free port and
 * no files, never joins, and the event loop never runs: nothing is sent, written or started. */
#include "agent/commands.h"
#include "agent/settings/address_text.h"
#include "agent/settings/member.h"
#include "agent/settings/programs.h"
#include "agent/start.h"
#include "cli/help.h"
#include "cli/memory.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* What packaging/systemd/selkie.service.in reads. */
#define PACKAGED_FILE "/etc/selkie/agent.conf"
#define PACKAGED_DIRECTORY "/etc/selkie/conf.d"

/* ---- Seeds ---- */

static uint64_t stopped_clock(void *context) {
    (void)context;
    return 1;
}

static int drop_datagram(void *context, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)context, (void)to, (void)bytes, (void)size;
    return 0;
}

static void drop_lookup(void *context, uint32_t lookup, const char *name) {
    (void)context, (void)lookup, (void)name;
}

/* A node contacts its seeds as soon as it gets them, so they are given to a node without a network. */
static bool check_seeds(struct agent *agent, struct error *error) {
    static const struct selkie_host host = {
        .struct_size = sizeof host, .now = stopped_clock, .send = drop_datagram, .look_up = drop_lookup};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
    int failed = selkie_inet_parse(&options.address, "127.0.0.1:7946") ? selkie_node_new(&agent->member.node, &options)
                                                                       : SELKIE_NODE_E_INVALID;
    bool good = failed == 0 ? member_set_seeds(agent, agent->options.seeds, error)
                            : error_set(error, "%s", selkie_node_strerror(failed));
    if (!good) {
        error_prefix(error, "--join: ");
    }
    selkie_node_free(agent->member.node);
    agent->member.node = NULL;
    return good;
}

/* ---- Addresses ---- */

/* Ports are not checked, because a running agent holds them. */
static bool check_local(const char *setting, const char *addresses, struct error *error) {
    const char *item;
    size_t length;
    bool good = true;
    while (good && (item = address_text_next(&addresses, &length)) != NULL) {
        char *text = memory_copy_part(item, length);
        struct selkie_inet address;
        good = address_text_read(text, 0, &address, error);
        if (good && !selkie_inet_is_unspecified(&address)) {
            selkie_inet_set_port(&address, 0);
            int file = selkie_inet_open(&address);
            good = file >= 0 ? close(file) == 0 : error_set(error, "this machine has no such address");
        }
        if (!good) {
            error_prefix(error, "--%s %s: ", setting, text);
        }
        free(text);
    }
    return good;
}

/* ":0" keeps the default IP address. */
static void bind_to_free_port(char bind[ADDRESS_SIZE + 4], const char *given) {
    const char *port = address_text_port(given);
    int length = port != NULL ? (int)(port - 1 - given) : (int)strlen(given);
    bool is_bare_v6 = given[0] != '[' && memchr(given, ':', (size_t)length) != NULL;
    snprintf(bind, ADDRESS_SIZE + 4, is_bare_v6 ? "[%.*s]:0" : "%.*s:0", length, given);
}

/* ---- Files ---- */

static bool check_state_file(const char *setting, const char *path, struct error *error) {
    struct stat about;
    if (path[0] == '\0' || (stat(path, &about) != 0 && errno == ENOENT)) {
        return true;
    }
    if (access(path, R_OK) != 0) {
        return error_set(error, "--%s %s: %s", setting, path, strerror(errno));
    }
    return S_ISREG(about.st_mode) || error_set(error, "--%s %s: a regular file is expected", setting, path);
}

/* Only a notice: systemd or a container runtime may create the directory when it starts the agent. */
static void check_directory(const char *setting, const char *path, struct origins *origins) {
    char *copy = memory_copy(path);
    const char *directory = dirname(copy);
    struct error message;
    if (access(directory, F_OK) != 0 && errno == ENOENT) {
        error_set(&message, "--%s: the directory %s must exist when the agent starts", setting, directory);
        origins_locate(origins, &message);
        origins_add_notice(origins, SELKIE_LOG_WARNING, &message);
    }
    free(copy);
}

static void check_directories(const struct agent_options *options, struct origins *origins) {
    char usual[SOCKET_PATH_SIZE];
    control_socket_default(usual);
    if (strcmp(options->socket, usual) != 0) {
        check_directory("socket", options->socket, origins);
    }
    check_directory("snapshot", options->snapshot, origins);
    check_directory("kv-file", options->kv.file, origins);
}

/* ---- All checks ---- */

static bool check_startup(struct agent *agent, struct origins *origins, struct error *error) {
    struct agent_options *options = &agent->options;
    char bind[ADDRESS_SIZE + 4];
    options->log = (struct log){.level = SELKIE_LOG_WARNING, .format = LOG_TEXT};
    check_directories(options, origins);
    bool good = check_state_file("snapshot", options->snapshot, error) &&
                check_state_file("kv-file", options->kv.file, error) && check_seeds(agent, error);
    options->snapshot[0] = options->kv.file[0] = '\0';
    bind_to_free_port(bind, options->bind);
    int failed = uv_loop_init(&agent->loop);
    if (failed != 0 || (failed = selkie_uv_init(&agent->loop, &agent->member)) != 0) {
        return error_set(error, "%s", uv_strerror(failed));
    }
    agent->member.data = agent;
    good = good && start_member(agent, NULL, bind, error) &&
           http_token_read(options->http_token, &agent->keys, agent->http_token, error) &&
           check_local("http", options->http, error) && check_local("dns", options->dns, error);
    if (!good) {
        origins_locate(origins, error);
    }
    return good && programs_check(options, NULL, origins, error);
}

/* ---- The command ---- */

/* The command line for the agent. */
struct command_line {
    char **argv;
    int argc;
};

static void add_config(struct command_line *line, char *path) {
    static char flag[] = "--config";
    line->argv[line->argc++] = flag;
    line->argv[line->argc++] = path;
}

/* Each word becomes a --config. The caller frees the array. */
static struct command_line translate(const struct arguments *arguments, int argc, char **argv) {
    static char file[] = PACKAGED_FILE, directory[] = PACKAGED_DIRECTORY;
    struct command_line line = {memory_zeroed(2 * (size_t)argc + 4, sizeof *line.argv), 0};
    size_t word = 0;
    for (int i = 0; i < argc; i++) {
        if (word < arguments->word_count && arguments->words[word].text == argv[i]) {
            add_config(&line, argv[i]);
            word++;
        } else if (strcmp(argv[i], "--") != 0) {
            line.argv[line.argc++] = argv[i];
        }
    }
    if (line.argc == 1 && getenv("SELKIE_CONFIG") == NULL) {
        add_config(&line, file);
        if (access(directory, F_OK) == 0) {
            add_config(&line, directory);
        }
    }
    return line;
}

static int validate(const struct command *command, struct command_line line, struct error *error) {
    static struct agent agent; /* too large for the stack */
    struct origins origins = {.count = 0};
    int code = EXIT_USAGE;
    if (agent_options_read(&agent.options, line.argc, line.argv, &origins, error)) {
        code = agent.options.help || check_startup(&agent, &origins, error) ? EXIT_SUCCESS : EXIT_FAILURE;
    }
    for (size_t i = 0; i < origins.notice_count; i++) {
        const struct notice *notice = &origins.notices[i];
        fprintf(stderr, "selkie validate: %s: %s\n", log_level_names[notice->level], notice->message.text);
        if (notice->level == SELKIE_LOG_ERROR && code == EXIT_SUCCESS) {
            error_set(error, "the agent would start, but not all of its settings would work");
            code = EXIT_FAILURE;
        }
    }
    if (code == EXIT_SUCCESS && agent.options.help) {
        help_print_command(stdout, command, &agent_settings);
    } else if (code == EXIT_SUCCESS) {
        printf("the settings are valid\n");
    }
    origins_free(&origins);
    return code;
}

static int validate_main(const struct command *command, int argc, char **argv) {
    struct arguments arguments;
    struct error error = {""};
    int code = EXIT_USAGE;
    if (arguments_parse(&arguments, &agent_settings, argc, argv, &error)) {
        struct command_line line = translate(&arguments, argc, argv);
        code = validate(command, line, &error);
        free(line.argv);
    }
    arguments_free(&arguments);
    if (code != EXIT_SUCCESS) {
        fprintf(stderr, "selkie validate: %s\n", error.text);
    }
    return code;
}

const struct command validate_command = {
    .name = "validate",
    .summary = "check settings without an agent",
    .main = validate_main,
    .words = "[FLAG...] [PATH...]",
    .description =
        "Checks what `selkie agent` would check at startup on this machine, except whether its ports are free, and\n"
        "that handlers and other programs can run. It changes nothing and sends nothing. Each PATH is a file or a\n"
        "directory, as for --config. Without arguments, it checks " PACKAGED_FILE " and " PACKAGED_DIRECTORY ".\n"};
