#include "agent/api/cluster_metrics.h"

#include "agent/services/lost.h"
#include "base/fnv.h"

#include <inttypes.h>
#include <string.h>

static void add_passing(struct cluster_metrics *metrics, const char *service, json_int_t count) {
    if (metrics->passing == NULL) {
        metrics->passing = json_object();
    }
    json_t *sum = json_object_get(metrics->passing, service);
    if (sum == NULL) {
        json_put(metrics->passing, service, json_integer(count));
    } else {
        (void)json_integer_set(sum, json_integer_value(sum) + count);
    }
}

/* A sum does not depend on the order of the members. The square keeps similar addresses from cancelling out. */
static uint32_t hash_address(const struct selkie_inet *address) {
    char text[SELKIE_INET_TEXT_SIZE];
    selkie_inet_format(address, text);
    const uint64_t hash = fnv_add(FNV_INIT, text, strlen(text));
    return (uint32_t)(hash * hash >> 16);
}

void cluster_metrics_add(struct cluster_metrics *metrics, const struct selkie_node_member *member) {
    char service[SERVICE_NAME_SIZE];
    struct selkie_node_instance instance;
    if (member->status != SELKIE_MEMBER_ALIVE && member->status != SELKIE_MEMBER_SUSPECT) {
        return;
    }
    metrics->members_hash += hash_address(&member->address);
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(member, &cursor, &instance);) {
        add_passing(metrics, service_name_lower(instance.service, service), instance.state == SELKIE_SERVICE_PASSING);
    }
}

static void print_header(FILE *out, const char *name, const char *help) {
    fprintf(out, "# HELP selkie_%s %s\n# TYPE selkie_%s gauge\n", name, help, name);
}

/* Names of services are DNS labels, and need no escaping. */
static void print_counts(FILE *out, const char *name, const char *help, json_t *services, const json_t *counts) {
    const char *service;
    json_t *unused;
    print_header(out, name, help);
    json_object_foreach(services, service, unused) {
        fprintf(out, "selkie_%s{service=\"%s\"} %" JSON_INTEGER_FORMAT "\n", name, service,
                json_integer_value(json_object_get(counts, service)));
    }
}

void cluster_metrics_print(FILE *out, const struct agent *agent, struct cluster_metrics *metrics) {
    json_t *lost = lost_count(agent), *unused;
    const char *service;
    json_object_foreach(lost, service, unused) {
        add_passing(metrics, service, 0);
    }
    print_counts(out, "service_passing_instances", "the passing instances of each service in the cluster",
                 metrics->passing, metrics->passing);
    print_counts(out, "service_lost_instances", "the lost instances of each service in the cluster", metrics->passing,
                 lost);
    json_decref(lost);
    print_header(out, "members_hash", "a hash of the addresses of the live members, equal on agents that agree");
    fprintf(out, "selkie_members_hash %" PRIu32 "\n", metrics->members_hash);
}

void cluster_metrics_free(struct cluster_metrics *metrics) {
    json_decref(metrics->passing);
}
