/* Routes for Prometheus and load balancers: metrics, and the health of the agent. */
#include "agent/api/cluster_metrics.h"
#include "agent/api/election_metrics.h"
#include "agent/api/jobs_metrics.h"
#include "agent/api/requests.h"
#include "agent/dns/dns.h"
#include "agent/events/describe.h"
#include "agent/http/slices.h"
#include "agent/own_member.h"
#include "cli/memory.h"
#include "cli/printable.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { MEMBERS_PER_STEP = 128, NODE_TEXT_SIZE = 64 << 10 };

/* ---- Metrics ---- */

static void print_header(FILE *out, const char *name, const char *type, const char *help) {
    fprintf(out, "# HELP selkie_%s %s\n# TYPE selkie_%s %s\n", name, help, name, type);
}

static void print_number(FILE *out, const char *name, const char *type, uint64_t value, const char *help) {
    print_header(out, name, type, help);
    fprintf(out, "selkie_%s %" PRIu64 "\n", name, value);
}

/* Prints `before`, and then the text in quotes, with unprintable characters escaped. */
static void print_label(FILE *out, const char *before, const char *text) {
    char *shown = printable_copy(text);
    fprintf(out, "%s=\"", before);
    for (const char *c = shown; *c != '\0'; c++) {
        if (*c == '\\' || *c == '"') {
            fputc('\\', out);
        }
        fputc(*c, out);
    }
    fputc('"', out);
    free(shown);
}

/* One line for each of the next members, whose value is 1. Returns false after the last. */
static bool print_members(FILE *out, const selkie_node *node, struct selkie_cursor *cursor, bool omits_alive,
                          struct cluster_metrics *cluster) {
    char address[SELKIE_INET_TEXT_SIZE];
    struct selkie_node_member member;
    for (unsigned i = 0; i < MEMBERS_PER_STEP; i++) {
        if (!selkie_node_next(node, cursor, &member)) {
            return false;
        }
        cluster_metrics_add(cluster, &member);
        if (omits_alive && member.status == SELKIE_MEMBER_ALIVE) {
            continue;
        }
        print_label(out, "selkie_member_status{name", member.name);
        print_label(out, ",address", selkie_inet_format(&member.address, address));
        print_label(out, ",status", selkie_member_status_name(member.status));
        fputs("} 1\n", out);
    }
    return true;
}

static void print_seeds(FILE *out, const struct agent *agent) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    print_header(out, "seed_silent_seconds", "gauge",
                 "how long a seed has not responded; 0 if it responded or was not contacted");
    while (selkie_node_next_seed(agent->member.node, &cursor, &seed)) {
        char *text = seed_commands_explain(&agent->options.seed_commands, seed.text);
        print_label(out, "selkie_seed_silent_seconds{seed", text);
        free(text);
        fprintf(out, "} %" PRIu64 "\n", seed.silent_for_us / 1000000);
    }
}

/* Returns the state of a service on this member: the most useful one among its instances. */
static const char *service_state(const struct selkie_node_member *self, const char *service) {
    static const char *const states[] = {"passing", "failing", "starting"};
    for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
        struct selkie_node_instance instance;
        for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(self, &cursor, &instance);) {
            if (strcasecmp(instance.service, service) == 0 && strcmp(instance_shown_state(&instance), states[i]) == 0) {
                return states[i];
            }
        }
    }
    return "draining";
}

static bool is_first_of_service(const struct selkie_node_member *self, const struct selkie_node_instance *instance) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance first;
    while (selkie_node_next_instance(self, &cursor, &first) && strcasecmp(first.service, instance->service) != 0) {
    }
    return instance_is_same(&first, instance);
}

/* Each agent reports only its own services. */
static void print_services(FILE *out, const selkie_node *node) {
    struct selkie_node_member self = own_member(node);
    struct selkie_node_instance instance;
    char text[INSTANCE_ID_SIZE];
    print_header(out, "service_state", "gauge", "1 for each service of this member, labelled with its best state");
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, &instance);) {
        if (is_first_of_service(&self, &instance)) {
            print_label(out, "selkie_service_state{service", instance.service);
            print_label(out, ",state", service_state(&self, instance.service));
            fputs("} 1\n", out);
        }
    }
    print_header(out, "instance_state", "gauge", "1 for each service instance of this member, labelled with its state");
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, &instance);) {
        const struct instance_id id = instance_id_of(&instance);
        print_label(out, "selkie_instance_state{service", instance.service);
        print_label(out, ",id", instance_id_format(&id, text));
        print_label(out, ",state", instance_shown_state(&instance));
        fputs("} 1\n", out);
    }
}

static void print_dns(FILE *out, const struct dns *dns) {
    const struct dns_counts counts = dns_counts(dns);
    print_header(out, "dns_questions_total", "counter", "DNS queries, labelled with their result");
    for (unsigned i = 0; i < DNS_RESULTS; i++) {
        print_label(out, "selkie_dns_questions_total{result", dns_result_names[i]);
        fprintf(out, "} %" PRIu64 "\n", counts.queries[i]);
    }
    print_number(out, "dns_clients_dropped_total", "counter", counts.dropped_clients,
                 "DNS clients over TCP that were disconnected at the connection limit");
}

