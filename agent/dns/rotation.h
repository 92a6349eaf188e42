/* The rules for which instances of a service DNS returns. hosts.c applies them to a query, and the native API and the
 * status to the plain name of a service. The latter need no listener, and assume a client on this machine that can use
 * each kind of address. */
#ifndef SELKIE_AGENT_DNS_ROTATION_H
#define SELKIE_AGENT_DNS_ROTATION_H

#include "agent/dns/directory.h"
#include "agent/settings/dns.h"

/* ---- For a query ---- */

/* Where an address is of use. */
enum address_scope { SCOPE_CLUSTER, SCOPE_MACHINE, SCOPE_NONE };
enum address_scope rotation_find_scope(const struct listing *listing, const struct catalog_member *member);

/* Returns the health of the instances that DNS returns. That is INSTANCE_PASSING, unless the service fails open, and
 * none of the instances that the client can use passes or is kept. */
enum instance_health rotation_find_health(const struct catalog *catalog, const struct dns_settings *settings,
                                          const struct catalog_service *service, catalog_selector *is_usable,
                                          const void *context);

/* For the only instance of an answer, which may be a primary. Returns true if it is kept in a gossip cut, and another
 * instance behind that cut could have taken over unseen. The answer is then an error, unless the operator has said
 * that a wrong instance of this service is better than none. */
bool rotation_may_be_replaced(const struct dns_settings *settings, const struct catalog_service *service,
                              const struct catalog_instance *instance);

/* ---- For the name of a service ---- */

/* It is valid while the service has this version. */
struct rotation {
    const struct catalog *catalog;
    const struct catalog_service *service;
    uint64_t version;
    enum instance_health health;
    bool leaves_out, withholds_kept;
    size_t returned_count;
};

struct rotation rotation_of(const struct catalog *catalog, const struct dns_settings *settings,
                            const struct catalog_service *service);

struct rotation_verdict {
    const char *reason; /* why DNS omits the instance, as docs/openapi.yaml names it; NULL: DNS returns it */
    uint64_t since_ms;  /* on the node's clock; not for an instance of a failed member */
};

struct rotation_verdict rotation_judge(const struct rotation *rotation, const struct catalog_instance *instance);

#endif
