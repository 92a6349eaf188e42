/* The instances that the operator can register on a machine. Each has a slot, and a variant that sets its weight,
 * and for some a tag. */
#ifndef DISCOVERY_SWARM_SLOTS_H
#define DISCOVERY_SWARM_SLOTS_H

#include "agent/catalog/catalog.h"
#include "node_swarm/basics.h"

enum service { WEB, DB, API, TWINS, EXPORTER, BACKUP, BILLING, PAY, BULK, SERVICE_COUNT };
enum { SLOT_COUNT = 16, VARIANT_COUNT = 3, ENDPOINT_COUNT = 2 * SLOT_COUNT + 1 };

/* The *owner* of a port is a machine or, from MACHINES_MAX on, a visitor of an aged run. */
enum { PAST_VISITORS_MAX = 128, OWNERS_MAX = MACHINES_MAX + PAST_VISITORS_MAX };

struct slot {
    const char *id; /* NULL: member data can describe the instance, if it has space */
    enum service service;
    bool has_check, is_setting;
};

extern const char *const service_names[SERVICE_COUNT];
extern const struct slot slots[SLOT_COUNT];

/* Returns 0 if the instance has no port. An instance with an ID changes its port with its variant. */
uint16_t slot_port(unsigned slot, unsigned machine, unsigned variant);

/* Return the machine of a port, and the number of the port within that machine. */
unsigned slot_machine(uint16_t port);
unsigned slot_endpoint(uint16_t port);

/* Returns the tag of a twin. */
const char *slot_role(unsigned slot);

/* The caller frees the description. */
struct instance_spec slot_describe(unsigned slot, unsigned machine, unsigned variant);

/* Describes the service that only this visitor has. It uses the port of the last slot. */
struct instance_spec slot_describe_job(const char *visitor, unsigned owner, bool has_record);

/* `id` may be a default ID. */
unsigned slot_find(const char *id, uint16_t port);

#endif
