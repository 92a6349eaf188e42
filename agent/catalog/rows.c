/* The catalog's copy of the node's table of members. It is kept from the node's reports alone, and also has the members
 * that readers do not see: those that are absent, have left, or whose data has not arrived. */
#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/catalog/state.h"

#include <stdio.h>
#include <stdlib.h>

struct known_row {
    struct selkie_row row;
    uint64_t serial; /* of its certificate */
    bool has_certificate;
    char certificate[]; /* the name, the authority and the rights */
};

static bool is_own_address(const struct catalog *catalog, const struct selkie_inet *address) {
    const struct selkie_inet own = own_address(catalog->options.node);
    return selkie_inet_same_address(address, &own);
}

static struct known_row *copy_row(const struct selkie_row *row, const struct selkie_credential_info *credential) {
    const size_t size = credential != nullptr
                            ? strlen(credential->name) + strlen(credential->authority) + strlen(credential->rights) + 3
                            : 0;
    struct known_row *known = memory_zeroed(1, sizeof *known + size);
    known->row = *row;
    if (credential != nullptr) {
        known->has_certificate = true;
        known->serial = credential->serial;
        (void)snprintf(known->certificate, size, "%s%c%s%c%s", credential->name, 0, credential->authority, 0,
                       credential->rights);
    }
    return known;
}

void rows_follow(struct catalog *catalog, const struct selkie_row_change *change) {
    const struct selkie_inet *address = &change->row.identity;
    struct known_row *previous = sorted_find(&catalog->rows, order_by_address, address);
    const bool has_row = change->row.standing != SELKIE_STANDING_NONE;
    struct known_row *next = has_row ? copy_row(&change->row, change->credential) : nullptr;
    sorted_replace(&catalog->rows, order_by_address, address, &next, has_row ? 1 : 0);
    free(previous);
}

struct selkie_row catalog_find_row(const struct catalog *catalog, const struct selkie_inet *address) {
    if (is_own_address(catalog, address)) {
        return own_row(catalog->options.node);
    }
    const struct known_row *known = sorted_find(&catalog->rows, order_by_address, address);
    return known != nullptr ? known->row : (struct selkie_row){.identity = *address};
}

bool rows_find_credential(const struct catalog *catalog, const struct selkie_inet *address,
                          struct selkie_credential_info *info) {
    if (is_own_address(catalog, address)) {
        return own_find_credential(catalog->options.node, info);
    }
    const struct known_row *known = sorted_find(&catalog->rows, order_by_address, address);
    if (known == nullptr || !known->has_certificate) {
        return false;
    }
    const char *authority = strchr(known->certificate, 0) + 1;
    *info = (struct selkie_credential_info){.struct_size = sizeof *info, .serial = known->serial};
    (void)stpcpy(info->name, known->certificate);
    (void)stpcpy(info->authority, authority);
    (void)stpcpy(info->rights, strchr(authority, 0) + 1);
    return true;
}

bool rows_share_machine(const struct catalog *catalog, const struct selkie_inet *one, const struct selkie_inet *other) {
    if (memcmp(one->ip, other->ip, sizeof one->ip) != 0) {
        return false;
    }
    return selkie_inet_same_address(one, other) ||
           selkie_kinds_share_machine(catalog_find_row(catalog, one).kind, catalog_find_row(catalog, other).kind);
}

bool rows_is_local(const struct catalog *catalog, const struct selkie_inet *address) {
    const struct selkie_inet own = own_address(catalog->options.node);
    return rows_share_machine(catalog, &own, address);
}

bool rows_is_remote_server(const struct catalog *catalog, const struct selkie_inet *address) {
    return !rows_is_local(catalog, address) && catalog_find_row(catalog, address).kind != SELKIE_KIND_CLIENT;
}

uint64_t rows_failure_age(const struct catalog *catalog, const struct selkie_inet *address) {
    const struct selkie_row row = catalog_find_row(catalog, address);
    return selkie_row_failure_age(&row, selkie_node_now(catalog->options.node));
}
