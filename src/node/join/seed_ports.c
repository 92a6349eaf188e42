#include "node/join/seed_ports.h"

#include "node/core/state.h"
#include "node/transport/who.h"

/* Returns the target's address with the second port of its seed. The port is 0 if there is no second port. */
static struct selkie_inet second_address(const selkie_node *node, const struct target *target) {
    struct selkie_inet address = target->address;
    selkie_inet_set_port(&address, target->seed < node->seeds.count ? node->seeds.list[target->seed].second_port : 0);
    return address;
}

void seed_ports_ask(selkie_node *node, const struct target *target) {
    const struct selkie_inet second = second_address(node, target);
    who_ask(node, &target->address, target->token, NULL);
    if (selkie_inet_port(&second) != 0 && !selkie_inet_same_address(&second, node_self(node))) {
        who_ask(node, &second, target->token, NULL);
    }
}

void seed_ports_note_own(const selkie_node *node, struct target *target) {
    const struct selkie_inet second = second_address(node, target);
    if (selkie_inet_same_address(&second, node_self(node))) {
        target->has_answered = true;
        target->member = *node_self(node);
    }
}

struct selkie_inet seed_ports_complete(const struct seed *seed, const struct selkie_inet *found) {
    struct selkie_inet address = *found;
    if (!seed->is_source || selkie_inet_port(found) == 0) {
        selkie_inet_set_port(&address, seed->port);
    }
    return address;
}
