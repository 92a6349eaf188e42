/* The calls for leader elections. */
#include "selkie/thread.h"

#include <stdlib.h>
#include <string.h>

#include "thread/call.h"
#include "thread/inner.h"

int selkie_thread_join_election(selkie_thread *thread, const struct selkie_node_election_options *options) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_join_election(node, options)) : SELKIE_NODE_E_FORKED;
}

int selkie_thread_leave_election(selkie_thread *thread, const char *name) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_leave_election(node, name)) : SELKIE_NODE_E_FORKED;
}

int selkie_thread_set_candidate(selkie_thread *thread, const char *name, bool is_candidate) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_set_candidate(node, name, is_candidate))
                        : SELKIE_NODE_E_FORKED;
}

int selkie_thread_step_down(selkie_thread *thread, const char *name, uint64_t term) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_step_down(node, name, term)) : SELKIE_NODE_E_FORKED;
}

void selkie_thread_confirm_stop(selkie_thread *thread, const char *name, uint64_t term) {
    selkie_node *node = thread_call_begin(thread);
    if (node != NULL) {
        selkie_node_confirm_stop(node, name, term);
        (void)thread_call_end(thread, 0);
    }
}

int selkie_thread_transfer_leader(selkie_thread *thread, const char *name, const struct selkie_inet *to) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_transfer_leader(node, name, to)) : SELKIE_NODE_E_FORKED;
}

int selkie_thread_raise_election_term(selkie_thread *thread, const char *name, uint64_t term) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_raise_election_term(node, name, term))
                        : SELKIE_NODE_E_FORKED;
}

bool selkie_thread_election_(selkie_thread *thread, const char *name, struct selkie_node_election *election,
                             size_t struct_size) {
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return false;
    }
    bool is_known = selkie_node_election_(node, name, election, struct_size);
    ticket_lock_release(&thread->lock);
    return is_known;
}

size_t selkie_thread_elections_(selkie_thread *thread, struct selkie_node_election *elections, size_t capacity,
                                size_t struct_size) {
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return 0;
    }
    struct selkie_cursor cursor = {0};
    size_t count = 0;
    for (; count < capacity; count++) {
        void *election = (char *)elections + count * struct_size; /* the program's struct may have another size */
        if (!selkie_node_next_election_(node, &cursor, election, struct_size)) {
            break;
        }
    }
    ticket_lock_release(&thread->lock);
    return count;
}

static struct selkie_node_instance *copy_instance(const struct selkie_node_instance *instance) {
    size_t service_size = strlen(instance->service) + 1;
    size_t tags_size = strlen(instance->tags) + 1;
    struct selkie_node_instance *copy = malloc(sizeof *copy + service_size + tags_size);
    if (copy == NULL) {
        return NULL;
    }
    char *strings = (char *)(copy + 1);
    *copy = *instance;
    copy->service = memcpy(strings, instance->service, service_size);
    copy->tags = memcpy(strings + service_size, instance->tags, tags_size);
    return copy;
}

int selkie_thread_leader_instance(selkie_thread *thread, const char *name, struct selkie_node_instance **instance) {
    *instance = NULL;
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    struct selkie_node_instance found;
    int error = 0;
    if (selkie_node_leader_instance(node, name, &found)) {
        *instance = copy_instance(&found);
        error = *instance != NULL ? 0 : SELKIE_NODE_E_NO_MEMORY;
    }
    ticket_lock_release(&thread->lock);
    return error;
}

void selkie_instance_free(struct selkie_node_instance *instance) {
    free(instance);
}
