/* Sends real queries, and compares the answers with the protocol's tables; check_dns.h states the invariant. */
#include "check_dns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/dns/dig.h"
#include "agent/dns/rotation.h"
#include "check_readers.h"

/* ---- Failing open ---- */

/* `db` is strict, so it never fails open. `api` is in Consul's format, so it does only if it is named. */
static const struct fail_open {
    const char *setting;
    uint64_t services;
} fail_opens[] = {{"node_exporter", 1U << EXPORTER},
                  {"node_exporter,db,api", 1U << EXPORTER | 1U << API},
                  {"*", ~(1U << DB | 1U << API)}};

static const struct fail_open *fail_open_of(const struct world *world) {
    return &fail_opens[world->plan->seed % COUNT_OF(fail_opens)];
}

void dns_plan_fail_open(struct world *world) {
    struct error error;
    if (!dns_settings_add_fail_open(&world->guest->dns, fail_open_of(world)->setting, &error)) {
        selkie_panic(error.text);
    }
}

static bool is_named_to_fail_open(const struct process *process, enum service service) {
    const struct fail_open *fail_open = fail_open_of(process->world);
    return strcmp(fail_open->setting, "*") != 0 && (fail_open->services & bit(service)) != 0;
}

static bool is_live_or_kept(const struct process *process, const struct catalog_instance *instance) {
    return !instance->member->is_failed || catalog_is_kept(process->guest->catalog, instance);
}

/* Kept instances count as passing. */
static enum instance_health find_served_health(const struct process *process, enum service service) {
    if ((fail_open_of(process->world)->services & bit(service)) == 0) {
        return INSTANCE_PASSING;
    }
    const struct catalog_instances list = instances_of(process, service);
    enum instance_health best = INSTANCE_FAILING;
    for (size_t i = 0; i < list.count; i++) {
        const struct catalog_instance *instance = list.items[i];
        if (!is_live_or_kept(process, instance)) {
            continue;
        }
        if (service == API && !instance->has_record) {
            return INSTANCE_PASSING; /* only the record says that the instance is not really strict */
        }
        best = instance->health < best ? instance->health : best;
    }
    return best;
}

/* ---- What the protocol says ---- */

struct selection {
    struct record_set records;
    size_t count;
    const struct catalog_instance *last;
    bool is_known, has_starting; /* the name has any instance, or a starting instance on a live member */
};

static void add_records(struct record_set *set, enum service service, const struct catalog_instance *instance) {
    const uint16_t port = instance->record.port;
    if (service != BILLING && !is_visitor(&instance->member->address)) {
        set->addresses |= bit(network_address(&instance->member->address));
    }
    if (port != 0) {
        set->endpoints[slot_machine(port)] |= bit(slot_endpoint(port));
    }
}

static struct selection select_instances(const struct process *process, enum service service, const char *tag) {
    const enum catalog_readiness readiness = catalog_view(process->guest->catalog)->readiness;
    struct selection selection = {};
    if (readiness == CATALOG_JOINING || readiness == CATALOG_REVOKED) {
        return selection;
    }
    const struct catalog_instances list = instances_of(process, service);
    const enum instance_health served = find_served_health(process, service);
    for (size_t i = 0; i < list.count; i++) {
        const struct catalog_instance *instance = list.items[i];
        if (!readers_has_tag(instance, tag)) {
            continue;
        }
        selection.is_known = true;
        selection.has_starting |= instance->health == INSTANCE_STARTING && !instance->member->is_failed;
        if (!is_live_or_kept(process, instance) || instance->health != served ||
            readers_must_leave_out(process, list, instance)) {
            continue;
        }
        if (instance->member->is_failed || instance->health != INSTANCE_PASSING) {
            count(process->world, instance->member->is_failed ? SAW_KEPT : SAW_FALLBACK);
        }
        add_records(&selection.records, service, instance);
        selection.count++;
        selection.last = instance;
    }
    return selection;
}

/* Returns the strongest doubt about a member that may have taken over from the only selected instance. */
static enum doubt judge_rivals(const struct process *process, enum service service, const struct selection *selection) {
    if (selection->count != 1 || !selection->last->member->is_failed) {
        return NOT_DOUBTFUL;
    }
    const struct catalog_instances list = instances_of(process, service);
    enum doubt strongest = NOT_DOUBTFUL;
    for (size_t i = 0; i < list.count; i++) {
        const struct catalog_member *member = list.items[i]->member;
        if (member->is_failed && member != selection->last->member && list.items[i]->health != INSTANCE_DRAINING) {
            const enum doubt doubt = silences_judge(process, &member->address);
            strongest = doubt > strongest ? doubt : strongest;
        }
    }
    return strongest;
}

