/* Has one kind of instance for each way in which the agent publishes instances. */
#include "slots.h"

#include <stdio.h>
#include <string.h>

enum { FIRST_PORT = 10000, PORTS_PER_MACHINE = 100, BULK_TAGS = 4 };

const char *const service_names[SERVICE_COUNT] = {"web",    "db",      "api", "twins", "node_exporter",
                                                  "backup", "billing", "pay", "bulk"};

const struct slot slots[SLOT_COUNT] = {
    {.service = WEB, .has_check = true, .is_setting = true},
    {.service = WEB},
    {.service = WEB, .id = "web-1"},
    {.service = DB, .has_check = true},                    /* strict */
    {.service = API, .id = "api-1", .has_check = true},    /* in Consul's format */
    {.service = TWINS, .id = "twin-1", .has_check = true}, /* these two often share a port */
    {.service = TWINS},                                    /* only that gives this one a record */
    {.service = EXPORTER, .id = "exporter", .has_check = true},
    {.service = BACKUP, .id = "backup-1"},   /* without a port */
    {.service = BILLING, .id = "billing-1"}, /* at a host name */
    {.service = PAY},                        /* the right to this service gets lost */
    {.service = PAY, .id = "pay-1"},
    {.service = BULK}, /* these four do not fit into member data together */
    {.service = BULK},
    {.service = BULK, .has_check = true},
    {.service = BULK},
};

uint16_t slot_port(unsigned slot, unsigned machine, unsigned variant) {
    const bool is_second_twin = slots[slot].service == TWINS && slots[slot - 1].service == TWINS;
    const unsigned offset = 2 * (slot - is_second_twin) + (slots[slot].id != NULL ? variant % 2 : 0);
    return slots[slot].service == BACKUP ? 0 : (uint16_t)(FIRST_PORT + machine * PORTS_PER_MACHINE + offset);
}

unsigned slot_machine(uint16_t port) {
    return (unsigned)(port - FIRST_PORT) / PORTS_PER_MACHINE;
}

unsigned slot_endpoint(uint16_t port) {
    return port != 0 ? port % PORTS_PER_MACHINE : ENDPOINT_COUNT - 1;
}

const char *slot_role(unsigned slot) {
    return slots[slot].id != NULL ? "primary" : "replica";
}

static struct instance_spec read_spec(const char *words) {
    struct instance_spec spec;
    struct error error;
    if (!instance_spec_read(&spec, words, &error)) {
        selkie_panic(error.text);
    }
    return spec;
}

struct instance_spec slot_describe(unsigned slot, unsigned machine, unsigned variant) {
    const struct slot *kind = &slots[slot];
    char words[512], port[8] = "none";
    if (kind->service != BACKUP) {
        snprintf(port, sizeof port, "%u", slot_port(slot, machine, variant));
    }
    int length = snprintf(words, sizeof words, "%s:%s%s weight=%u%s%s", service_names[kind->service],
                          kind->service == BILLING ? "billing.example.com:" : "", port, variant + 1,
                          kind->has_check ? " check=tcp" : "", kind->service == DB ? " strict" : "");
    if (kind->id != NULL) {
        length += snprintf(words + length, sizeof words - (size_t)length, " id=%s meta=v=%u", kind->id, variant);
    }
    if (variant > 0 && (kind->service == WEB || kind->service == API)) {
        length += snprintf(words + length, sizeof words - (size_t)length, " tag=v%u", variant);
    }
    if (kind->service == API) {
        length += snprintf(words + length, sizeof words - (size_t)length, " tag=z%u", machine); /* its zone */
    }
    if (kind->service == TWINS) {
        length += snprintf(words + length, sizeof words - (size_t)length, " tag=%s", slot_role(slot));
    }
    for (unsigned i = 0; kind->service == BULK && i < BULK_TAGS; i++) {
        length += snprintf(words + length, sizeof words - (size_t)length, " tag=t%059u", slot * BULK_TAGS + i);
    }
    struct instance_spec spec = read_spec(words);
    if (kind->service == API) {
        spec.is_strict = spec.is_strict_implied = true;
    }
    return spec;
}

struct instance_spec slot_describe_job(const char *visitor, unsigned owner, bool has_record) {
    char words[100];
    snprintf(words, sizeof words, "job-%s:%u%s", visitor, slot_port(SLOT_COUNT - 1, owner, 0),
             has_record ? " id=job meta=queue=builds" : "");
    return read_spec(words);
}

unsigned slot_find(const char *id, uint16_t port) {
    unsigned slot = port != 0 ? slot_endpoint(port) / 2 : 0;
    while (port == 0 && slots[slot].service != BACKUP) {
        slot++;
    }
    return slots[slot].service == TWINS && strcmp(id, slots[slot].id) != 0 ? slot + 1 : slot;
}
