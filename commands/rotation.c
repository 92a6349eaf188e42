#include "commands/rotation.h"

#include "agent/http/target.h"
#include "agent/instances/filter.h"
#include "cli/memory.h"
#include "commands/member_list.h"
#include "commands/optional_parameter.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { POLL_MS = 100 };

static json_t *get_list(const struct client_options *options, const char *target, int *code, struct error *error) {
    json_t *answer = client_request(options, "GET", target, NULL, code, error);
    if (answer == NULL) {
        return NULL;
    }
    json_t *list = json_array();
    (void)json_array_extend(list, json_object_get(answer, "services"));
    json_decref(answer);
    return list;
}

/* ---- The snapshot ---- */

void rotation_warn_if_not_stored(const struct client_options *options, const char *problem, uint64_t deadline_us) {
    json_t *agent = NULL;
    const json_t *snapshot;
    bool is_writing;
    do {
        json_decref(agent);
        agent = client_try_agent_info(options);
        snapshot = json_object_get(agent, "snapshot");
        is_writing = json_flag_of(snapshot, "writing");
    } while (is_writing && client_pause_before(deadline_us, POLL_MS));
    const char *why = is_writing ? "the write has not finished" : json_text_of(snapshot, "error");
    if (*why != '\0') {
        fprintf(stderr, "selkie: warning: a restart of the agent may undo this: it cannot write its snapshot: %s\n",
                why);
    } else if (*problem != '\0') {
        fprintf(stderr, "selkie: warning: a restart of the agent may undo this: %s\n", problem);
    }
    json_decref(agent);
}

/* ---- The last instance ---- */

static void add_service_name(json_t *names, const char *name) {
    char lower[SERVICE_NAME_SIZE];
    if (json_object_get(names, service_name_lower(name, lower)) == NULL) {
        json_put(names, lower, json_text(name));
    }
}

/* An older agent responds with the instances instead of their names. */
static json_t *get_names(const struct client_options *options, const char *target, int *code, struct error *error) {
    json_auto_t *answer = get_with_optional_parameter(options, target, "only_names", "true", code, error);
    if (answer == NULL) {
        return NULL;
    }
    json_t *names = json_object(), *item;
    size_t i;
    json_array_foreach(json_object_get(answer, "names"), i, item) {
        add_service_name(names, json_is_string(item) ? json_string_value(item) : "");
    }
    json_array_foreach(json_object_get(answer, "services"), i, item) {
        add_service_name(names, json_text_of(item, "name"));
    }
    return names;
}

json_t *rotation_passing_services(const struct client_options *options, int *code, struct error *error) {
    return get_names(options, "/v1/services?self=true&state=passing", code, error);
}

static void add_passing_services(json_t *names, const json_t *member) {
    const json_t *instances = json_object_get(member, "services"), *instance;
    size_t i;
    json_array_foreach(instances, i, instance) {
        if (strcmp(json_text_of(instance, "state"), "passing") == 0) {
            add_service_name(names, json_text_of(instance, "name"));
        }
    }
}

/* Frees the list. */
static json_t *select_local(json_t *members) {
    struct selkie_inet self, address;
    size_t i;
    json_t *local = json_array(), *member;
    const bool has_self = selkie_inet_parse(&self, json_text_of(json_array_get(members, 0), "address"));
    json_array_foreach(members, i, member) {
        const bool is_local = has_self && selkie_inet_parse(&address, json_text_of(member, "address")) &&
                              memcmp(address.ip, self.ip, sizeof self.ip) == 0;
        if (is_local && member_is_live(member)) {
            json_append(local, json_incref(member));
        }
    }
    json_decref(members);
    return local;
}

json_t *rotation_local_members(const struct client_options *options) {
    struct error ignored;
    int code;
    json_t *local = select_local(member_list_get(options, &code, &ignored));
    if (json_array_size(local) <= 1) {
        return local; /* there is no program, and only the instances of programs matter */
    }
    json_decref(local);
    return select_local(member_list_get_with_services(options, &code, &ignored));
}

void rotation_add_services_of_programs(const json_t *local, json_t *names) {
    const json_t *member;
    size_t i;
    json_array_foreach(local, i, member) {
        if (json_flag_of(member, "program")) {
            add_passing_services(names, member);
        }
    }
}

void rotation_warn_of_undrained_programs(const json_t *local) {
    const json_t *member, *name;
    size_t i, agent_count = 0;
    json_array_foreach(local, i, member) {
        if (!json_flag_of(member, "program")) {
            agent_count++;
        }
    }
    if (agent_count < 2) {
        return;
    }
    const char *key;
    json_t *names = json_object();
    rotation_add_services_of_programs(local, names);
    json_object_foreach(names, key, name) {
        fprintf(stderr,
                "selkie drain: warning: programs at this IP address still offer %s, because another agent has that "
                "address too. To take them out of rotation, stop them\n",
                json_string_value(name));
    }
    json_decref(names);
}

