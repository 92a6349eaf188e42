#include "commands/demo_agents.h"

#include "agent/dns/message.h"
#include "agent/settings/key_file.h"
#include "cli/platform/processes.h"
#include "cli/text_file.h"
#include "commands/member_list.h"
#include "selkie/schedule.h"
#include "selkie/selkie.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#define START_TIMEOUT SELKIE_S(20)
#define START_POLL_MS 10

enum { ARGUMENTS_MAX = 20 + DEMO_FLAGS_MAX };

static const char *const names[DEMO_AGENT_COUNT] = {"ann", "bob", "cat", "dan", "eve"};

extern char **environ;

volatile sig_atomic_t demo_interrupted;

/* ---- Processes ---- */

/* The path of a file in the demo's directory. */
static void path_of(const struct demo_agents *demo, char *path, size_t size, const char *name, const char *suffix) {
    snprintf(path, size, "%s/%s%s", demo->directory, name, suffix);
}

/* The settings and the directories of the user's own agent do not concern the demo. */
static void clear_environment(void) {
    (void)unsetenv("STATE_DIRECTORY");
    (void)unsetenv("RUNTIME_DIRECTORY");
    for (char **variable = environ; *variable != NULL;) {
        char name[80];
        if (strncmp(*variable, "SELKIE_", strlen("SELKIE_")) == 0) {
            snprintf(name, sizeof name, "%.*s", (int)strcspn(*variable, "="), *variable);
            (void)unsetenv(name);
        } else {
            variable++;
        }
    }
}

[[noreturn]]
static void execute(const char *program, const char *const *arguments, const char *log, pid_t parent) {
    process_die_with_parent(); /* on Linux, no agent is left even after SIGKILL for the demo */
    int file = open(log, O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (getppid() != parent || file < 0 || dup2(file, STDOUT_FILENO) < 0 || dup2(file, STDERR_FILENO) < 0) {
        _exit(1);
    }
    (void)setsid(); /* Ctrl-C is for the demo */
    execv(program, (char *const *)arguments);
    perror(program);
    _exit(1);
}

pid_t demo_agents_spawn(const struct demo_agents *demo, const struct demo_agent *agent, const char *const *arguments) {
    char log[128];
    path_of(demo, log, sizeof log, agent->name, ".log");
    fflush(NULL);
    const pid_t parent = getpid(), child = fork();
    if (child == 0) {
        execute(demo->program, arguments, log, parent);
    }
    return child;
}

static pid_t spawn_agent(const struct demo_agents *demo, const struct demo_agent *agent, const char *seeds) {
    char key[128], token[128];
    path_of(demo, key, sizeof key, "cluster", ".key");
    path_of(demo, token, sizeof token, "http", ".token");
    const char *arguments[ARGUMENTS_MAX + 1] = {"selkie", "agent",  "--name",       agent->name, "--key",
                                                key,      "--bind", agent->address, "--socket",  agent->client.socket};
    size_t count = 0;
    while (arguments[count] != NULL) {
        count++;
    }
    arguments[count++] = "--profile=local";
    arguments[count++] = "--dns=127.0.0.1:0";
    arguments[count++] = "--service=" DEMO_SERVICE ":8080";
    /* Otherwise a busy machine could keep a healthy agent out of DNS for the rest of the demo. */
    arguments[count++] = "--never-impaired";
    if (seeds[0] != '\0') {
        arguments[count++] = "--join";
        arguments[count++] = seeds;
    }
    if (agent == &demo->agents[ANN] && demo->token[0] != '\0') {
        arguments[count++] = "--http=127.0.0.1:0";
        arguments[count++] = "--http-token";
        arguments[count++] = token;
    }
    for (size_t i = 0; agent->flags != NULL && agent->flags[i] != NULL; i++) {
        arguments[count++] = agent->flags[i];
    }
    return demo_agents_spawn(demo, agent, arguments);
}

/* Lists the running agents as seeds. */
static void format_seeds(const struct demo_agents *demo, char *seeds, size_t size) {
    snprintf(seeds, size, "%s", "");
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        size_t length = strlen(seeds);
        if (demo->agents[i].process > 0) {
            snprintf(seeds + length, size - length, "%s%s", length > 0 ? "," : "", demo->agents[i].address);
        }
    }
}

/* Cuts the final newline off the text. */
static const char *last_line(char *text) {
    char *newline = strrchr(text, '\n');
    if (newline != NULL && newline[1] == '\0') {
        *newline = '\0';
        newline = strrchr(text, '\n');
    }
    return newline != NULL ? newline + 1 : text;
}

/* The agent's error is the last line of its log, which the demo is about to delete. */
static void explain_failed_start(const struct demo_agents *demo, const struct demo_agent *agent, int status,
                                 struct error *error) {
    char path[128];
    path_of(demo, path, sizeof path, agent->name, ".log");
    char *log = text_file_read(path, error);
    if (WIFSIGNALED(status)) {
        error_set(error, "%s", strsignal(WTERMSIG(status)));
    } else if (log != NULL) {
        error_set(error, "%s", log[0] != '\0' ? last_line(log) : "its log is empty");
    }
    error_prefix(error, "%s failed to start: ", agent->name);
    free(log);
}

