/* Counters, as a struct and in the text format of Prometheus. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/versioned.h"
#include "node/core/state.h"
#include "node/members/services.h"
#include "node/members/signed_data.h"

void selkie_node_get_stats_(const selkie_node *node, struct selkie_node_stats *stats, size_t struct_size) {
    versioned_give(stats, struct_size, &node->stats, sizeof node->stats);
}

/* ---- Output like snprintf: truncated to the buffer, but with the full size counted ---- */

struct text {
    char *bytes;
    size_t capacity;
    size_t size;
};

[[gnu::format(printf, 2, 3)]]
static void print(struct text *text, const char *format, ...) {
    size_t used = min_size(text->size, text->capacity);
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(text->capacity > used ? text->bytes + used : NULL, text->capacity - used, format, arguments);
    va_end(arguments);
    text->size += size > 0 ? (size_t)size : 0;
}

static void print_header(struct text *text, const char *name, const char *suffix, const char *help, const char *type) {
    print(text, "# HELP selkie_%s%s %s\n# TYPE selkie_%s%s %s\n", name, suffix, help, name, suffix, type);
}

static void print_gauge(struct text *text, const char *name, const char *help, uint64_t value) {
    print_header(text, name, "", help, "gauge");
    print(text, "selkie_%s %" PRIu64 "\n", name, value);
}

static void print_seconds(struct text *text, const char *name, const char *suffix, uint64_t us) {
    print(text, "selkie_%s%s %" PRIu64 ".%06" PRIu64 "\n", name, suffix, us / 1000000, us % 1000000);
}

struct counter {
    const char *name, *help;
    size_t offset; /* in its struct */
};

static const struct counter node_counters[] = {
#define SELKIE_X(name, help) {#name, help, offsetof(struct selkie_node_stats, name)},
    SELKIE_NODE_COUNTERS(SELKIE_X)
#undef SELKIE_X
};

static const struct counter engine_counters[] = {
#define SELKIE_X(name, help) {#name, help, offsetof(struct selkie_stats, name)},
    SELKIE_COUNTERS(SELKIE_X)
#undef SELKIE_X
};