void rotation_warn_of_last(const struct client_options *options, json_t *before) {
    struct error ignored;
    int code;
    json_t *agent = client_try_agent_info(options);
    const bool is_isolated = json_flag_of(agent, "isolated");
    json_decref(agent);
    if (is_isolated) {
        return;
    }
    json_auto_t *passing = get_names(options, "/v1/services?stale=true&state=passing", &code, &ignored);
    const char *lower;
    json_t *name;
    json_object_foreach(before, lower, name) {
        if (passing != NULL && json_object_get(passing, lower) == NULL) {
            fprintf(stderr, "selkie: warning: %s has no passing instance left in the cluster\n",
                    json_string_value(name));
        }
    }
}

/* ---- Waiting for health checks ---- */

static bool is_taken_out(const json_t *service) {
    return json_flag_of(service, "drained") || json_is_string(json_object_get(service, "maintenance"));
}

/* Returns the own instances that the text selects. NULL chooses those that are neither drained nor in maintenance. */
static json_t *select_own(const json_t *list, const char *instances) {
    struct instance_id selector;
    struct error ignored;
    json_t *own = json_array(), *service;
    size_t i;
    json_array_foreach(list, i, service) {
        if (json_flag_of(service, "self") && (instances != NULL || !is_taken_out(service))) {
            json_append(own, json_incref(service));
        }
    }
    if (instances == NULL) {
        return own;
    }
    json_t *selected =
        instance_id_read_selector(&selector, instances, &ignored) ? service_select(own, &selector) : NULL;
    if (json_array_size(selected) == 0 && instance_id_set_given(&selector, instances, &ignored)) { /* an ID alone */
        json_decref(selected);
        selected = service_select(own, &selector);
    }
    json_decref(own);
    return selected;
}

/* A server can have an ID and a tag for each of its roles, such as primary and replica. Only one of them passes. */
static bool is_in_other_role(const json_t *service, const json_t *all) {
    const bool is_failing = strcmp(json_text_of(service, "health"), "failing") == 0;
    const bool has_tags = json_array_size(json_object_get(service, "tags")) > 0;
    const char *endpoint = json_text_of(service, "endpoint");
    if (!is_failing || !has_tags || endpoint[0] == '\0' || json_count_of(service, "port") == 0) {
        return false;
    }
    const json_t *other;
    size_t i;
    json_array_foreach(all, i, other) {
        const bool is_own_passing = json_flag_of(other, "self") && json_flag_of(other, "passing");
        if (is_own_passing && strcasecmp(json_text_of(other, "endpoint"), endpoint) == 0) {
            return true;
        }
    }
    return false;
}

static bool are_healthy(const json_t *instances, const json_t *all, struct error *error) {
    const json_t *service;
    size_t i;
    json_array_foreach(instances, i, service) {
        if (!json_flag_of(service, "passing") && !is_in_other_role(service, all)) {
            return error_set(error, "%s does not pass its health checks yet: %s", json_text_of(service, "id"),
                             json_text_of(service, "reason"));
        }
    }
    return true;
}

static bool are_selected_healthy(const json_t *list, const char *instances, struct error *error) {
    json_t *selected = select_own(list, instances);
    const bool good = are_healthy(selected, list, error);
    json_decref(selected);
    return good;
}

/* Returns enough of this member's instances for are_selected_healthy. It can have thousands, and few of them matter. */
static json_t *get_own(const struct client_options *options, const char *instances, int *code, struct error *error) {
    struct instance_id selector;
    struct error ignored;
    if (instances == NULL) {
        json_t *failing = get_list(options, "/v1/services?self=true&state=failing", code, error);
        if (json_array_size(failing) == 0) {
            return failing;
        }
        json_decref(failing); /* a passing instance may excuse them */
    } else if (instance_id_read_selector(&selector, instances, &ignored) && selector.given[0] == '\0') {
        char *target = http_target_add(memory_copy("/v1/services?self=true"), "name", selector.service);
        json_t *list = get_list(options, target, code, error);
        json_auto_t *selected = service_select(list, &selector);
        free(target);
        if (list == NULL || json_array_size(selected) > 0) {
            return list;
        }
        json_decref(list); /* the text may be an ID alone */
    }
    return get_list(options, "/v1/services?self=true", code, error);
}

bool rotation_check_healthy(const struct client_options *options, struct error *error) {
    int code;
    json_t *list = get_own(options, NULL, &code, error);
    const bool good = list != NULL && are_selected_healthy(list, NULL, error);
    json_decref(list);
    return good;
}