/* Ask the agent for its addresses until it answers. */
static bool wait_for_address(const struct demo_agents *demo, struct demo_agent *agent, struct error *error) {
    struct client_options client = agent->client;
    client.wait_s = 2; /* a signal does not end a request */
    const uint64_t deadline = selkie_clock_us() + START_TIMEOUT;
    int status = 0;
    while (selkie_clock_us() < deadline) {
        if (demo_interrupted) {
            return error_set(error, "interrupted");
        }
        int code;
        json_t *answer = client_request(&client, "GET", "/v1/agent", NULL, &code, error);
        if (answer != NULL) {
            snprintf(agent->address, sizeof agent->address, "%s", json_text_of(answer, "address"));
            snprintf(agent->http, sizeof agent->http, "%s", json_text_of(answer, "http"));
            const char *dns = json_string_value(json_array_get(json_object_get(answer, "dns"), 0));
            const bool serves_dns = dns != NULL && selkie_inet_parse(&agent->dns, dns);
            json_decref(answer);
            if (!serves_dns) {
                return error_set(error, "%s does not serve DNS", agent->name);
            }
            return true;
        }
        if (waitpid(agent->process, &status, WNOHANG) != 0) {
            agent->process = 0;
            break;
        }
        uv_sleep(START_POLL_MS);
    }
    explain_failed_start(demo, agent, status, error);
    return false;
}

bool demo_agents_start(struct demo_agents *demo, size_t which, struct error *error) {
    struct demo_agent *agent = &demo->agents[which];
    char seeds[500];
    format_seeds(demo, seeds, sizeof seeds);
    agent->process = spawn_agent(demo, agent, seeds);
    if (agent->process < 0) {
        agent->process = 0;
        return error_set(error, "cannot start an agent: %s", strerror(errno));
    }
    return wait_for_address(demo, agent, error);
}

void demo_agents_signal(struct demo_agents *demo, size_t which, int number) {
    struct demo_agent *agent = &demo->agents[which];
    if (agent->process <= 0) {
        return;
    }
    (void)kill(agent->process, number);
    agent->is_frozen = number == SIGSTOP;
    if (number == SIGKILL || number == SIGTERM) {
        (void)waitpid(agent->process, NULL, 0);
        agent->process = 0;
    }
}

/* ---- What the agents see ---- */

bool demo_agent_can_respond(const struct demo_agent *agent) {
    return agent->process > 0 && !agent->is_frozen;
}

static void poll_agent(struct demo_agents *demo, struct demo_agent *agent) {
    struct error error;
    int code;
    size_t i;
    const json_t *member;
    json_t *members = member_list_get(&agent->client, &code, &error);
    memset(agent->sees, 0, sizeof agent->sees);
    json_array_foreach(members, i, member) {
        for (size_t other = 0; other < DEMO_AGENT_COUNT; other++) {
            if (strcmp(json_text_of(member, "address"), demo->agents[other].address) == 0) {
                snprintf(agent->sees[other], DEMO_STATUS_SIZE, "%s", json_text_of(member, "status"));
            }
        }
    }
    json_decref(members);
}

enum {
    DNS_TIMEOUT_MS = 200,
    DNS_UDP_SIZE = 512,
    DNS_QUERY_SIZE = DNS_QUESTION_AT + sizeof DEMO_SERVICE_DOMAIN + 1 + 4, /* header, name, type and class */
    DNS_QUESTION_COUNT_AT = 5,                                             /* the low bytes of the header's counts */
    DNS_ANSWER_COUNT_AT = 7,
    SRV_LENGTH_AT = 11, /* in a record whose owner is a compression pointer: the low byte of the length of its data */
    SRV_DATA_AT = 12,
    SRV_TARGET_AT = 18
};

/* Asks for SRV records, because they name the agents, whose IP addresses are all the same. Returns the size of the
 * response, or -1. */
static ssize_t query_service(const struct selkie_inet *server, uint8_t response[DNS_UDP_SIZE]) {
    uint8_t query[DNS_QUESTION_AT + DNS_NAME_SIZE] = {[DNS_QUESTION_COUNT_AT] = 1};
    (void)dns_write_name(query + DNS_QUESTION_AT, DEMO_SERVICE_DOMAIN);
    query[DNS_QUERY_SIZE - 3] = DNS_SRV;
    query[DNS_QUERY_SIZE - 1] = DNS_CLASS_IN;
    struct sockaddr_storage to;
    const socklen_t to_size = selkie_inet_to_sockaddr(server, AF_INET, &to);
    /* Each query has its own socket, so a late response to an earlier query is never read. */
    struct pollfd reader = {.fd = socket(AF_INET, SOCK_DGRAM, 0), .events = POLLIN};
    if (reader.fd < 0) {
        return -1;
    }
    ssize_t size = -1;
    const bool is_sent =
        connect(reader.fd, (struct sockaddr *)&to, to_size) == 0 && send(reader.fd, query, DNS_QUERY_SIZE, 0) > 0;
    if (is_sent && poll(&reader, 1, DNS_TIMEOUT_MS) == 1) {
        size = recv(reader.fd, response, DNS_UDP_SIZE, MSG_DONTWAIT);
    }
    (void)close(reader.fd);
    return size;
}

