/* `selkie join`: the agent joins other members, and the command waits until it did. */
#include "agent/base/address_text.h"
#include "commands/agreement.h"
#include "commands/commands.h"
#include "commands/member_list.h"
#include "selkie/schedule.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define POLL_US UINT64_C(100000)
#define NAMES_US UINT64_C(3000000)
#define GOES_ON "The agent keeps trying until it reloads its settings (SIGHUP)"

struct join_options {
    struct client_options common;
    uint64_t wait_us;
};

static const struct setting join_settings[] = {
    {"wait", "TIME", "how long to wait for one of the hosts to respond; 0 does not wait (10s)",
     SETTING_FIELD(struct join_options, wait_us, SETTING_DURATION, 0, DURATION_MAX_US)},
    SETTING_END};

/* ---- The agent's status of the hosts ---- */

struct progress {
    bool is_joined;        /* one of them is a member */
    bool is_awaited;       /* one of them may still answer */
    const char *not_found; /* a host that did not resolve; NULL: none */
    const char *self;      /* a host that is this agent; NULL: none */
};

/* A word of the command line can have several hosts. */
static bool is_among(const struct arguments *arguments, const char *seed) {
    size_t i = 0;
    while (i < arguments->word_count && address_text_find(arguments->words[i].text, seed, strlen(seed)) == NULL) {
        i++;
    }
    return i < arguments->word_count;
}

static void note_seed(struct progress *progress, const json_t *seed, const char *text) {
    bool may_have_address = json_is_string(json_object_get(seed, "address")) || strcmp(text, "lan") == 0;
    if (json_flag_of(seed, "member")) {
        progress->is_joined = true;
    } else if (json_flag_of(seed, "self")) {
        progress->self = text;
    } else if (!may_have_address && json_is_number(json_object_get(seed, "silent_s"))) {
        progress->not_found = text;
    } else {
        progress->is_awaited = true;
    }
}

static json_int_t count_alive(const json_t *agent) {
    return json_integer_value(json_object_get(json_object_get(agent, "members"), "alive"));
}

static struct progress read_progress(const json_t *agent, const struct arguments *arguments) {
    struct progress progress = {.is_joined = false};
    const json_t *seeds = json_object_get(agent, "seeds"), *seed;
    size_t i;
    json_array_foreach(seeds, i, seed) {
        const char *text = json_string_value(json_object_get(seed, "seed"));
        if (text != NULL && is_among(arguments, text)) {
            note_seed(&progress, seed, text);
        }
    }
    return progress;
}

/* ---- Waiting ---- */

static void print_joined(const struct join_options *options, uint64_t alive) {
    if (options->common.json) {
        json_t *object = json_object();
        json_put(object, "alive", json_count(alive));
        json_print(stdout, object);
    } else {
        printf("joined: the cluster has %" PRIu64 " members\n", alive);
    }
}

static void set_join_error(const struct progress *progress, struct error *error) {
    if (progress->not_found != NULL) {
        error_set(error, "cannot resolve %s: is the name right? " GOES_ON, progress->not_found);
    } else if (progress->self != NULL && !progress->is_awaited) {
        error_set(error, "%s is the address of this agent itself. " GOES_ON, progress->self);
    } else {
        error_set(error,
                  "no response yet: is an agent running there, with the same key and cluster name? Without a "
                  "key, does it run as the same user? Do the firewalls let UDP pass in both directions? " GOES_ON);
    }
}

static bool has_nameless_member(const json_t *members) {
    const json_t *member;
    size_t i;
    json_array_foreach(members, i, member) {
        if (member_is_live(member) && !member_has_name(member)) {
            return true;
        }
    }
    return false;
}

/* A program need not have a name. If the other members agree with this agent, no further name will arrive. With
 * credentials, a member is listed only once its name is known, so the list may have nobody else yet. */
static bool knows_names(const struct join_options *options, uint64_t *alive_count) {
    struct error ignored;
    int code;
    json_t *members = member_list_get(&options->common, &code, &ignored);
    if (members == nullptr) {
        return true; /* the join has succeeded anyway */
    }
    json_t *alive = member_list_select_alive(members);
    *alive_count = json_array_size(alive);
    const bool knows = *alive_count > 1 && (!has_nameless_member(members) ||
                                            agreement_check(&options->common, alive, UINT64_MAX, &ignored));
    json_decref(alive);
    json_decref(members);
    return knows;
}

/* Names and tags arrive shortly after their members. Scripts that continue with `selkie query --tag` need them. */
static void wait_for_names(const struct join_options *options, uint64_t *alive_count) {
    const uint64_t deadline_us = selkie_clock_us() + NAMES_US;
    while (!knows_names(options, alive_count) && selkie_clock_us() < deadline_us) {
        uv_sleep(POLL_US / 1000);
    }
}

static int wait_for(const struct join_options *options, const struct arguments *arguments, uint64_t deadline_us,
                    struct error *error) {
    for (;;) {
        int code;
        json_t *agent = client_request(&options->common, "GET", "/v1/agent", NULL, &code, error);
        if (agent == NULL) {
            return code;
        }
        struct progress progress = read_progress(agent, arguments);
        bool is_over = !progress.is_awaited && progress.self == NULL;
        if (progress.is_joined) {
            uint64_t alive_count = (uint64_t)count_alive(agent);
            wait_for_names(options, &alive_count);
            print_joined(options, alive_count);
        } else if (is_over || selkie_clock_us() >= deadline_us) {
            set_join_error(&progress, error);
            is_over = true;
        }
        json_decref(agent);
        if (progress.is_joined || is_over) {
            return progress.is_joined ? EXIT_SUCCESS : EXIT_FAILURE;
        }
        uv_sleep(POLL_US / 1000);
    }
}

/* ---- The command ---- */

static int join(void *values, const struct arguments *arguments, struct error *error) {
    struct join_options *options = values;
    const uint64_t deadline_us = client_start_timeout(&options->common, options->wait_us, CLIENT_GRACE_SECONDS);
    json_t *body = json_object(), *seeds = json_array();
    for (size_t i = 0; i < arguments->word_count; i++) {
        json_append(seeds, json_text(arguments->words[i].text));
    }
    json_put(body, "seeds", seeds);
    int code = client_post(&options->common, "/v1/join", body, error);
    return code == EXIT_SUCCESS && options->wait_us > 0 ? wait_for(options, arguments, deadline_us, error) : code;
}

const struct command join_command = {
    .name = "join",
    .summary = "join a cluster through other members",
    .main = client_main,
    .words = "HOST...",
    .description =
        "Makes the local agent join the cluster of other agents. HOST is a name or an address. Add a port if it\n"
        "differs from the port of this agent.\n",
    .flags = {.title = "Waiting", .settings = join_settings},
    .least_words = 1,
    .most_words = 64,
    .options = &(struct join_options){.wait_us = 10000000},
    .run = join};
