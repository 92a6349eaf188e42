/* The node's callbacks: how the agent reacts to what happens in the cluster. */
#include "agent/api/api.h"
#include "agent/api/audit.h"
#include "agent/api/join_waits.h"
#include "agent/base/systemd.h"
#include "agent/catalog/catalog.h"
#include "agent/discovery/lost.h"
#include "agent/http/pending.h"
#include "agent/jobs/called.h"
#include "agent/jobs/job_store.h"
#include "agent/jobs/quorum.h"
#include "agent/jobs/runs.h"
#include "agent/join/seed_search.h"
#include "agent/key_writer.h"
#include "agent/kv/feed.h"
#include "agent/kv/waits.h"
#include "agent/registry/registry.h"
#include "agent/runtime/agent_state.h"
#include "agent/runtime/loss_causes.h"
#include "agent/runtime/notify.h"
#include "agent/serve.h"
#include "agent/status/earlier_failures.h"
#include "cli/platform/processes.h"

#include <stdlib.h>

static struct agent *agent_of(void *member) {
    return ((selkie_uv *)member)->data;
}

static void on_changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    accusers_follow(&agent_of(ctx)->accused, change, member);
}

static void on_event(void *ctx, const struct selkie_node_event *event) {
    custom_events_receive(agent_of(ctx), event);
}

static void on_asked(void *ctx, const struct selkie_node_incoming_query *question) {
    struct agent *agent = agent_of(ctx);
    struct agent_event event = agent_event_from_query(agent->member.node, question);
    if (event.certified_name != NULL) {
        notify_log_custom(agent, &event);
    }
    if (notify_event(agent, &event) == 0) {
        (void)selkie_node_answer(agent->member.node, question->query, NULL, 0);
    }
}

static void on_replied(void *ctx, const struct selkie_node_reply *reply) {
    if (!earlier_failures_replied(agent_of(ctx), reply)) {
        api_replied(agent_of(ctx), reply);
    }
}

static void on_log(void *ctx, enum selkie_log_level level, const char *line) {
    const struct agent_options *options = &agent_of(ctx)->options;
    char *explained = seed_commands_explain(&options->seed_commands, line);
    if (seed_commands_are_named_in(line)) { /* the line can quote the program's error, or a host that it printed */
        log_write_private(&options->log, level, "%s", explained);
    } else {
        log_write(&options->log, level, "%s", explained);
    }
    free(explained);
}

static void on_look_up(void *ctx, uint32_t lookup, const char *name) {
    seed_search_start(&agent_of(ctx)->searches, lookup, name);
}

static void on_answered(void *ctx, const struct selkie_inet *address, uint64_t round_trip_us) {
    reachability_answered(agent_of(ctx), address, round_trip_us);
    job_runs_answered(&agent_of(ctx)->jobs, address, round_trip_us);
}

static void on_full_size_reply(void *ctx, const struct selkie_inet *address) {
    reachability_answered_full_size(agent_of(ctx), address);
}

static void on_election(void *ctx, const struct selkie_node_election *election) {
    elections_notify(&agent_of(ctx)->elections, election);
}

static void on_kv_changed(void *ctx, const struct selkie_kv_entry *entry) {
    kv_log_change(&agent_of(ctx)->kv, entry);
    catalog_follow_entry(agent_of(ctx)->catalog, entry);
    lost_follow_entry(&agent_of(ctx)->lost, entry);
    loss_cause_amend_history(&agent_of(ctx)->lost, &agent_of(ctx)->history, entry->key);
    job_runs_follow_entry(&agent_of(ctx)->jobs, entry);
    kv_feeds_record(&agent_of(ctx)->kv, entry);
    consul_notify_entry(&agent_of(ctx)->consul, entry);
}

static void on_kv_synced(void *ctx) {
    log_write(&agent_of(ctx)->options.log, SELKIE_LOG_INFO, "the key-value store is synced");
    agent_of(ctx)->kv.log_limit.is_synced = true;
    kv_feeds_notify_all(&agent_of(ctx)->kv);
    kv_waits_notify_synced(&agent_of(ctx)->kv);
}

static void on_kv_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    kv_waits_notify_confirmed(&agent_of(ctx)->kv, result);
    consul_notify_confirmed(&agent_of(ctx)->consul, result);
    job_runs_waited(&agent_of(ctx)->jobs, result);
}

static void on_left(void *ctx, bool heard) {
    struct agent *agent = agent_of(ctx);
    if (heard) {
        log_write(&agent->options.log, SELKIE_LOG_INFO, "left the cluster");
    } else {
        log_write(&agent->options.log, SELKIE_LOG_WARNING,
                  "left, but no other member confirmed it: they may report a failure");
    }
    agent->context.has_left = true;
    notify_stop(agent);
    api_notify_left(agent, heard);
    handlers_stop(&agent->handlers);
    kv_waits_stop(&agent->kv);
    join_waits_stop(agent);
    elections_stop(&agent->elections);
    services_stop(&agent->services);
    seed_search_stop(&agent->searches);
    accusers_clear(&agent->accused);
    audit_stop(agent);
    registry_stop(agent->registry);
    job_quorum_stop(&agent->jobs);
    job_runs_stop(&agent->jobs);
    job_pings_stop(&agent->jobs);
    job_called_stop(&agent->jobs);
    job_store_stop(&agent->jobs);
    pending_refuse_all(&agent->status_waits, 503, "the agent is stopping");
    serve_stop(agent);
    earlier_failures_free(agent);
    lost_file_close(&agent->lost_file);
    lost_free(&agent->lost);
    discovery_close(&agent->discovery);
    own_table_free(&agent->services.table);
    watchdog_stop(agent->watchdog);
    revocations_stop(agent);
    selkie_uv_close(&agent->member, NULL);
}

/* A rotation sends the key as an ordinary query, which leaves copies in the event log, the engine's queue and the
 * buffers of packets and requests. A core dump could exclude those only together with most of the heap. */
static const char *on_store_keys(void *ctx, const struct selkie_node_key_change *change) {
    struct agent *agent = ((selkie_uv *)ctx)->data;
    process_set_undumpable();
    key_history_add(&agent->key_history, &agent->keys);
    return key_writer_store(ctx, change);
}

const struct selkie_host agent_host = {.struct_size = sizeof agent_host,
                                       .changed = on_changed,
                                       .left = on_left,
                                       .log = on_log,
                                       .resolve = on_look_up,
                                       .ping_reply = on_answered,
                                       .full_size_reply = on_full_size_reply,
                                       .event = on_event,
                                       .query = on_asked,
                                       .replied = on_replied,
                                       .store_keys = on_store_keys,
                                       .election = on_election,
                                       .kv_changed = on_kv_changed,
                                       .kv_synced = on_kv_synced,
                                       .kv_waited = on_kv_waited,
                                       .revoked = revocations_notice,
                                       .wants_moves = true};
