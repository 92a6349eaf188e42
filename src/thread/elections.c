/* The calls for leader elections. */
#include "thread/elections.h"

#include <stdlib.h>
#include <string.h>

#include "base/versioned.h"
#include "thread/call.h"
#include "thread/inner.h"

/* ---- Elections without a stop timeout ---- */

static struct untimed_election *find_entry(selkie_thread *thread, const char *lower_case_name) {
    for (size_t i = 0; i < SELKIE_NODE_ELECTIONS_MAX; i++) {
        if (strcmp(thread->untimed_elections[i].name, lower_case_name) == 0) {
            return &thread->untimed_elections[i];
        }
    }
    return NULL;
}

static struct untimed_election *find_untimed(selkie_thread *thread, const char *name) {
    struct selkie_node_election election;
    return selkie_node_election(thread->member.node, name, &election) ? find_entry(thread, election.name) : NULL;
}

static void add_untimed(selkie_thread *thread, const char *name) {
    struct selkie_node_election election;
    struct untimed_election *entry = find_entry(thread, "");
    if (entry != NULL && selkie_node_election(thread->member.node, name, &election) &&
        find_entry(thread, election.name) == NULL) {
        memcpy(entry->name, election.name, sizeof entry->name);
        entry->own_term = election.is_self && !election.must_stop ? election.term : 0;
    }
}

static void remove_untimed(struct untimed_election *entry) {
    if (entry != NULL) {
        *entry = (struct untimed_election){.own_term = 0};
    }
}

uint64_t elections_take_ended_term(selkie_thread *thread, const struct selkie_node_election *election) {
    struct untimed_election *entry = find_entry(thread, election->name);
    if (entry == NULL) {
        return 0;
    }
    const uint64_t former_term = entry->own_term;
    entry->own_term = election->is_self ? election->term : 0;
    return former_term != entry->own_term ? former_term : 0;
}

/* ---- Calls ---- */

static int join_election(selkie_thread *thread, const struct selkie_node_election_options *given) {
    struct selkie_node_election_options options;
    if (!versioned_take(&options, sizeof options, given, VERSIONED_ANY)) {
        return SELKIE_NODE_E_INVALID;
    }
    if (options.stop_timeout_us != 0) { /* first, because the new options can end a term */
        remove_untimed(find_untimed(thread, options.name));
    }
    const int error = selkie_node_join_election(thread->member.node, given);
    if (error == 0 && options.stop_timeout_us == 0) {
        add_untimed(thread, options.name);
    }
    return error;
}

int selkie_thread_join_election(selkie_thread *thread, const struct selkie_node_election_options *options) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, join_election(thread, options)) : SELKIE_NODE_E_FORKED;
}

int selkie_thread_leave_election(selkie_thread *thread, const char *name) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    struct untimed_election *entry = find_untimed(thread, name);
    const int error = selkie_node_leave_election(node, name); /* which notifies the end of a term */
    remove_untimed(entry);
    return thread_call_end(thread, error);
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

int selkie_thread_drop_missing_voters(selkie_thread *thread, const char *name) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_drop_missing_voters(node, name)) : SELKIE_NODE_E_FORKED;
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
