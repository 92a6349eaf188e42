/* The calls of selkie/deprecated_node.h. leader/view.c has those that read the unnamed election. */
#include "selkie/deprecated_node.h"

#include "base/versioned.h"
#include "node/call.h"
#include "node/leader/settings.h"
#include "node/members/services.h"

const char *selkie_node_options_complaint(const struct selkie_node_options *options) {
    return selkie_node_options_validate(options);
}

const char *selkie_node_kv_complaint(const selkie_node *node, const struct selkie_kv_entry *entry, char *text) {
    return selkie_node_kv_validate(node, entry, text);
}

int selkie_node_answer_cut(selkie_node *node, uint64_t query, const void *answer, size_t size) {
    return selkie_node_answer_truncated(node, query, answer, size);
}

int selkie_node_set_clear(selkie_node *node, enum selkie_plaintext plaintext) {
    return selkie_node_set_plaintext(node, plaintext);
}

void selkie_node_found(selkie_node *node, uint32_t lookup, const struct selkie_inet *addresses, size_t count) {
    selkie_node_resolved(node, lookup, addresses, count);
}

void selkie_node_not_found(selkie_node *node, uint32_t lookup, const char *why) {
    selkie_node_resolve_failed(node, lookup, why);
}

int selkie_node_set_can_lead(selkie_node *node, bool can_lead, uint32_t quorum) {
    return call_end(node, leader_set(call_begin(node), can_lead, quorum));
}

int selkie_node_raise_term(selkie_node *node, uint64_t term) {
    return selkie_node_raise_election_term(node, "", term);
}

int selkie_node_set_service(selkie_node *node, const char *name, uint16_t port, bool is_passing) {
    return call_end(node, own_services_set(call_begin(node), name, port, is_passing));
}

int selkie_node_remove_service(selkie_node *node, const char *name) {
    return call_end(node, own_services_remove(call_begin(node), name, NULL));
}

int selkie_node_drain_service(selkie_node *node, const char *name, bool is_draining) {
    return call_end(node, own_services_drain(call_begin(node), name, NULL, is_draining));
}

bool selkie_node_next_service_(const struct selkie_node_member *member, struct selkie_cursor *cursor,
                               struct selkie_node_service *service, size_t struct_size) {
    struct service found;
    if (!services_next(member, cursor, &found)) {
        return false;
    }
    struct selkie_node_service given = {.struct_size = sizeof given,
                                        .name = found.name,
                                        .state = services_state(member, found.flags),
                                        .port = found.port,
                                        .is_passing = (found.flags & SERVICE_FAILING) == 0};
    versioned_give(service, struct_size, &given, sizeof given);
    return true;
}