/* Only the leader reports 1, so that the sum over all agents is the number of leaders. */
static void print_leader(FILE *out, const struct agent *agent) {
    const selkie_node *node = agent->member.node;
    struct selkie_node_election election = {.struct_size = sizeof election};
    (void)selkie_node_election(node, "", &election); /* fails if there is no voter */
    print_number(out, "leader", "gauge", election.is_self, "1 if this member is the leader");
    print_number(out, "leader_term", "gauge", election.term, "the term of the current leader; 0 if there is none");
    print_number(out, "leader_candidates", "gauge", election.candidates, "leader candidates that are alive");
    print_number(out, "leader_voters", "gauge", election.voters,
                 "leader candidates, including suspect and failed ones");
    print_number(out, "leader_voter", "gauge", agent->options.lead, "1 if this member is a leader candidate and votes");
    print_number(out, "leader_quorum", "gauge", agent->options.quorum,
                 "the quorum configured on this member; 0 if there is none");
}

static void print_agent(FILE *out, const struct agent *agent) {
    print_header(out, "build_info", "gauge", "always 1, labelled with the version of selkie");
    print_label(out, "selkie_build_info{version", selkie_version());
    fputs("} 1\n", out);
    print_number(out, "handlers_failed_total", "counter", agent->handlers.counts.failed,
                 "handler runs that failed, could not start or timed out");
    print_number(out, "handler_events_dropped_total", "counter", agent->handlers.counts.dropped,
                 "events and queries that were dropped because a handler's queue was full");
    print_number(out, "checks_failed_total", "counter", agent->services.check_host.failed_runs,
                 "health checks that failed or timed out");
    print_number(out, "snapshot_errors_total", "counter",
                 selkie_uv_snapshot_errors(&agent->member) + agent->snapshots_dropped, "failed writes of the snapshot");
    print_dns(out, agent->dns);
    print_number(out, "start_time_seconds", "gauge", agent->started_at,
                 "when the agent started, in seconds since the Unix epoch");
}

/* The first guess is large enough, so the node reads its member list only once. */
static void print_node(FILE *out, const selkie_node *node) {
    char *text = NULL;
    for (size_t capacity = 0, size = NODE_TEXT_SIZE; size >= capacity;) {
        capacity = size + 1;
        text = memory_resize(text, capacity, 1);
        size = selkie_node_metrics(node, text, capacity);
    }
    fputs(text, out);
    free(text);
}

/* A response in progress. No step reads the member list more than once. */
struct scrape {
    struct agent *agent;
    enum {
        SCRAPE_NODE,
        SCRAPE_MEMBERS,
        SCRAPE_CLUSTER,
        SCRAPE_LEADER,
        SCRAPE_ELECTIONS,
        SCRAPE_READ_JOBS,
        SCRAPE_JOBS,
        SCRAPE_REST,
        SCRAPE_DONE
    } stage;
    bool omits_alive;
    struct selkie_cursor members;
    struct cluster_metrics cluster;
    struct election_metrics elections;
    struct jobs_metrics jobs;
};

/* Returns true if the stage has more to do. */
static bool print_stage(FILE *out, struct scrape *scrape) {
    struct agent *agent = scrape->agent;
    const selkie_node *node = agent->member.node;
    switch (scrape->stage) {
    case SCRAPE_NODE:
        print_node(out, node);
        print_header(out, "member_status", "gauge", "1 for each member, labelled with its status");
        return false;
    case SCRAPE_MEMBERS:
        return print_members(out, node, &scrape->members, scrape->omits_alive, &scrape->cluster);
    case SCRAPE_CLUSTER:
        cluster_metrics_print(out, agent, &scrape->cluster);
        return false;
    case SCRAPE_LEADER:
        print_seeds(out, agent);
        print_services(out, node);
        print_leader(out, agent);
        return false;
    case SCRAPE_ELECTIONS:
        return election_metrics_read_next(&scrape->elections, node);
    case SCRAPE_READ_JOBS:
        return jobs_metrics_read_next(&scrape->jobs, agent);
    case SCRAPE_JOBS:
        return jobs_metrics_print_next(out, &scrape->jobs);
    case SCRAPE_REST:
    case SCRAPE_DONE:
    default:
        election_metrics_print(out, agent, &scrape->elections);
        print_agent(out, agent);
        return false;
    }
}

static bool continue_scrape(void *context, struct http_body *body) {
    struct scrape *scrape = context;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (out != NULL && !print_stage(out, scrape)) {
        scrape->stage++;
    }
    if (out == NULL || fclose(out) != 0) {
        body->is_out_of_memory = true;
    } else {
        http_body_append(body, text, size);
    }
    free(text);
    return scrape->stage != SCRAPE_DONE;
}

static void free_scrape(void *context) {
    struct scrape *scrape = context;
    cluster_metrics_free(&scrape->cluster);
    election_metrics_free(&scrape->elections);
    job_list_free(&scrape->jobs.list);
    free(scrape);
}

void get_metrics(struct agent *agent, struct http_request *request) {
    struct scrape *scrape = memory_zeroed(1, sizeof *scrape);
    scrape->agent = agent;
    scrape->omits_alive = agent->options.metrics_omit_alive;
    http_respond_in_slices(request, "text/plain; version=0.0.4; charset=utf-8",
                           (struct http_producer){.step = continue_scrape, .release = free_scrape, .context = scrape});
}

/* ---- Health ---- */

/* An agent that knows no other member is healthy: otherwise the first agent of a cluster never would be. */
void get_health(struct agent *agent, struct http_request *request) {
    struct selkie_node_member self = own_member(agent->member.node);
    const char *text = agent->is_leaving || self.status == SELKIE_MEMBER_LEFT ? "the agent is leaving the cluster\n"
                       : self.status == SELKIE_MEMBER_FAILED ? "the other members consider this member failed\n"
                                                             : "ok\n";
    bool is_healthy = strcmp(text, "ok\n") == 0;
    http_respond(request, is_healthy ? 200 : 503, "text/plain; charset=utf-8", memory_copy(text), strlen(text));
}
