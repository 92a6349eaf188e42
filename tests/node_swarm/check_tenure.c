/* Follows the tenures of all keys at each process; check_tenure.h states the invariants. */
#include "check_tenure.h"

#include "world.h"

static const char *among_of(const struct process *process) {
    return serving_owns_among(process->world->plan, process->machine->index);
}

enum owner { OWNER_NONE, OWNER_SELF, OWNER_OTHER };

static enum owner find_owner(const struct process *process, unsigned char key) {
    struct selkie_inet address;
    const char *among = among_of(process)[0] != '\0' ? among_of(process) : NULL;
    if (selkie_node_owners(process->node, &key, 1, among, &address, 1) == 0) {
        return OWNER_NONE;
    }
    const struct selkie_inet *self = selkie_identity(selkie_node_engine(process->node));
    return selkie_inet_same_address(&address, self) ? OWNER_SELF : OWNER_OTHER;
}

static void check_key(struct process *process, unsigned char key) {
    struct key_tenure *seen = &process->tenure.keys[key];
    const uint64_t tenure = selkie_node_tenure(process->node, &key, 1);
    if (process->node == NULL) { /* a callback has ended it */
        return;
    }
    const enum owner owner = find_owner(process, key);
    if (owner == OWNER_SELF && seen->was_elsewhere) {
        count_check(process->world, TENURE_OWNER);
    }
    if (tenure != seen->tenure) {
        *seen = (struct key_tenure){.tenure = tenure};
    }
    if (owner == OWNER_SELF && seen->was_elsewhere) {
        violate(process->world, TENURE_OWNER, NO_SUBJECTS, "key %u is back at %s in the same tenure", key,
                process->name);
    }
    if (owner == OWNER_OTHER) {
        seen->was_elsewhere = true;
    }
}

void tenure_check_process(struct process *process) {
    for (unsigned char key = 0; key < KEY_COUNT && among_of(process) != NULL && process->node != NULL; key++) {
        check_key(process, key);
    }
}

bool tenure_considers_failed(const struct process *observer, const struct process *other) {
    const struct selkie_inet *identity = selkie_identity(selkie_node_engine(other->node));
    struct selkie_node_member member;
    return selkie_node_find(observer->node, identity, &member) && member.status == SELKIE_MEMBER_FAILED &&
           selkie_inet_generation(&member.address) == selkie_inet_generation(identity);
}

void tenure_on_request(struct process *receiver, const struct selkie_node_message *request) {
    struct world *world = receiver->world;
    if (among_of(receiver) == NULL || request->key == NULL) {
        return;
    }
    const unsigned char key = *(const unsigned char *)request->key;
    check_key(receiver, key);
    if (find_owner(receiver, key) != OWNER_SELF || selkie_node_get_state(receiver->node) == SELKIE_NODE_STATE_JOINING) {
        violate(world, TENURE_OWNER, NO_SUBJECTS, "%s gets a request for key %u, which it does not own", receiver->name,
                key);
    }
    FOR_EACH_PROCESS(world, other) {
        if (among_of(other) != NULL && tenure_considers_failed(receiver, other)) {
            trace(world, TOPIC_MEMBERS, receiver, "serves key %u, and considers %s failed", key, other->name);
            count_check(world, TENURE_FAILED);
            other->tenure.keys[key].served_by |= bit(receiver->index);
        }
    }
}

void tenure_check_calm(struct world *world) {
    FOR_EACH_PROCESS(world, process) {
        FOR_EACH_PROCESS(world, server) {
            for (unsigned key = 0; key < KEY_COUNT; key++) {
                if ((process->tenure.keys[key].served_by & bit(server->index)) != 0) {
                    violate(world, TENURE_FAILED, NO_SUBJECTS,
                            "%s has served key %u while it considered %s failed, whose tenure is the same",
                            server->name, key, process->name);
                }
            }
        }
    }
}
