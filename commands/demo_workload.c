#include "commands/demo_workload.h"

#include <stdlib.h>
#include <sys/wait.h>

/* No servers run, so all checks are TTL checks, and the demo reports their results. */
#define TTL "1h"
#define COMMON_FLAGS "--cluster=demo", "--check=" DEMO_SERVICE "=ttl:" TTL
#define API "--service=api:9000 tag=v2 check-ttl=" TTL
#define CACHE "--service=cache:6379 check-ttl=" TTL
#define VOTER "--election=scheduler quorum=2"

/* The priorities favour the agents that will fail, so that the leader changes. */
static const struct {
    const char *service; /* besides DEMO_SERVICE */
    const char *flags[DEMO_FLAGS_MAX + 1];
} roles[DEMO_AGENT_COUNT] = {
    [ANN] = {"api", {COMMON_FLAGS, "--tag=zone=a", API}},
    [BOB] = {"api", {COMMON_FLAGS, "--tag=zone=a", API, VOTER " priority=2"}},
    [CAT] = {"api", {COMMON_FLAGS, "--tag=zone=b", API}},
    [DAN] = {"cache", {COMMON_FLAGS, "--tag=zone=b", CACHE, VOTER " priority=1"}},
    [EVE] = {"cache", {COMMON_FLAGS, "--tag=zone=c", CACHE, VOTER " priority=3"}},
};

static const struct {
    const char *key, *value;
} entries[] = {{"config/web/workers", "8"}, {"config/api/limits", "{\"per_second\": 100}"}, {"flags/checkout", "on"}};

void demo_workload_configure(struct demo_agents *demo) {
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        demo->agents[i].flags = roles[i].flags;
    }
}

static bool report_check(const struct demo_agent *agent, const char *service, const char *status, struct error *error) {
    json_t *body = json_object();
    json_put(body, "service", json_text(service));
    json_put(body, "status", json_text(status));
    return client_post(&agent->client, "/v1/report", body, error) == EXIT_SUCCESS;
}

bool demo_workload_report_checks(const struct demo_agents *demo, struct error *error) {
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        const struct demo_agent *agent = &demo->agents[i];
        if (!demo_agent_can_respond(agent)) {
            continue;
        }
        if (!report_check(agent, DEMO_SERVICE, agent->is_failing ? "failing" : "passing", error) ||
            !report_check(agent, roles[i].service, "passing", error)) {
            return false;
        }
    }
    return true;
}

static bool write_entries(const struct demo_agent *agent, struct error *error) {
    for (size_t i = 0; i < sizeof entries / sizeof *entries; i++) {
        json_t *body = json_object();
        json_put(body, "key", json_text(entries[i].key));
        json_put(body, "value", json_text(entries[i].value));
        if (client_post(&agent->client, "/v1/kv/set", body, error) != EXIT_SUCCESS) {
            return false;
        }
    }
    return true;
}

/* Calls the job on all agents, as cron would, and waits for the calls. A failed call is for the web UI to show. The
 * job's command is selkie itself, because the container image has no other program. */
static void run_job(const struct demo_agents *demo) {
    pid_t calls[DEMO_AGENT_COUNT];
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        const struct demo_agent *agent = &demo->agents[i];
        const char *const command[] = {
            "selkie", "run", "--socket", agent->client.socket, "--one", "backup", "--", demo->program, "version", NULL};
        calls[i] = demo_agents_spawn(demo, agent, command);
    }
    for (size_t i = 0; i < DEMO_AGENT_COUNT; i++) {
        if (calls[i] > 0) {
            (void)waitpid(calls[i], NULL, 0);
        }
    }
}

bool demo_workload_run(const struct demo_agents *demo, struct error *error) {
    if (!write_entries(&demo->agents[ANN], error)) {
        return false;
    }
    run_job(demo);
    return true;
}
