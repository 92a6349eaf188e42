#include "agent/checks/settings.h"

#include "agent/agent_state.h"
#include "agent/own_member.h"
#include "agent/services.h"

#include <strings.h>

static void on_report(void *context, const char *service, bool is_passing, const char *reason) {
    services_report(context, service, is_passing, reason);
}

/* Returns 0 if it has none. */
static uint16_t port_of(const struct selkie_node_member *member, const char *name) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_service service;
    while (selkie_node_next_service(member, &cursor, &service)) {
        if (strcasecmp(service.name, name) == 0) {
            return service.port;
        }
    }
    return 0;
}

/* The same variables that service handlers get. */
static struct environment make_environment(void *context, const char *service) {
    const struct agent *agent = context;
    struct environment environment = environment_make(agent->options.socket);
    struct selkie_node_member self = own_member(agent->member.node);
    char address[SELKIE_INET_TEXT_SIZE];
    uint16_t port = port_of(&self, service);
    selkie_inet_set_port(&self.address, port);
    environment_put(&environment, "SELKIE_SERVICE_NAME", service);
    environment_put(&environment, "SELKIE_SERVICE_ADDRESS",
                    port != 0 ? selkie_inet_format(&self.address, address) : "");
    return environment;
}

void checks_use_settings(struct agent *agent) {
    struct checks *checks = &agent->checks;
    checks->loop = &agent->loop;
    checks->log = &agent->options.log;
    checks->report = on_report;
    checks->environment = make_environment;
    checks->context = agent;
    checks_use(checks, &agent->options.checks, agent->options.check_every_us / 1000);
}
