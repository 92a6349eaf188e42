#include "agent/init.h"

#include "agent/api/api.h"
#include "agent/runtime/agent_state.h"

static void deliver_event(void *agent, const struct agent_event *event) {
    (void)notify_event(agent, event);
}

static bool free_member_data(void *host) {
    struct agent *agent = host;
    const bool has_made_room = own_table_make_room_for_settings(&agent->services.table);
    if (has_made_room) {
        services_commit_soon(&agent->services);
    }
    return has_made_room;
}

void agent_init(struct agent *agent) {
    struct agent_context *context = &agent->context;
    context->loop = &agent->loop;
    context->member = &agent->member;
    context->options = &agent->options;
    context->log = &agent->options.log;
    agent->publish_event = api_publish_event;
    agent->searches.context = context;
    agent->kv.context = context;
    agent->handlers = (struct handlers){
        .context = context, .store = &agent->kv, .catalog = &agent->catalog, .replay = notify_replay, .host = agent};
    agent->jobs = (struct jobs){.context = context, .store = &agent->kv};
    agent->elections = (struct elections){.context = context,
                                          .handlers = &agent->handlers,
                                          .host = agent,
                                          .deliver = deliver_event,
                                          .free_member_data = free_member_data};
}
