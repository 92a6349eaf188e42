/* One table says which argument of which command takes which names. Flags, and the values that a setting declares, need
 * no row. */
#define _XOPEN_SOURCE 700 /* for setitimer */
#include "commands/complete.h"

#include "agent/events/event.h"
#include "cli/completion.h"
#include "cli/memory.h"
#include "commands/kv_request.h"

#include <ctype.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

enum { TIMEOUT_US = 500000 };

/* ---- What each argument takes ---- */

struct source {
    enum { SOURCE_CHOICES, SOURCE_NAMES, SOURCE_STORE_KEYS, SOURCE_FILES } kind;
    const char *const *choices; /* for SOURCE_CHOICES; end with NULL */
    const char *target;         /* for SOURCE_NAMES: a GET request, whose response has lists of objects with a "name" */
};

#define CHOICES(...) (&(const struct source){SOURCE_CHOICES, .choices = (const char *const[]){__VA_ARGS__, NULL}})

static const struct source files = {.kind = SOURCE_FILES};
static const struct source members = {SOURCE_NAMES, .target = "/v1/members"};
static const struct source live_members = {SOURCE_NAMES, .target = "/v1/members?status=alive&status=suspect"};
static const struct source silent_members = {SOURCE_NAMES,
                                             .target = "/v1/members?status=failed&status=absent&status=suspect"};
static const struct source services = {SOURCE_NAMES, .target = "/v1/services?stale=true"};
static const struct source own_services = {SOURCE_NAMES, .target = "/v1/services?self=true"};
static const struct source elections = {SOURCE_NAMES, .target = "/v1/elections"};
static const struct source jobs = {SOURCE_NAMES, .target = "/v1/jobs"};
static const struct source store_keys = {.kind = SOURCE_STORE_KEYS};

/* Several changes of a member share an event type. The shells show each choice once. */
static const char *const event_types[] = {
#define X(change, kind, serf_kind) kind,
    MEMBER_EVENT_TYPES(X)
#undef X
#define X(kind) kind,
        SERVICE_EVENT_TYPES(X)
#undef X
            "service",
    "leader:*",
    "event",
    "query",
    "log",
    NULL};
static const struct source events = {SOURCE_CHOICES, .choices = event_types};

enum position {
    VALUE_OF,    /* the flag `name` */
    FIRST_WORD,  /* `name` is NULL, or a flag that the command line must have */
    SECOND_WORD, /* `name` is NULL, or the first word */
    LATER_WORDS, /* all but the first; `name` is the first word */
    ANY_WORD     /* `name` is NULL */
};

