/* Fuzzes all that configures an agent: its configuration file, flags, environment variables, key file and token file.
 * What is refused gets one line that says why. What is accepted is read the same again, and can be used. The first byte
 * of the input chooses the source (enum source); any other byte means a key file. The first error ends
 * the reading, so a line "---" starts anew. */
#include <sodium.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/address_text.h"
#include "agent/checks/target.h"
#include "agent/events/event.h"
#include "agent/programs/invocation.h"
#include "agent/settings/handler.h"
#include "agent/settings/key_file.h"
#include "agent/settings/options.h"
#include "agent/settings/origins.h"
#include "agent/settings/token.h"
#include "cli/arguments.h"
#include "cli/config_file.h"
#include "cli/text_file.h"
#include "fuzz/input.h"

enum { FILE_MOST = 65536, LINES_MAX = 100 };
enum source { CONFIG = 'c', FLAGS = 'f', ENVIRONMENT = 'e', TOKEN = 't' };

extern char **environ;

static void must_be_one_line(const struct error *error) {
    FUZZ_MUST(error->text[0] != '\0');
    for (const char *at = error->text; *at != '\0'; at++) {
        FUZZ_MUST((unsigned char)*at >= ' ' && *at != 0x7f);
    }
}

static void must_explain(const struct error *error) {
    FUZZ_MUST(strncmp(error->text, "file", 4) == 0 && strlen(error->text) > 8);
    must_be_one_line(error);
}

/* As text_file_read does, but from memory. */
static char *read_text(const struct input *input, struct error *error) {
    static char room[FILE_MOST];
    size_t size = input->left < sizeof room ? input->left : sizeof room;
    if (size == 0) {
        return (char *)calloc(1, 1);
    }
    memcpy(room, input->next, size);
    FILE *file = fmemopen(room, size, "r");
    FUZZ_MUST(file);
    char *text = text_file_read_from(file, "file", error);
    (void)fclose(file);
    return text;
}

/* ---- Using what was accepted ---- */

static void use_command(const char *command, bool for_serf) {
    struct invocation invocation = invocation_make(command, for_serf);
    char *redacted = invocation_redact(&invocation, command);
    FUZZ_MUST(invocation.words[0] != NULL && strpbrk(invocation.name, " \t=?") == NULL);
    FUZZ_MUST(strlen(redacted) <= strlen(command));
    (void)invocation_check(&invocation);
    free(redacted);
    invocation_free(&invocation);
}

static void use_handler(const char *text, bool for_serf) {
    static const struct agent_event event_count[] = {
        {.kind = "member-join", .member = {.tags = "zone=a\0role=web\0"}},
        {.kind = "service-failing", .member = {.tags = ""}, .instance.data.service = "web"},
        {.kind = "event", .serf_kind = "user", .member = {.tags = ""}, .name = "deploy"},
        {.kind = "leader", .member = {.tags = ""}, .is_about_leader = true}};
    for (size_t i = 0; i < sizeof event_count / sizeof *event_count; i++) {
        const char *program = handler_match(text, &event_count[i]);
        FUZZ_MUST(program == NULL || program == handler_program(text));
        (void)handler_names_kind(text, event_count[i].kind);
    }
    use_command(handler_program(text), for_serf);
}

static void use_check(const char *text) {
    struct target target;
    struct error error;
    FUZZ_MUST(target_read(&target, check_target(text), &error));
    if (target.kind == CHECK_PROGRAM) {
        use_command(target.program, false);
    }
}

static void use_seeds(const struct agent_options *options) {
    const struct seed_commands *commands = &options->seed_commands;
    const char *rest = options->seeds, *seed;
    char line[SEEDS_SIZE + 50];
    for (size_t length; (seed = address_text_next(&rest, &length)) != NULL;) {
        snprintf(line, sizeof line, "%.*s: host: not found", (int)length, seed);
        char *explained = seed_commands_explain(commands, line);
        FUZZ_MUST(strncmp(explained, "find:", strlen("find:")) != 0);
        free(explained);
        free(seed_commands_as_given(commands, seed));
    }
}

static void use_options(const struct agent_options *options) {
    TEXT_LIST_EACH (text, &options->handlers) {
        use_handler(text, options->serf_handlers);
    }
    TEXT_LIST_EACH (text, &options->checks.lines) {
        use_check(text);
    }
    for (size_t i = 0; i < options->client_sockets.count; i++) {
        const struct client_socket_setting *socket = &options->client_sockets.items[i];
        const bool has_services = client_socket_allows_service(socket, NULL);
        FUZZ_MUST(!selkie_rights_allow(socket->rights, "store:x"));
        FUZZ_MUST(has_services || !client_socket_allows_service(socket, "web"));
    }
    use_seeds(options);
}

/* ---- The configuration ---- */

static bool read_config(struct agent_options *options, const char *text, struct error *error) {
    agent_options_free(options);
    memset(options, 0, sizeof *options);
    options->source = SOURCE_FILE;
    return config_file_parse(text, "file", &agent_settings, options, error);
}