/* Values that are not cumulative. */
static bool is_gauge(const char *name) {
    static const char *const gauges[] = {"awareness", "keys_unlocked",        "snapshots_damaged",      "clock_behind",
                                         "failures",  "updates_backlog_most", "broadcasts_backlog_most"};
    for (size_t i = 0; i < sizeof gauges / sizeof *gauges; i++) {
        if (strcmp(name, gauges[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns true if the node has a counter with this name. An engine's counter with the same name counts the same thing,
 * and is not printed, because Prometheus rejects duplicate names. */
static bool is_node_counter(const char *name) {
    for (size_t i = 0; i < sizeof node_counters / sizeof *node_counters; i++) {
        if (strcmp(node_counters[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the name under which a counter is exported. Two counters need another name, because promtool reads "us" as
 * microseconds, and rejects abbreviated units. */
static const char *metric_name(const char *counter) {
    if (strcmp(counter, "packets_not_for_us") == 0) {
        return "packets_for_others";
    }
    return strcmp(counter, "probes_time_us") == 0 ? "probes_time_seconds" : counter;
}

static void print_counter(struct text *text, const struct counter *counter, uint64_t value) {
    const char *name = metric_name(counter->name), *suffix = is_gauge(counter->name) ? "" : "_total";
    print_header(text, name, suffix, counter->help, is_gauge(counter->name) ? "gauge" : "counter");
    if (strstr(name, "_seconds") != NULL) {
        print_seconds(text, name, suffix, value);
    } else {
        print(text, "selkie_%s%s %" PRIu64 "\n", name, suffix, value);
    }
}

static void print_counters(struct text *text, const struct counter *counters, size_t count, const void *stats) {
    for (size_t i = 0; i < count; i++) {
        uint64_t value;
        memcpy(&value, (const char *)stats + counters[i].offset, sizeof value);
        if (counters == node_counters || !is_node_counter(counters[i].name)) {
            print_counter(text, &counters[i], value);
        }
    }
}

/* Prints the number of members by status, of impaired members, and of the services of active members by state. One pass
 * over the member list counts them all. */
static void print_members(struct text *text, const selkie_node *node) {
    uint32_t counts[SELKIE_MEMBER_FAILED + 1] = {0}, service_counts[SELKIE_SERVICE_DRAINING + 1] = {0};
    uint32_t impaired = 0;
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    while (selkie_node_next(node, &cursor, &member)) {
        struct selkie_cursor service_cursor = {0};
        struct service service;
        counts[member.status]++;
        if (member.is_impaired != 0) {
            impaired++;
        }
        while (member.status <= SELKIE_MEMBER_SUSPECT && services_next(&member, &service_cursor, &service)) {
            service_counts[services_state(&member, service.flags)]++;
        }
    }
    print_header(text, "members", "", "known members, including this one", "gauge");
    for (unsigned status = 0; status <= SELKIE_MEMBER_FAILED; status++) {
        print(text, "selkie_members{status=\"%s\"} %" PRIu32 "\n",
              selkie_member_status_name((enum selkie_member_status)status), counts[status]);
    }
    print_gauge(text, "members_impaired", "members that say that they are impaired, including this one", impaired);
    print_gauge(text, "impaired", "1 while this member steps back, because it loses packets or keeps pausing",
                node->tags.availability == AVAILABILITY_IMPAIRED);
    print_header(text, "services", "", "services of the members that are alive or suspect", "gauge");
    for (unsigned state = 0; state <= SELKIE_SERVICE_DRAINING; state++) {
        print(text, "selkie_services{state=\"%s\"} %" PRIu32 "\n",
              selkie_service_state_name((enum selkie_service_state)state), service_counts[state]);
    }
}

/* Prints the upper bound of a histogram's bucket in seconds. Omits trailing zeros, as other exporters do. Avoids %f,
 * whose decimal point depends on the locale. */
static void print_bucket_bound(struct text *text, uint64_t us) {
    uint64_t fraction = us % 1000000;
    int digits = 6;
    if (us == UINT64_MAX) {
        print(text, "+Inf");
        return;
    }
    for (; digits > 0 && fraction % 10 == 0; digits--) {
        fraction /= 10;
    }
    print(text, "%" PRIu64 "%s%.*" PRIu64, us / 1000000, digits > 0 ? "." : "", digits, fraction);
}

static void print_propagation(struct text *text, const struct selkie_node_propagation *histogram) {
    uint64_t count = 0;
    print_header(text, "propagation_seconds", "",
                 "propagation latency: the time for an event to reach a member, and for its confirmation to return",
                 "histogram");
    for (unsigned i = 0; i < SELKIE_PROPAGATION_BUCKETS; i++) {
        count += histogram->counts[i];
        print(text, "selkie_propagation_seconds_bucket{le=\"");
        print_bucket_bound(text, histogram->up_to_us[i]);
        print(text, "\"} %" PRIu64 "\n", count);
    }
    print_seconds(text, "propagation_seconds", "_sum", histogram->sum_us);
    print(text, "selkie_propagation_seconds_count %" PRIu64 "\n", count);
}

/* Prints the gauges of the key-value store. A node without a store has the limit 0, and prints none. */
static void print_kv(struct text *text, const selkie_node *node) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(node, &status);
    const struct {
        const char *name, *help;
        uint64_t value;
    } gauges[] = {
        {"kv_entries", "entries in the key-value store", status.entries},
        {"kv_size_bytes", "the size of the store, as counted against its limit", status.size},
        {"kv_reserved_size_bytes", "the size of the reserved keys, which have their own space", status.reserved_size},
        {"kv_limit_bytes", "the size at which this node refuses writes that enlarge the store", status.limit},
        {"kv_tombstones", "deletes and expired entries that the store remembers", status.tombstones},
        {"kv_links", "links of the store to other members", status.links},
        {"kv_file_size_bytes", "the size of the file of the store, once this node has written it", status.file_size},
        {"kv_synced", "1 once the store has caught up with the cluster", status.is_synced},
        {"kv_waits_for_seeds", "1 while the store is not synced because too few seeds have answered",
         status.waits_for_seeds},
        {"kv_stalled", "1 while the store refuses writes of other members, at twice its limit", status.is_stalled},
        {"kv_file_failing", "1 while the file of the store cannot be written", status.is_file_failing},
        {"kv_file_aside", "1 while a file with another cluster name or key is kept aside", status.is_file_aside},
        {"kv_other_limit_links", "links of the store to members with another limit", status.other_limit_links},
        {"kv_orphans", "records of the store that are not replicated, because they lack a valid signer",
         status.orphans},
        {"kv_unendorsed_records", "records of the store that are unsigned, revoked or from another authority",
         status.unendorsed_records}};
    for (size_t i = 0; status.limit > 0 && i < sizeof gauges / sizeof *gauges; i++) {
        print_header(text, gauges[i].name, "", gauges[i].help, "gauge");
        print(text, "selkie_%s %" PRIu64 "\n", gauges[i].name, gauges[i].value);
    }
}

/* Counts the live members that still accept a shared key, including this node. Signed data says whether its member
 * does. A member without signed data is counted as long as we accept a shared key ourselves. */
static uint32_t count_members_trusting_key(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    struct signed_data data;
    uint32_t count = trust_accepts_unsigned(node);
    while (selkie_node_next(node, &cursor, &member)) {
        if (!member.is_self && member.status <= SELKIE_MEMBER_SUSPECT) {
            const bool is_signed = signed_data_find(node, &member.address, &data);
            const bool trusts_key = is_signed ? data.trusts_key : trust_accepts_unsigned(node);
            if (trusts_key) {
                count++;
            }
        }
    }
    return count;
}

static void print_credentials(struct text *text, const selkie_node *node) {
    uint64_t revocations = 0;
    if (node->trust == NULL) {
        return;
    }
    for (uint32_t i = 0; i < node->trust->authority_count; i++) {
        revocations += node->trust->authorities[i].revocations.count;
    }
    print_gauge(text, "revocations", "revocations that this member holds", revocations);
    print_gauge(text, "members_trusting_key", "live members that accept a shared key, including this one",
                count_members_trusting_key(node));
    print_gauge(text, "credential_revoked", "1 while the credential of this member is revoked", trust_is_revoked(node));
}

size_t selkie_node_metrics(const selkie_node *node, char *bytes, size_t size) {
    struct text text = {.bytes = bytes, .capacity = size};
    struct selkie_stats engine;
    selkie_get_stats(node->engine, &engine);
    engine.members_flapped = node->rows.flap_count;
    print_members(&text, node);
    print_kv(&text, node);
    print_credentials(&text, node);
    print_propagation(&text, &node->propagation.histogram);
    print_counters(&text, node_counters, sizeof node_counters / sizeof *node_counters, &node->stats);
    print_counters(&text, engine_counters, sizeof engine_counters / sizeof *engine_counters, &engine);
    return text.size;
}