int rotation_wait_until_healthy(const struct client_options *options, const char *instances, uint64_t deadline_us,
                                struct error *error) {
    do {
        int code;
        json_t *list = get_own(options, instances, &code, error);
        if (list == NULL) {
            return code;
        }
        const bool is_done = are_selected_healthy(list, instances, error);
        json_decref(list);
        if (is_done) {
            error->text[0] = '\0'; /* from an earlier poll */
            return EXIT_SUCCESS;
        }
    } while (client_pause_before(deadline_us, POLL_MS));
    error_prefix(error, "done, but ");
    return EXIT_FAILURE;
}

/* ---- Waiting for propagation ---- */

/* What an error says. A command that has made a change must not sound as if the change had failed. */
struct wording {
    const char *prefix;
    const char *subject; /* what has not reached a member */
    const char *isolated;
};

#define ISOLATED_TEXT "this agent has not joined its cluster, or all others have failed"

static const struct wording without_change = {
    .prefix = "", .subject = "the state of this member", .isolated = ISOLATED_TEXT};
static const struct wording after_change = {.prefix = "done, but ",
                                            .subject = "the change",
                                            .isolated =
                                                "no other member knows: " ISOLATED_TEXT ". The change stays in effect"};

/* Members that have the latest data of this member give the same answer as its own agent. */
static bool all_know(json_t *answers, const char *own_address, const struct wording *wording, struct error *error) {
    const char *own = json_text_of(answers, own_address), *address;
    json_t *answer;
    json_object_foreach(answers, address, answer) {
        const char *view = json_string_value(answer);
        if (*view == '\0') {
            /* Gossip goes around a blocked path, so the member may well have the data. */
            return error_set(error, "%s%s does not answer this agent: see `selkie reachability`", wording->prefix,
                             address);
        }
        if (strcmp(view, own) != 0) {
            return error_set(error, "%s%s has not reached %s yet", wording->prefix, wording->subject, address);
        }
    }
    return true;
}

/* Returns the agent's description, or NULL with an error and *code if it fails to answer or has no cluster. */
static json_t *get_connected_agent(const struct client_options *options, const struct wording *wording, int *code,
                                   bool *may_retry, struct error *error) {
    json_t *agent = client_request(options, "GET", "/v1/agent", NULL, code, error);
    *may_retry = json_flag_of(agent, "isolated");
    if (*may_retry) {
        json_decref(agent);
        *code = EXIT_FAILURE;
        error_set(error, "%s%s", wording->prefix, wording->isolated);
        return NULL;
    }
    return agent;
}

static int compare_views(const struct client_options *options, const char *address, const struct wording *wording,
                         bool *may_retry, struct error *error) {
    const struct member_query query = {.name = "selkie:view", .payload = address};
    struct client_options retrying = *options;
    int code;
    retrying.will_retry = true; /* a client socket limits the rate of queries */
    json_t *answers = member_query_send(&retrying, &query, &code, error);
    *may_retry = answers != NULL || code == EXIT_NO_AGENT;
    code = EXIT_FAILURE; /* if the agent is gone, the next attempt says so */
    if (answers != NULL) {
        code = all_know(answers, address, wording, error) ? EXIT_SUCCESS : EXIT_FAILURE;
        json_decref(answers);
    }
    return code;
}

/* An isolated agent agrees with itself, and it can become isolated during the query. So ask before and after. */
static int check_known(const struct client_options *options, const struct wording *wording, bool *may_retry,
                       struct error *error) {
    int code;
    json_t *agent = get_connected_agent(options, wording, &code, may_retry, error);
    if (agent == NULL) {
        return code;
    }
    code = compare_views(options, json_text_of(agent, "address"), wording, may_retry, error);
    json_decref(agent);
    if (code != EXIT_SUCCESS || (agent = get_connected_agent(options, wording, &code, may_retry, error)) == NULL) {
        return code;
    }
    json_decref(agent);
    error->text[0] = '\0'; /* from an earlier poll */
    return EXIT_SUCCESS;
}

bool rotation_check_known(const struct client_options *options, struct error *error) {
    bool may_retry;
    return check_known(options, &without_change, &may_retry, error) == EXIT_SUCCESS;
}

int rotation_wait_until_known(const struct client_options *options, uint64_t deadline_us, struct error *error) {
    bool may_retry;
    int code;
    do {
        code = check_known(options, &after_change, &may_retry, error);
    } while (code != EXIT_SUCCESS && may_retry && client_pause_before(deadline_us, POLL_MS));
    return code;
}

int rotation_wait_for_records(const struct client_options *options, const char *instances, uint64_t deadline_us,
                              struct error *error) {
    do {
        json_t *body = json_object();
        json_put(body, "service", json_text(instances));
        json_put(body, "confirm", json_true());
        if (client_post(options, "/v1/drain", body, error) == EXIT_SUCCESS) {
            error->text[0] = '\0'; /* from an earlier attempt */
            return EXIT_SUCCESS;
        }
    } while (client_pause_before(deadline_us, POLL_MS));
    error_prefix(error, "done, but ");
    return EXIT_FAILURE;
}
