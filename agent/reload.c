#include "agent/reload.h"

#include "agent/dns/dns.h"
#include "agent/registry/registry.h"
#include "agent/settings/member.h"
#include "agent/settings/programs.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* ---- Keys ---- */

/* The first key of a cluster must not cut this member off from the others. */
static bool check_first_key(const struct agent *agent, const struct cluster_keys *keys, enum selkie_plaintext plaintext,
                            struct error *error) {
    bool is_first = agent->keys.count == 0 && keys->count > 0;
    bool is_alone = selkie_active_count(selkie_node_engine(agent->member.node)) == 0;
    return !is_first || is_alone || plaintext == SELKIE_PLAINTEXT_SEND ||
           error_set(error,
                     "--key: the other members have no key: add --unencrypted send, as docs/key-rotation.md says");
}

static bool read_keys(const struct agent *agent, const struct agent_options *options, struct cluster_keys *keys,
                      struct error *error) {
    if (!member_read_keys(options, keys, error)) {
        return false;
    }
    if (keys->count == 0 && agent->keys.count > 0) {
        return error_set(error, "--key: a reload cannot remove the key: restart the agent to run without a key");
    }
    return check_first_key(agent, keys, options->plaintext, error);
}

/* ---- The node ---- */

static bool set_plaintext(struct agent *agent, enum selkie_plaintext plaintext, struct error *error) {
    int failed = selkie_node_set_plaintext(agent->member.node, plaintext);
    return failed == 0 || error_set(error, "--unencrypted: %s", selkie_node_strerror(failed));
}

static bool set_seeds(struct agent *agent, const char *seeds, struct error *error) {
    if (strcmp(agent->seeds, seeds) == 0 || member_set_seeds(agent, seeds, error)) {
        return true;
    }
    error_prefix(error, "--join %s: ", seeds);
    return false;
}

/* The node's previous state, for a rollback together with the agent's options. */
struct previous {
    struct tag_list tags;
    char seeds[SEEDS_SIZE];
};

static void roll_back(struct agent *agent, const struct previous *previous) {
    struct tag_list tags;
    struct error ignored;
    member_get_tags(agent, &tags);
    (void)services_change(agent, &agent->options, &ignored);
    (void)member_set_tags(agent, &tags, &previous->tags, &ignored);
    (void)set_seeds(agent, previous->seeds, &ignored);
    (void)set_plaintext(agent, agent->options.plaintext, &ignored);
    (void)elections_use_settings(agent, &agent->options, &ignored);
}

/* Applies all changes or none. Changes that other members see at once come last. */
static bool change_node(struct agent *agent, const struct agent_options *options, const struct cluster_keys *keys,
                        struct error *error) {
    struct previous previous;
    member_get_tags(agent, &previous.tags);
    memcpy(previous.seeds, agent->seeds, sizeof previous.seeds);
    bool good =
        set_plaintext(agent, options->plaintext, error) && set_seeds(agent, options->seeds, error) &&
        services_change(agent, options, error) && member_set_tags(agent, &agent->options.tags, &options->tags, error) &&
        elections_use_settings(agent, options, error) && (keys->count == 0 || member_set_keys(agent, keys, error));
    if (!good) {
        roll_back(agent, &previous);
    }
    return good;
}

/* ---- The HTTP tokens ---- */

/* Every pending request was authorized by the old token, or by the lack of one. /metrics and /healthz need no token,
 * but a scrape of a large cluster may be aborted, too. */
static void set_http_tokens(struct agent *agent, const struct http_tokens *tokens) {
    if (strcmp(agent->http_tokens.full, tokens->full) == 0 && strcmp(agent->http_tokens.view, tokens->view) == 0) {
        return;
    }
    agent->http_tokens = *tokens;
    for (size_t i = 0; i < agent->http_listener_count; i++) {
        if (agent->http_listeners[i].has_server) {
            http_server_abort_pending(&agent->http_listeners[i].server);
        }
    }
}

/* ---- Reloading ---- */

/* Lists the changed settings that need a restart. */
static json_t *list_waiting(const struct agent *agent, const struct agent_options *options) {
    json_t *names = json_array();
    for (const char *name = NULL; (name = agent_options_difference(&agent->options, options, name)) != NULL;) {
        json_append(names, json_string(name));
        log_write(&options->log, SELKIE_LOG_WARNING, "%s changed: restart the agent to apply it", name);
    }
    return names;
}

static json_t *apply_settings(struct agent *agent, struct agent_options *options, struct origins *origins,
                              struct error *error) {
    struct cluster_keys keys;
    struct http_tokens http_tokens;
    json_t *waiting = NULL;
    if (read_keys(agent, options, &keys, error) && http_tokens_read(options, &keys, &http_tokens, error) &&
        dns_open(agent, options, error) && change_node(agent, options, &keys, error)) {
        waiting = list_waiting(agent, options);
        agent_options_keep(options, &agent->options);
        agent->options = *options;
        set_http_tokens(agent, &http_tokens);
        handlers_use_settings(agent);
    } else {
        origins_locate(origins, error);
    }
    dns_close_others(agent);
    services_use_settings(agent); /* also after an error, to complete the rollback */
    registry_remove_evicted(agent);
    cluster_keys_wipe(&keys);
    return waiting;
}

/* "warnings" is left out if there are none, because clients of version 0.2 compare the whole object. */
static json_t *describe_result(json_t *waiting, const struct origins *origins) {
    json_t *result = json_object(), *warnings = json_array();
    for (size_t i = 0; i < origins->notice_count; i++) {
        if (origins->notices[i].level != SELKIE_LOG_INFO) {
            json_append(warnings, json_text(origins->notices[i].message.text));
        }
    }
    json_put(result, "waiting_for_restart", waiting);
    if (json_array_size(warnings) > 0) {
        json_put(result, "warnings", json_incref(warnings));
    }
    json_decref(warnings);
    return result;
}

json_t *reload_settings(struct agent *agent, struct error *error) {
    struct agent_options *options = memory_zeroed(1, sizeof *options);
    struct origins origins = {.count = 0};
    bool is_valid = agent_options_read(options, agent->argc, agent->argv, &origins, error) &&
                    programs_check(options, &agent->options, &origins, error);
    json_t *waiting = is_valid ? apply_settings(agent, options, &origins, error) : NULL;
    json_t *result = waiting != NULL ? describe_result(waiting, &origins) : NULL;
    free(options);
    if (result != NULL) {
        origins_log_notices(&origins, &agent->options.log);
        log_write(&agent->options.log, SELKIE_LOG_INFO, "reloaded the settings");
    } else {
        log_write(&agent->options.log, SELKIE_LOG_ERROR, "reload failed, keeping the current settings: %s",
                  error->text);
    }
    origins_free(&origins);
    return result;
}

void reload_all(struct agent *agent) {
    struct error error;
    json_decref(reload_settings(agent, &error));
}