/* The first row that matches applies. */
static const struct rule {
    const char *command;
    enum position position;
    const char *name;
    const struct source *source;
} rules[] = {
    {"agent", VALUE_OF, "kv", CHOICES("on", "off")},
    {"agent", VALUE_OF, "consul-anonymous", CHOICES("none", "catalog", "register")},
    {"authority", SECOND_WORD, NULL, &files},
    {"credential", SECOND_WORD, "install", &files},
    {"deregister", ANY_WORD, NULL, &services}, /* --lost takes the services of other members too */
    {"drain", ANY_WORD, NULL, &own_services},
    {"force-leave", ANY_WORD, NULL, &silent_members},
    {"jobs", FIRST_WORD, NULL, CHOICES("forget")},
    {"jobs", SECOND_WORD, "forget", &jobs},
    {"keys", SECOND_WORD, "install", &files},
    {"kv", SECOND_WORD, "set", &store_keys},
    {"kv", SECOND_WORD, "get", &store_keys},
    {"kv", SECOND_WORD, "delete", &store_keys},
    {"kv", SECOND_WORD, "list", &store_keys},
    {"kv", SECOND_WORD, "watch", &store_keys},
    {"kv", SECOND_WORD, "export", &store_keys},
    {"kv", LATER_WORDS, "import", &files},
    {"kv", SECOND_WORD, "merge", &files},
    {"leader", FIRST_WORD, NULL, &elections},
    {"leader", VALUE_OF, "transfer", &live_members},
    {"members", VALUE_OF, "name", &members},
    {"members", VALUE_OF, "status", CHOICES("alive", "suspect", "left", "failed", "absent")},
    {"monitor", ANY_WORD, NULL, &events},
    {"owner", FIRST_WORD, "job", &jobs},
    {"owner", VALUE_OF, "service", &services},
    {"query", VALUE_OF, "name", &live_members},
    {"register", ANY_WORD, NULL, &files},
    {"register", VALUE_OF, "check", CHOICES("tcp", "grpc")},
    {"report", FIRST_WORD, NULL, &own_services},
    {"report", SECOND_WORD, NULL, CHOICES("passing", "warning", "failing")},
    {"revoke", FIRST_WORD, "import", &files},
    {"revoke", FIRST_WORD, NULL, &members},
    {"rtt", ANY_WORD, NULL, &live_members},
    {"rtt", VALUE_OF, "from", &live_members},
    {"run", ANY_WORD, NULL, &files},
    {"run", VALUE_OF, "leader", &elections},
    {"run", VALUE_OF, "one", &jobs},
    {"run", VALUE_OF, "service", &services},
    {"services", VALUE_OF, "member", &members},
    {"services", VALUE_OF, "name", &services},
    {"services", VALUE_OF, "state", CHOICES("passing", "failing", "starting", "draining", "lost")},
    {"undrain", ANY_WORD, NULL, &own_services},
    {"validate", ANY_WORD, NULL, &files},
    {"validate", VALUE_OF, "kv", CHOICES("on", "off")},
    {"validate", VALUE_OF, "consul-anonymous", CHOICES("none", "catalog", "register")},
    {"wait", VALUE_OF, "name", &members},
    {"wait", VALUE_OF, "service", &services},
    {"why", FIRST_WORD, NULL, &members},
};

/* Returns the last use of a flag, or NULL. */
static const struct argument_flag *find_flag(const struct arguments *arguments, const char *name) {
    for (size_t i = arguments->flag_count; i-- > 0;) {
        if (strcmp(arguments->flags[i].found.setting->name, name) == 0) {
            return &arguments->flags[i];
        }
    }
    return NULL;
}

static bool follows_action(const struct arguments *before, const char *action) {
    return before->word_count > 0 && (action == NULL || strcmp(before->words[0].text, action) == 0);
}

static bool rule_matches(const struct rule *rule, const struct completion *completion) {
    const struct arguments *before = &completion->before;
    if (completion->place != (rule->position == VALUE_OF ? COMPLETION_FLAG_VALUE : COMPLETION_WORD)) {
        return false;
    }
    switch (rule->position) {
    case VALUE_OF:
        return strcmp(completion->flag->name, rule->name) == 0;
    case FIRST_WORD:
        return before->word_count == 0 && (rule->name == NULL || find_flag(before, rule->name) != NULL);
    case SECOND_WORD:
        return before->word_count == 1 && follows_action(before, rule->name);
    case LATER_WORDS:
        return follows_action(before, rule->name);
    case ANY_WORD:
        break;
    }
    return true;
}

/* Returns NULL if no row matches. */
static const struct source *find_source(const struct command *command, const struct completion *completion) {
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (strcmp(rules[i].command, command->name) == 0 && rule_matches(&rules[i], completion)) {
            return rules[i].source;
        }
    }
    return NULL;
}

/* ---- Names from the agent ---- */

static void give_up(int signal_number) {
    (void)signal_number;
    _exit(EXIT_SUCCESS);
}

/* The user's shell waits. One timer covers the connection, a slow response and its parsing. 0 stops the timer. */
static void give_up_after(suseconds_t time_us) {
    const struct itimerval timer = {.it_value = {.tv_usec = time_us}};
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGALRM);
    (void)sigprocmask(SIG_UNBLOCK, &signals, NULL);
    signal(SIGALRM, give_up);
    (void)setitimer(ITIMER_REAL, &timer, NULL);
}

