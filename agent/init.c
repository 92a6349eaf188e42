#include "agent/init.h"

#include "agent/agent_state.h"

void agent_init(struct agent *agent) {
    struct agent_context *context = &agent->context;
    context->loop = &agent->loop;
    context->member = &agent->member;
    context->options = &agent->options;
    context->log = &agent->options.log;
}
