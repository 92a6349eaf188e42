/* Finds rows, and their entries in member data. own_changes.c and own_publisher.c have the rest of the table. */
#include "agent/instances/own_table.h"
#include "agent/base/own_member.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

struct own_instance *own_table_skip(struct list_link *link) {
    struct own_instance *row = CONTAINER_OF(link, struct own_instance, link);
    while (row != NULL && !own_instance_is_offered(row)) {
        row = LIST_AFTER(row, struct own_instance, link);
    }
    return row;
}

/* The service that `selkie tags` has added does not reserve its name as an ID. */
struct own_instance *own_table_find(const struct own_table *table, const struct instance_id *id) {
    OWN_INSTANCES_EACH (each, table) {
        if (each->origin != ORIGIN_TAGS && instance_id_equal(own_id(each), id)) {
            return each;
        }
    }
    return NULL;
}

struct own_instance *own_table_find_registration(const struct own_table *table, const struct instance_id *id) {
    OWN_ROWS_EACH (each, table) {
        if (own_instance_is_registered(each) && instance_id_equal(own_id(each), id)) {
            return each;
        }
    }
    return NULL;
}

static int compare_with_id(const void *id, const void *instance) {
    char text[INSTANCE_ID_SIZE];
    return strcmp(id, instance_id_format(own_id(*(struct own_instance *const *)instance), text));
}

static int compare_ids(const void *a, const void *b) {
    char text[INSTANCE_ID_SIZE];
    return compare_with_id(instance_id_format(own_id(*(struct own_instance *const *)a), text), b);
}

struct own_instance *own_table_look_up(struct own_table *table, const char *id) {
    if (table->index == NULL) {
        table->index = memory_zeroed(list_length(&table->rows) + 1, sizeof(struct own_instance *));
        table->index_size = 0;
        OWN_INSTANCES_EACH (each, table) {
            if (each->origin != ORIGIN_TAGS) {
                table->index[table->index_size++] = each;
            }
        }
        qsort((void *)table->index, table->index_size, sizeof(struct own_instance *), compare_ids);
    }
    struct own_instance **found =
        bsearch(id, (void *)table->index, table->index_size, sizeof(struct own_instance *), compare_with_id);
    return found != NULL ? *found : NULL;
}

const struct record_check *own_instance_find_check(const struct own_instance *instance, const char *id) {
    for (size_t i = 0; i < instance->check_count; i++) {
        if (strcmp(instance->checks[i].id, id) == 0) {
            return &instance->checks[i];
        }
    }
    return NULL;
}

struct own_instance *own_table_find_check(const struct own_table *table, const char *check_id) {
    OWN_INSTANCES_EACH (each, table) {
        if (own_instance_find_check(each, check_id) != NULL) {
            return each;
        }
    }
    return NULL;
}

struct own_instance *own_table_find_by_entry(const struct own_table *table, const struct selkie_node_instance *entry) {
    const struct instance_id endpoint = instance_id_of(entry);
    struct own_instance *in_tags = NULL;
    OWN_INSTANCES_EACH (each, table) {
        if (each->is_in_node && instance_id_same_endpoint(own_id(each), &endpoint)) {
            return each;
        }
        if (instance_id_is_name(own_id(each)) && instance_id_selects(own_id(each), &endpoint)) {
            in_tags = each;
        }
    }
    return in_tags;
}

bool own_table_find_entry(const struct own_table *table, const struct instance_id *endpoint,
                          struct selkie_node_instance *entry) {
    const struct selkie_node_member self = own_member(table->node);
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, entry);) {
        struct instance_id id = instance_id_of(entry);
        if (instance_id_is_name(endpoint)) {
            selkie_inet_set_port(&id.address, 0);
        }
        if (instance_id_same_endpoint(endpoint, &id)) {
            return true;
        }
    }
    return false;
}

struct instance_id own_table_public_id(const struct own_table *table, const struct own_instance *instance) {
    struct selkie_node_instance entry;
    const struct instance_id *id = own_id(instance);
    return instance_id_is_name(id) && own_table_find_entry(table, id, &entry) ? instance_id_of(&entry) : *id;
}
