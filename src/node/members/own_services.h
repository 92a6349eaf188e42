/* Changes to the instances and the maintenance of this node: see selkie_node_set_instance. Its member data is the only
 * record of them. */
#ifndef SELKIE_NODE_MEMBERS_OWN_SERVICES_H
#define SELKIE_NODE_MEMBERS_OWN_SERVICES_H

#include "node/members/instance_list.h"

struct own_services {
    /* The instances that were draining in the previous run, and that the host has not set again yet. */
    char drained[INSTANCE_LIST_MAX];
};

/* Restores draining and maintenance from the snapshot. Returns 0 or NO_MEMORY. */
int own_services_init(selkie_node *node);

/* Write the contents of the snapshot's sections: draining services by name, and draining instances
 * with the maintenance. Both write nothing if there is nothing to store. */
void own_services_put_draining(const selkie_node *node, struct selkie_writer *writer);
void own_services_put_drained_instances(const selkie_node *node, struct selkie_writer *writer);

int own_services_set(selkie_node *node, const char *name, uint16_t port, bool is_passing);
int own_services_set_instance(selkie_node *node, const struct selkie_node_instance *instance);

/* A NULL address selects all instances of the service. */
int own_services_remove(selkie_node *node, const char *name, const struct selkie_inet *address);
int own_services_drain(selkie_node *node, const char *name, const struct selkie_inet *address, bool is_draining);

int own_services_set_maintenance(selkie_node *node, const char *reason);

#endif
