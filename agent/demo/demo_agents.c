#include "agent/demo/demo_agents.h"

#include "agent/client/member_list.h"
#include "agent/settings/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

#define START_SECONDS 20
#define POLL_MS 10

static const char *const names[DEMO_AGENT_COUNT] = {"ann", "bob", "cat", "dan", "eve"};

extern char **environ;

/* ---- Processes ---- */

/* The path of a file in the demo's directory. */
static void path_of(const struct demo_agents *demo, char *path, size_t size, const char *name, const char *suffix) {
    snprintf(path, size, "%s/%s%s", demo->directory, name, suffix);
}

/* Settings of the user's own agent do not concern the demo. */
static void clear_environment(void) {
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

static _Noreturn void execute(const struct demo_agents *demo, const struct demo_agent *agent, const char *join,
                              pid_t parent) {
    char key[128], log[128];
    path_of(demo, key, sizeof key, "cluster", ".key");
    path_of(demo, log, sizeof log, agent->name, ".log");
#ifdef __linux__
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* no agent is left if the demo is killed */
#endif
    int file = open(log, O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (getppid() != parent || file < 0 || dup2(file, STDOUT_FILENO) < 0 || dup2(file, STDERR_FILENO) < 0) {
        _exit(1);
    }
    (void)setsid(); /* Ctrl-C is for the demo */
    execl(demo->program, "selkie", "agent", "--name", agent->name, "--key", key, "--profile", "local", "--socket",
          agent->client.socket, "--bind", agent->address, *join != '\0' ? "--join" : (char *)NULL, join, (char *)NULL);
    _exit(1);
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

/* Ask the agent for its address until it answers. */
static bool wait_for_address(struct demo_agent *agent, struct error *error) {
    static const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
    for (unsigned i = 0; i < START_SECONDS * 1000 / POLL_MS; i++) {
        int code;
        json_t *answer = client_request(&agent->client, "GET", "/v1/agent", NULL, &code, error);
        if (answer != NULL) {
            snprintf(agent->address, sizeof agent->address, "%s", member_text(answer, "address"));
            json_decref(answer);
            return true;
        }
        if (waitpid(agent->process, NULL, WNOHANG) != 0) {
            agent->process = 0;
            return error_set(error, "%s failed to start", agent->name);
        }
        (void)nanosleep(&pause, NULL);
    }
    return error_set(error, "%s does not answer", agent->name);
}

bool demo_agents_start(struct demo_agents *demo, size_t which, struct error *error) {
    struct demo_agent *agent = &demo->agents[which];
    char seeds[500];
    format_seeds(demo, seeds, sizeof seeds);
    fflush(NULL);
    pid_t parent = getpid();
    agent->process = fork();
    if (agent->process == 0) {
        execute(demo, agent, seeds, parent);
    }
    if (agent->process < 0) {
        agent->process = 0;
        return error_set(error, "cannot start an agent: %s", strerror(errno));
    }
    return wait_for_address(agent, error);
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

/* ---- What they see ---- */

static void poll_agent(struct demo_agents *demo, struct demo_agent *agent) {
    struct error error;
    int code;
    size_t i;
    const json_t *member;
    json_t *members = member_list_get(&agent->client, &code, &error);
    memset(agent->sees, 0, sizeof agent->sees);
    json_array_foreach(members, i, member) {
        for (size_t other = 0; other < DEMO_AGENT_COUNT; other++) {
            if (strcmp(member_text(member, "address"), demo->agents[other].address) == 0) {
                snprintf(agent->sees[other], DEMO_STATUS_SIZE, "%s", member_text(member, "status"));
            }
        }
    }
    json_decref(members);
}

void demo_agents_poll(struct demo_agents *demo) {
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        struct demo_agent *agent = &demo->agents[i];
        if (agent->process > 0 && !agent->is_frozen) {
            poll_agent(demo, agent);
        }
    }
}

/* ---- The directory ---- */

static bool make_key(const struct demo_agents *demo, struct error *error) {
    char path[128];
    path_of(demo, path, sizeof path, "cluster", ".key");
    int file = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    FILE *out = file >= 0 ? fdopen(file, "w") : NULL;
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

void demo_agents_free(struct demo_agents *demo) {
    static const char *const suffixes[] = {".sock", ".log"};
    char path[128];
    for (size_t i = 0; i < DEMO_AGENT_COUNT && demo->directory[0] != '\0'; i++) {
        demo_agents_signal(demo, i, SIGKILL);
        for (size_t j = 0; j < sizeof suffixes / sizeof *suffixes; j++) {
            path_of(demo, path, sizeof path, names[i], suffixes[j]);
            (void)unlink(path);
        }
    }
    path_of(demo, path, sizeof path, "cluster", ".key");
    (void)unlink(path);
    (void)rmdir(demo->directory);
}