static enum dns_result expect_result(const struct process *process, const struct selection *selection) {
    const struct catalog_view *view = catalog_view(process->guest->catalog);
    if (selection->count > 0) {
        return DNS_WAS_ANSWERED;
    }
    if (selection->has_starting) {
        return DNS_WAS_NOT_READY;
    }
    const bool misses_nobody =
        (view->has_all_remembered || view->is_cluster_of_one) && !selkie_node_awaits_absent(process->node);
    const bool has_taken_out = view->readiness == CATALOG_CUT_OFF && misses_nobody && selection->is_known;
    return view->readiness == CATALOG_READY || has_taken_out ? DNS_WAS_MISSING : DNS_WAS_NOT_READY;
}

/* ---- What the agent says ---- */

/* Reads the text of dig_read. The addresses of an SRV answer are in its additional section. */
static struct record_set parse_records(const char *text, bool is_ipv6) {
    const char *address_mark = is_ipv6 ? " AAAA fd00::" : " A 10.0.0.";
    struct record_set set = {};
    for (const char *at = text; *(at = readers_text_after(at, address_mark)) != '\0';) {
        char *end;
        const unsigned last_byte = (unsigned)strtoul(at, &end, is_ipv6 ? 16 : 10);
        if (*end != ':') { /* only the address of a visitor goes on */
            set.addresses |= bit(last_byte - 1);
        }
    }
    for (const char *at = text; *(at = readers_text_after(at, " SRV ")) != '\0';) {
        const uint16_t port = (uint16_t)strtoul(readers_text_after(readers_text_after(at, " "), " "), nullptr, 10);
        set.endpoints[slot_machine(port)] |= bit(slot_endpoint(port));
    }
    return set;
}

static enum dns_result ask_dns(struct process *process, enum service service, const char *name,
                               struct record_set *records) {
    static struct dns_reply reply;
    static char text[DIG_TEXT_SIZE];
    const bool is_ipv6 = process->world->plan->is_ipv6;
    const uint16_t address_type = is_ipv6 ? DNS_AAAA : DNS_A;
    uint8_t query[DIG_QUESTION_SIZE];
    const size_t size = dig_ask(query, name, service != BACKUP ? DNS_SRV : address_type, 0);
    process->guest->responder.hosts.now_ms = process_monotonic_clock(process) / 1000;
    dns_answer(&process->guest->responder, &(struct dns_client){.uses_tcp = true}, query, size, &reply);
    readers_expect(process, dig_read(text, reply.bytes, reply.size), "a damaged DNS answer", name);
    *records = parse_records(text, is_ipv6);
    return reply.result;
}

static bool are_same(const struct record_set *one, const struct record_set *other) {
    return memcmp(one, other, sizeof *one) == 0;
}

/* GET /v1/services and the status say with these verdicts what DNS returns. */
static void check_verdicts(struct process *process, enum service service, const struct record_set *answered,
                           size_t answered_count) {
    const struct catalog *catalog = process->guest->catalog;
    const struct catalog_service *found = catalog_find_service(catalog, service_names[service]);
    if (found == nullptr) {
        return;
    }
    const struct rotation rotation = rotation_of(catalog, &process->world->guest->dns, found);
    struct record_set records = {};
    for (size_t i = 0; i < found->instances.count; i++) {
        if (rotation_judge(&rotation, found->instances.items[i]).reason == nullptr) {
            add_records(&records, service, found->instances.items[i]);
        }
    }
    readers_expect(process, are_same(&records, answered) && rotation.returned_count == answered_count,
                   "the verdicts on DNS", service_names[service]);
}

struct dns_outcome dns_check_name(struct process *process, enum service service, const char *tag) {
    char name[DNS_NAME_SIZE];
    snprintf(name, sizeof name, "%s%s%s.service." DNS_DEFAULT_DOMAIN, tag, tag[0] != '\0' ? "." : "",
             service_names[service]);
    struct record_set records;
    const enum dns_result result = ask_dns(process, service, name, &records);
    const struct selection selection = select_instances(process, service, tag);
    const enum doubt rival =
        is_named_to_fail_open(process, service) ? NOT_DOUBTFUL : judge_rivals(process, service, &selection);
    const bool is_withheld = rival != NOT_DOUBTFUL && result == DNS_WAS_NOT_READY;
    if (rival == DOUBTFUL) {
        count_check(process->world, NO_GUESSED_PRIMARY);
        if (!is_withheld) {
            violate(process->world, NO_GUESSED_PRIMARY, NO_SUBJECTS, "%s answers %s with the only kept instance, on %s",
                    process->name, name, selection.last->member->name);
        }
    }
    readers_expect(process, are_same(&records, is_withheld ? &(struct record_set){} : &selection.records), "DNS", name);
    readers_expect(process, is_withheld || result == expect_result(process, &selection), "the response code", name);
    if (tag[0] == '\0') {
        check_verdicts(process, service, &records, is_withheld ? 0 : selection.count);
    }
    return (struct dns_outcome){.records = selection.records,
                                .is_denied = result != DNS_WAS_ANSWERED && result != DNS_WAS_NOT_READY};
}
