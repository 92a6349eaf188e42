/* Routes that change state: join, leave, tags and reload. */
#include "agent/api/api.h"
#include "agent/api/requests.h"
#include "agent/events/describe.h"
#include "agent/leave.h"
#include "agent/own_member.h"
#include "agent/reload.h"
#include "agent/services/lost.h"
#include "agent/settings/member.h"
#include "agent/settings/seed_list.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Joining ---- */

/* Reads the seeds into a comma-separated string. */
static bool read_seeds(char text[SEEDS_SIZE], const json_t *seeds, struct error *error) {
    size_t i, length = 0;
    const json_t *seed;
    if (!json_is_array(seeds) || json_array_size(seeds) == 0) {
        return error_set(error, "\"seeds\" is expected: a list of names or addresses");
    }
    json_array_foreach(seeds, i, seed) {
        const char *word = json_string_value(seed);
        if (word == NULL || *word == '\0') {
            return error_set(error, "a name or address is expected for each seed");
        }
        if (length + strlen(word) + 2 > SEEDS_SIZE) {
            return error_set(error, "too many seeds");
        }
        length += (size_t)snprintf(text + length, SEEDS_SIZE - length, "%s%s", length > 0 ? "," : "", word);
    }
    return true;
}

static bool add_seeds(struct agent *agent, const char *added, struct error *error) {
    char seeds[SEEDS_SIZE];
    memcpy(seeds, agent->seeds, sizeof seeds);
    if (!seed_list_add(agent, seeds, added, error)) {
        return false;
    }
    bool good = member_set_seeds(agent, seeds, error);
    if (!good) {
        error_prefix(error, "%s: ", added);
    }
    return good;
}

void post_join(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"seeds", NULL};
    struct error error;
    char added[SEEDS_SIZE];
    json_t *body = read_object(request, fields);
    if (body == NULL) {
        return;
    }
    if (read_seeds(added, json_object_get(body, "seeds"), &error) && seed_commands_refuse(added, &error) &&
        add_seeds(agent, added, &error)) {
        respond(request, 200, json_object());
    } else {
        respond_error(request, 400, error.text);
    }
    json_decref(body);
}

/* ---- Leaving ---- */

void post_leave(struct agent *agent, struct http_request *request) {
    if (agent->leave_request_count == LEAVE_REQUESTS_MAX) {
        respond_error(request, 503, "too many leave requests are pending");
        return;
    }
    agent->leave_requests[agent->leave_request_count++] = request;
    agent_leave(agent);
}

void api_notify_left(struct agent *agent, bool heard) {
    for (size_t i = 0; i < agent->leave_request_count; i++) {
        json_t *object = json_object();
        const char *stop_error = agent->elections.stop_error.text;
        json_put(object, "heard", json_boolean(heard));
        json_put(object, "stop_error", stop_error[0] != '\0' ? json_text(stop_error) : json_null());
        respond(agent->leave_requests[i], 200, object);
    }
    agent->leave_request_count = 0;
    reachability_matrix_stop(agent);
}

/* ---- Force-leave ---- */

/* A live member is refused, because it would rejoin at once. */
static bool force_leave(struct agent *agent, const json_t *address, struct error *error) {
    const char *text = json_string_value(address);
    struct selkie_inet wanted;
    struct selkie_node_member member;
    if (text == NULL || !selkie_inet_parse(&wanted, text)) {
        return error_set(error, "\"address\" is expected: the address of a member, such as \"10.0.0.5:7946\"");
    }
    if (!selkie_node_find(agent->member.node, &wanted, &member)) {
        return error_set(error, "there is no member %s", text);
    }
    if (member.status == SELKIE_MEMBER_ALIVE) {
        return error_set(error, "%s is alive: run `selkie leave` on its machine instead", text);
    }
    if (member.status == SELKIE_MEMBER_LEFT) {
        lost_forget_member(agent, &wanted);
        return true;
    }
    log_write(&agent->options.log, SELKIE_LOG_INFO, "force-leave: marked %s %s as left", member.name, text);
    lost_forget_member(agent, &wanted);
    int failed = selkie_node_force_leave(agent->member.node, &wanted);
    return failed == 0 || error_set(error, "%s", selkie_node_strerror(failed));
}

void post_force_leave(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"address", NULL};
    struct error error;
    json_t *body = read_object(request, fields);
    if (body == NULL) {
        return;
    }
    if (force_leave(agent, json_object_get(body, "address"), &error)) {
        respond(request, 200, json_object());
    } else {
        respond_error(request, 400, error.text);
    }
    json_decref(body);
}

/* ---- Tags ---- */

/* The value null removes a tag. */
static bool change_tag(struct tag_list *list, const char *key, const json_t *value, struct error *error) {
    if (strchr(key, '=') != NULL || (!json_is_string(value) && !json_is_null(value))) {
        return error_set(
            error,
            "the tag \"%s\" is not valid: the value must be a string or null, and the key must not contain =", key);
    }
    if (json_is_null(value)) {
        tag_list_remove(list, key);
        return true;
    }
    size_t size = strlen(key) + json_string_length(value) + 2;
    char *tag = memory_resize(NULL, size, 1);
    snprintf(tag, size, "%s=%s", key, json_string_value(value));
    bool good = tag_list_set(list, tag, error);
    free(tag);
    return good;
}

/* Applies all changes or none. */
static bool change_tags(struct agent *agent, json_t *changes, struct error *error) {
    struct tag_list before, after;
    const char *key;
    json_t *value;
    member_get_tags(agent, &before);
    after = before;
    json_object_foreach(changes, key, value) {
        if (!change_tag(&after, key, value, error)) {
            return false;
        }
    }
    return services_check_tags(agent, &before, &after, error) && member_set_tags(agent, &before, &after, error);
}

void patch_tags(struct agent *agent, struct http_request *request) {
    struct error error;
    json_t *changes = read_object(request, NULL);
    if (changes == NULL) {
        return;
    }
    if (change_tags(agent, changes, &error)) {
        struct selkie_node_member self = own_member(agent->member.node);
        json_t *object = json_object();
        json_put(object, "tags", describe_tags(self.tags));
        respond(request, 200, object);
    } else {
        respond_error(request, 400, error.text);
    }
    json_decref(changes);
}

void post_reload(struct agent *agent, struct http_request *request) {
    struct error error;
    json_t *result = reload_settings(agent, &error);
    if (result == NULL) {
        respond_error(request, 400, error.text);
        return;
    }
    respond(request, 200, result);
}