/* Returns false if the path is too long. */
static bool choose_socket(struct client_options *options, const struct arguments *arguments) {
    const struct argument_flag *flag = find_flag(arguments, "socket");
    const char *socket = flag != NULL ? flag->value : getenv("SELKIE_SOCKET");
    if (socket == NULL) {
        return true;
    }
    return snprintf(options->socket, sizeof options->socket, "%s", socket) < (int)sizeof options->socket;
}

struct names {
    json_t *set; /* an object whose fields are the names */
    const char *typed;
};

/* A key is completed up to its next slash, as a path is. */
static void add_key(void *context, json_t *entry) {
    struct names *names = context;
    const char *key = json_text_of(entry, "key");
    const char *slash = strchr(key + strnlen(key, strlen(names->typed)), '/');
    char *part = memory_copy_part(key, slash != NULL ? (size_t)(slash + 1 - key) : strlen(key));
    json_put(names->set, part, json_null());
    free(part);
}

static bool request_keys(const struct client_options *client, struct names *names) {
    const struct kv_options options = {.common = *client, .stale = true};
    struct error ignored;
    int code;
    return kv_request_entries(&options, names->typed, add_key, names, &code, &ignored);
}

static bool request_names(const struct client_options *client, const char *target, struct names *names) {
    struct error ignored;
    int code;
    size_t i;
    const char *field;
    json_t *response = client_request(client, "GET", target, NULL, &code, &ignored), *list, *item;
    if (response == NULL) {
        return false;
    }
    json_object_foreach(response, field, list) {
        json_array_foreach(list, i, item) {
            json_put(names->set, json_text_of(item, "name"), json_null());
        }
    }
    json_decref(response);
    return true;
}

/* Offers all names or none: the shell would take one name of a partial list for the only one. */
static void offer_from_agent(const struct source *source, const struct completion *completion) {
    struct client_options client = {.socket = ""};
    if (!choose_socket(&client, &completion->before)) {
        return;
    }
    struct names names = {.set = json_object(), .typed = completion->typed};
    give_up_after(TIMEOUT_US);
    const bool is_complete = source->kind == SOURCE_STORE_KEYS ? request_keys(&client, &names)
                                                               : request_names(&client, source->target, &names);
    give_up_after(0);
    if (is_complete) {
        const char *name;
        json_t *ignored;
        json_object_foreach(names.set, name, ignored) {
            completion_offer(completion, name, NULL);
        }
    }
    json_decref(names.set);
}

/* ---- Other choices ---- */

/* The lines "  get KEY     print the value" of a description declare the actions. */
static void offer_actions(const struct command *command, const struct completion *completion) {
    for (const char *line = strstr(command->description, "\n  "); line != NULL; line = strstr(line, "\n  ")) {
        line += strlen("\n  ");
        const char *text = strstr(line, "  ");
        if (!islower((unsigned char)*line) || text == NULL) {
            continue;
        }
        text += strspn(text, " ");
        char *action = memory_copy_part(line, strcspn(line, " "));
        char *description = memory_copy_part(text, strcspn(text, "\n"));
        completion_offer(completion, action, description);
        free(action);
        free(description);
    }
}

static int offer_source(const struct source *source, const struct completion *completion) {
    switch (source->kind) {
    case SOURCE_CHOICES:
        completion_offer_all(completion, source->choices);
        break;
    case SOURCE_NAMES:
    case SOURCE_STORE_KEYS:
        offer_from_agent(source, completion);
        break;
    case SOURCE_FILES:
        return COMPLETION_EXIT_FILES;
    }
    return EXIT_SUCCESS;
}

int complete_command(const struct command *command, const struct setting_groups *settings, int argc, char **argv) {
    struct completion completion;
    int code = EXIT_SUCCESS;
    completion_init(&completion, settings, command->runs_program, argc, argv);
    const struct source *source = find_source(command, &completion);
    if (source != NULL) {
        code = offer_source(source, &completion);
    } else if (completion.place == COMPLETION_WORD && completion.before.word_count == 0) {
        offer_actions(command, &completion);
    } else {
        code = completion_offer_declared(&completion, settings);
    }
    completion_free(&completion);
    return code;
}
