#include "agent/dns/rotation.h"

#include <string.h>
#include <strings.h>

/* ---- For a query ---- */

static bool is_link_local_v6(const struct selkie_inet *address) {
    return address->ip[0] == 0xfe && (address->ip[1] & 0xc0) == 0x80;
}

static bool is_link_local_v4(const struct selkie_inet *address) {
    return selkie_inet_is_v4(address) && address->ip[12] == 169 && address->ip[13] == 254;
}

enum address_scope rotation_find_scope(const struct listing *listing, const struct catalog_member *member) {
    if (listing->has_host_name) {
        const char *host = listing->instance->address;
        return strcasecmp(host, "localhost") == 0 || strcasecmp(host, "localhost.") == 0 ? SCOPE_MACHINE
                                                                                         : SCOPE_CLUSTER;
    }
    if (is_link_local_v6(&listing->address)) {
        return SCOPE_NONE; /* it is useless without an interface, which DNS cannot name */
    }
    /* If the member has a link-local address too, the whole cluster shares that link. */
    const bool is_on_own_link = is_link_local_v4(&listing->address) && !is_link_local_v4(&member->address);
    return is_on_own_link || selkie_inet_is_loopback(&listing->address) ? SCOPE_MACHINE : SCOPE_CLUSTER;
}

/* Consul's format cannot say `strict`, so it implies the option, unless the operator has named the service. */
static bool forbids_fallback(const struct instance_record *record, enum dns_fail_open fail_open) {
    return record->is_strict && !(record->is_strict_implied && fail_open == FAILS_OPEN_BY_NAME);
}

enum instance_health rotation_find_health(const struct catalog *catalog, const struct dns_settings *settings,
                                          const struct catalog_service *service, catalog_selector *is_usable,
                                          const void *context) {
    const enum dns_fail_open fail_open = dns_settings_find_fail_open(settings, service->name);
    enum instance_health best = fail_open == FAILS_CLOSED ? INSTANCE_PASSING : INSTANCE_FAILING;
    for (size_t i = 0; i < service->instances.count && best != INSTANCE_PASSING; i++) {
        const struct catalog_instance *instance = service->instances.items[i];
        if (instance->member->is_failed && !catalog_is_kept(catalog, instance)) {
            continue;
        }
        if (forbids_fallback(&instance->record, fail_open)) {
            return INSTANCE_PASSING;
        }
        if (instance->health < best && is_usable(context, instance)) {
            best = instance->health;
        }
    }
    return best;
}

bool rotation_may_be_replaced(const struct dns_settings *settings, const struct catalog_service *service,
                              const struct catalog_instance *instance) {
    if (!instance->member->is_failed || dns_settings_find_fail_open(settings, service->name) == FAILS_OPEN_BY_NAME) {
        return false;
    }
    for (size_t i = 0; i < service->instances.count; i++) {
        const struct catalog_instance *other = service->instances.items[i];
        const bool is_hidden = other->member != instance->member && other->member->may_be_partitioned;
        if (is_hidden && other->health != INSTANCE_DRAINING) {
            return true;
        }
    }
    return false;
}

/* ---- For the name of a service ---- */

/* Returns why DNS never has an instance with this definition, or NULL. Members on loopback are on this machine. */
static const char *find_lasting_reason(const struct catalog_instance *instance) {
    const struct catalog_member *member = instance->member;
    struct listing listing;
    if (strchr(instance->record.service, '.') != nullptr || !directory_describe_instance(instance, &listing)) {
        return "invalid-name";
    }
    const enum address_scope scope = rotation_find_scope(&listing, member);
    const bool is_here = member->is_self || selkie_inet_is_loopback(&member->address);
    const bool is_usable = scope == SCOPE_CLUSTER || (scope == SCOPE_MACHINE && is_here);
    return is_usable ? nullptr : "local-address";
}

static bool is_usable_here(const void *, const struct catalog_instance *instance) {
    return find_lasting_reason(instance) == nullptr;
}

struct rotation_verdict rotation_judge(const struct rotation *rotation, const struct catalog_instance *instance) {
    const struct catalog_member *member = instance->member;
    if (member->is_failed && !catalog_is_kept(rotation->catalog, instance)) {
        return (struct rotation_verdict){.reason = "lost"};
    }
    const char *lasting_reason = find_lasting_reason(instance);
    if (lasting_reason != nullptr) {
        return (struct rotation_verdict){lasting_reason, instance->health_since_ms};
    }
    if (instance->health != rotation->health) {
        return (struct rotation_verdict){instance_health_name(instance->health), instance->health_since_ms};
    }
    if (rotation->leaves_out && catalog_is_left_out(rotation->catalog, instance)) {
        return (struct rotation_verdict){"left-out", member->degraded_since_ms};
    }
    if (rotation->withholds_kept) {
        return (struct rotation_verdict){.reason = "may-be-replaced"};
    }
    const struct catalog_view *view = catalog_view(rotation->catalog);
    if (view->readiness == CATALOG_JOINING || view->readiness == CATALOG_REVOKED) {
        return (struct rotation_verdict){"unavailable", view->readiness_since_ms};
    }
    return (struct rotation_verdict){};
}

struct rotation rotation_of(const struct catalog *catalog, const struct dns_settings *settings,
                            const struct catalog_service *service) {
    struct rotation rotation = {.catalog = catalog,
                                .service = service,
                                .version = service->version,
                                .health = rotation_find_health(catalog, settings, service, is_usable_here, nullptr),
                                .leaves_out = service->degraded_count > 0 &&
                                              catalog_can_leave_out(catalog, service, is_usable_here, nullptr)};
    const struct catalog_instance *returned = nullptr;
    for (size_t i = 0; i < service->instances.count; i++) {
        if (rotation_judge(&rotation, service->instances.items[i]).reason == nullptr) {
            returned = service->instances.items[i];
            rotation.returned_count++;
        }
    }
    if (rotation.returned_count == 1 && rotation_may_be_replaced(settings, service, returned)) {
        rotation.withholds_kept = true;
        rotation.returned_count = 0;
    }
    return rotation;
}