/* Returns true if the target of an SRV record in the response begins with this label. */
static bool has_target(const uint8_t *response, size_t size, const char *label) {
    const size_t length = strlen(label);
    size_t at = DNS_QUERY_SIZE;
    for (unsigned i = 0; i < response[DNS_ANSWER_COUNT_AT] && at + SRV_TARGET_AT + length < size; i++) {
        const uint8_t *target = response + at + SRV_TARGET_AT;
        if (target[0] == length && memcmp(target + 1, label, length) == 0) {
            return true;
        }
        at += (size_t)SRV_DATA_AT + response[at + SRV_LENGTH_AT];
    }
    return false;
}

/* Resolves the service at the first agent, which runs throughout. Without a response, the last answer stays. */
static void poll_dns(struct demo_agents *demo) {
    uint8_t response[DNS_UDP_SIZE];
    const ssize_t size = query_service(&demo->agents[ANN].dns, response);
    if (size < DNS_QUERY_SIZE) {
        return;
    }
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        demo->agents[i].is_in_dns = has_target(response, (size_t)size, demo->agents[i].name);
    }
}

void demo_agents_poll(struct demo_agents *demo) {
    poll_dns(demo);
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        struct demo_agent *agent = &demo->agents[i];
        if (demo_agent_can_respond(agent)) {
            poll_agent(demo, agent);
        }
    }
}

/* ---- The directory ---- */

static FILE *create_secret_file(const struct demo_agents *demo, const char *name, const char *suffix) {
    char path[128];
    path_of(demo, path, sizeof path, name, suffix);
    int file = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    return file >= 0 ? fdopen(file, "w") : NULL;
}

static bool make_key(const struct demo_agents *demo, struct error *error) {
    FILE *out = create_secret_file(demo, "cluster", ".key");
    bool good = out != NULL && key_file_print_new(out);
    good = (out == NULL || fclose(out) == 0) && good;
    return good || error_set(error, "cannot create a key in %s", demo->directory);
}

bool demo_agents_init(struct demo_agents *demo, struct error *error) {
    size_t size = sizeof demo->program;
    const char *parent = getenv("TMPDIR");
    *demo = (struct demo_agents){.directory = ""};
    if (parent == NULL || parent[0] == '\0' || strlen(parent) > DEMO_DIRECTORY_SIZE / 2) {
        parent = "/tmp"; /* the path of a socket has to be short */
    }
    snprintf(demo->directory, sizeof demo->directory, "%s/selkie-demo-XXXXXX", parent);
    if (uv_exepath(demo->program, &size) != 0 || mkdtemp(demo->directory) == NULL) {
        demo->directory[0] = '\0';
        return error_set(error, "cannot create a directory in %s: %s", parent, strerror(errno));
    }
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        struct demo_agent *agent = &demo->agents[i];
        agent->name = names[i];
        snprintf(agent->address, sizeof agent->address, "127.0.0.1:0");
        path_of(demo, agent->client.socket, sizeof agent->client.socket, agent->name, ".sock");
    }
    clear_environment();
    return make_key(demo, error);
}

bool demo_agents_enable_web_ui(struct demo_agents *demo, struct error *error) {
    uint64_t random;
    if (uv_random(NULL, NULL, &random, sizeof random, 0, NULL) != 0) {
        return error_set(error, "cannot get random numbers from the operating system");
    }
    snprintf(demo->token, sizeof demo->token, "%016" PRIx64, random);
    FILE *out = create_secret_file(demo, "http", ".token");
    if (out == NULL) {
        return error_set(error, "cannot create a token in %s", demo->directory);
    }
    fputs(demo->token, out);
    return fclose(out) == 0 || error_set(error, "cannot write a token in %s", demo->directory);
}

void demo_agents_free(struct demo_agents *demo) {
    static const char *const suffixes[] = {".sock", ".log"};
    char path[128];
    if (demo->directory[0] == '\0') {
        return; /* the paths would be in the root directory */
    }
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        demo_agents_signal(demo, i, SIGKILL);
        for (size_t j = 0; j < sizeof suffixes / sizeof *suffixes; j++) {
            path_of(demo, path, sizeof path, names[i], suffixes[j]);
            (void)unlink(path);
        }
    }
    path_of(demo, path, sizeof path, "cluster", ".key");
    (void)unlink(path);
    path_of(demo, path, sizeof path, "http", ".token");
    (void)unlink(path);
    (void)rmdir(demo->directory);
}
