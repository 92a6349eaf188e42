#include "agent/init.h"

#include "agent/api/api.h"
#include "agent/runtime/agent_state.h"

static void deliver_event(void *agent, const struct agent_event *event) {
    (void)notify_event(agent, event);
}

static bool free_member_data(void *host) {
    struct agent *agent = host;
    struct own_table *table = &agent->services.table;

    /* An evicted registration stays out until the next reload, so none is evicted while more room is about to come. */
    const bool may_evict = !elections_will_free_room(&agent->elections);
    const bool has_made_room = may_evict ? own_table_make_room_for_settings(table) : own_table_displace_entry(table);
    if (has_made_room) {
        services_commit_soon(&agent->services);
    }
    return has_made_room;
}

/* Until its commit, an evicted registration still has checks and a stream, whose callbacks expect it to be offered. */
static void commit_member_data(void *host) {
    struct agent *agent = host;
    services_flush(&agent->services);
}

void agent_init(struct agent *agent) {
    struct agent_context *context = &agent->context;
    context->loop = &agent->loop;
    context->member = &agent->member;
    context->options = &agent->options;
    context->log = &agent->options.log;
    agent->publish_event = api_publish_event;
    agent->publish_stop = api_publish_stop;
    agent->searches.context = context;
    agent->kv.context = context;
    agent->handlers = (struct handlers){
        .context = context, .store = &agent->kv, .catalog = &agent->catalog, .replay = notify_replay, .host = agent};
    agent->jobs = (struct jobs){.context = context, .store = &agent->kv};
    agent->elections = (struct elections){.context = context,
                                          .handlers = &agent->handlers,
                                          .host = agent,
                                          .deliver = deliver_event,
                                          .free_member_data = free_member_data,
                                          .commit_member_data = commit_member_data};
}