static void try_config(const char *text) {
    static struct agent_options first, second;
    struct error error = {0};
    bool good = read_config(&first, text, &error);
    FUZZ_MUST(good == (error.text[0] == '\0'));
    if (!good) {
        must_explain(&error);
        return;
    }
    FUZZ_MUST(read_config(&second, text, &error));
    FUZZ_MUST(!agent_options_difference(&first, &second, NULL));
    FUZZ_MUST(strcmp(first.seeds, second.seeds) == 0 && strcmp(first.key, second.key) == 0);
    FUZZ_MUST(memcmp(first.tags.text, second.tags.text, sizeof first.tags.text) == 0);
    FUZZ_MUST(tag_text_equal(text_list_first(&first.handlers), text_list_first(&second.handlers)));
    use_options(&first);
}

/* ---- Flags and the environment ---- */

/* Returns how many there are. NULL follows the last one. */
static int split_lines(char *text, char *lines[LINES_MAX + 1]) {
    int count = 0;
    for (char *rest, *line = strtok_r(text, "\n", &rest); line != NULL && count < LINES_MAX;
         line = strtok_r(NULL, "\n", &rest)) {
        lines[count++] = line;
    }
    lines[count] = NULL;
    return count;
}

/* The input must not choose a file for the agent to read. */
static bool names_config_file(int argc, char **argv) {
    struct arguments arguments;
    struct error ignored;
    bool does = getenv("SELKIE_CONFIG") != NULL;
    (void)arguments_parse(&arguments, &agent_settings, argc, argv, &ignored);
    for (size_t i = 0; i < arguments.flag_count; i++) {
        does = does || strcmp(arguments.flags[i].found.setting->name, "config") == 0;
    }
    arguments_free(&arguments);
    return does;
}

static void try_command_line(int argc, char **argv, char **variables) {
    static struct agent_options options;
    struct error error = {0};
    char **inherited = environ;
    environ = variables;
    if (!names_config_file(argc, argv)) {
        struct origins origins = {.count = 0};
        if (agent_options_read(&options, argc, argv, &origins, &error)) {
            use_options(&options);
        } else {
            must_be_one_line(&error);
        }
        agent_options_free(&options);
        origins_free(&origins);
    }
    environ = inherited;
}

/* Each line is an argument, or a variable. */
static void try_lines(char *text, enum source source) {
    char *argv[1 + LINES_MAX + 1] = {"agent"}, *variables[LINES_MAX + 1] = {NULL};
    int count = split_lines(text, source == FLAGS ? argv + 1 : variables);
    try_command_line(source == FLAGS ? 1 + count : 1, argv, variables);
}

/* ---- The HTTP token ---- */

static void try_token(const char *text) {
    static const struct cluster_keys keys = {.count = 1};
    char path[] = "/tmp/selkie-token-XXXXXX", field[HTTP_TOKEN_SIZE + 10];
    static struct agent_options options;
    struct http_tokens tokens;
    const char *token = tokens.full;
    struct error error = {0};
    int file = mkstemp(path);
    FUZZ_MUST(file >= 0 && write(file, text, strlen(text)) == (ssize_t)strlen(text) && close(file) == 0);
    memcpy(options.http_token, path, sizeof path);
    bool good = http_tokens_read(&options, &keys, &tokens, &error);
    (void)unlink(path);
    if (!good) {
        must_be_one_line(&error);
        return;
    }
    snprintf(field, sizeof field, "Bearer %s", token);
    FUZZ_MUST(http_token_matches(token, field) && !http_token_matches("", field));
    field[strlen(field) - 1] = '\0';
    FUZZ_MUST(!http_token_matches(token, field));
}

/* ---- Keys ---- */

static void try_keys(char *text) {
    struct cluster_keys keys, again;
    struct error error = {0};
    char line[2 * SELKIE_KEY_SIZE + 1];
    if (!key_file_parse(text, "file", &keys, &error)) {
        must_explain(&error);
        return;
    }
    FUZZ_MUST(keys.count > 0 && keys.count <= SELKIE_KEYS_MAX);
    for (size_t i = 0; i < keys.count; i++) {
        sodium_bin2hex(line, sizeof line, keys.bytes + i * SELKIE_KEY_SIZE, SELKIE_KEY_SIZE);
        FUZZ_MUST(key_file_parse(line, "file", &again, &error) && again.count == 1);
        FUZZ_MUST(memcmp(again.bytes, keys.bytes + i * SELKIE_KEY_SIZE, SELKIE_KEY_SIZE) == 0);
    }
}

static void try_source(unsigned source, char *text) {
    if (source == CONFIG) {
        try_config(text);
    } else if (source == FLAGS || source == ENVIRONMENT) {
        try_lines(text, (enum source)source);
    } else if (source == TOKEN) {
        try_token(text);
    } else {
        try_keys(text);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static const char separator[] = "\n---\n";
    struct input input = {bytes, size};
    struct error error = {0};
    unsigned source = input_u8(&input);
    char *text = read_text(&input, &error);
    if (!text) {
        must_explain(&error);
        return 0;
    }
    for (const char *rest = text, *end = text; end != NULL; rest = end != NULL ? end + strlen(separator) : NULL) {
        end = strstr(rest, separator);
        char *part = end != NULL ? strndup(rest, (size_t)(end - rest)) : strdup(rest);
        FUZZ_MUST(part != NULL);
        try_source(source, part);
        free(part);
    }
    free(text);
    return 0;
}
