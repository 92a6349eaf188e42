/* Fuzzes what other members answer to the queries of commands. A thread plays the local agent, which is trusted, and
 * relays the answers of two members. No command crashes, or prints a control character that a member sent.
 *
 * The first byte of the input chooses the command, and a line "---" separates the two answers. */
#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "commands/client.h"
#include "commands/commands.h"
#include "commands/credential_view.h"
#include "fuzz/input.h"

enum { WORDS_MAX = 4, MEMBERS = 2 };

static const struct command_line {
    const struct command *command;
    char *words[WORDS_MAX + 1];
} command_lines[] = {{&query_command, {"query", "uptime"}},
                     {&services_command, {"services"}},
                     {&rtt_command, {"rtt", "--from", "a"}},
                     {&keys_command, {"keys"}},
                     {&credentials_command, {"credentials", "--check"}}};

/* The response to every GET. */
static const char cluster[] =
    "{\"members\": [{\"name\": \"self\", \"address\": \"10.0.0.9:1\", \"status\": \"alive\", \"self\": true},"
    "{\"name\": \"a\", \"address\": \"10.0.0.1:1\", \"status\": \"alive\", \"self\": false},"
    "{\"name\": \"b\", \"address\": \"10.0.0.2:1\", \"status\": \"alive\", \"self\": false}],"
    "\"services\": [{\"name\": \"web\", \"state\": \"failing\", \"passing\": false, \"reason\": null, \"self\": false,"
    "\"member\": \"a\", \"member_address\": \"10.0.0.1:1\"}]}";

/* ---- The agent ---- */

struct mock_agent {
    struct sockaddr_un address;
    int listener;
    const char *answers[MEMBERS]; /* NULL: the member is silent */
};

static void print_replies(FILE *out, const struct mock_agent *agent) {
    static const char *const names[MEMBERS] = {"a", "b"}, *const addresses[MEMBERS] = {"10.0.0.1:1", "10.0.0.2:1"};
    fputs("HTTP/1.1 200 OK\r\n\r\n", out);
    for (size_t i = 0; i < MEMBERS; i++) {
        json_t *reply = json_object();
        json_put(reply, "reply", json_string(agent->answers[i] != NULL ? "answer" : "silent"));
        json_put(reply, "name", json_string(names[i]));
        json_put(reply, "address", json_string(addresses[i]));
        if (agent->answers[i] != NULL) {
            json_put(reply, "answer", json_bytes(agent->answers[i], strlen(agent->answers[i])));
        }
        char *line = json_line(reply);
        fprintf(out, "%s\n", line);
        free(line);
    }
    fputs("{\"reply\": \"end\"}\n", out);
}

/* Returns false for a client that sends nothing, which is the signal to stop. */
static bool serve_client(const struct mock_agent *agent) {
    char request[4096];
    int client = accept(agent->listener, NULL, NULL);
    FILE *out = fdopen(client, "w");
    FUZZ_MUST(out != NULL);
    bool has_request = read(client, request, sizeof request) > 0;
    if (has_request && request[0] == 'G') {
        fprintf(out, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n%s", strlen(cluster), cluster);
    } else if (has_request) {
        print_replies(out, agent);
    }
    (void)fflush(out);
    (void)shutdown(client, SHUT_WR);
    while (read(client, request, sizeof request) > 0) { /* closing before the command has would reset the connection */
    }
    (void)fclose(out);
    return has_request;
}

static void *serve(void *agent) {
    while (serve_client(agent)) {
    }
    return NULL;
}

static pthread_t start_agent(struct mock_agent *agent) {
    pthread_t thread;
    agent->address.sun_family = AF_UNIX;
    snprintf(agent->address.sun_path, sizeof agent->address.sun_path, "/tmp/selkie-answers-%ld.sock", (long)getpid());
    (void)unlink(agent->address.sun_path);
    agent->listener = socket(AF_UNIX, SOCK_STREAM, 0);
    FUZZ_MUST(bind(agent->listener, (struct sockaddr *)&agent->address, sizeof agent->address) == 0);
    FUZZ_MUST(listen(agent->listener, 1) == 0 && pthread_create(&thread, NULL, serve, agent) == 0);
    return thread;
}

static void stop_agent(const struct mock_agent *agent, pthread_t thread) {
    int client = socket(AF_UNIX, SOCK_STREAM, 0);
    FUZZ_MUST(connect(client, (const struct sockaddr *)&agent->address, sizeof agent->address) == 0);
    close(client);
    FUZZ_MUST(pthread_join(thread, NULL) == 0);
    close(agent->listener);
    (void)unlink(agent->address.sun_path);
}

/* ---- The command ---- */

/* As client_main does, which would also print the error. */
static void execute(const struct command_line *line, const char *socket_path) {
    const struct command *command = line->command;
    const struct setting_groups settings = {command->name, &command->flags, command->flags.settings != NULL ? 1 : 0,
                                            NULL};
    struct client_options *options = command->options;
    struct arguments arguments;
    struct error error = {0};
    int count = 0;
    while (line->words[count] != NULL) {
        count++;
    }
    FUZZ_MUST(snprintf(options->socket, sizeof options->socket, "%s", socket_path) < (int)sizeof options->socket);
    FUZZ_MUST(arguments_parse(&arguments, &settings, count, (char **)line->words, &error));
    FUZZ_MUST(arguments_read_flags(&arguments, options, &error));
    int code = command->run(options, &arguments, &error);
    FUZZ_MUST(code == EXIT_SUCCESS || code == EXIT_FAILURE);
    arguments_free(&arguments);
}

static void must_print_plain_text(const struct command_line *line, const char *socket_path) {
    FILE *printed = tmpfile();
    int terminal = dup(STDOUT_FILENO);
    FUZZ_MUST(printed != NULL && terminal >= 0 && dup2(fileno(printed), STDOUT_FILENO) >= 0);
    execute(line, socket_path);
    FUZZ_MUST(fflush(stdout) == 0 && dup2(terminal, STDOUT_FILENO) >= 0 && close(terminal) == 0);
    FUZZ_MUST(fseek(printed, 0, SEEK_SET) == 0);
    for (int c; (c = getc(printed)) != EOF;) {
        FUZZ_MUST((c >= ' ' && c != 0x7f) || c == '\n');
    }
    (void)fclose(printed);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static const char separator[] = "\n---\n";
    struct input input = {bytes, size};
    const struct command_line *line = &command_lines[input_u8(&input) % (sizeof command_lines / sizeof *command_lines)];
    char *text = input_text(&input), *second = strstr(text, separator);
    if (second != NULL) {
        *second = '\0';
        second += strlen(separator);
    }
    json_decref(credential_answer_holder(text, "web-1")); /* of `selkie revoke`, which needs a signed revocation */
    struct mock_agent agent = {.answers = {text, second}};
    (void)signal(SIGPIPE, SIG_IGN); /* a command may stop reading before the agent has written all */
    pthread_t thread = start_agent(&agent);
    must_print_plain_text(line, agent.address.sun_path);
    stop_agent(&agent, thread);
    free(text);
    return 0;
}
