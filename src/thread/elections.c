/* The calls for leader elections. */
#include "selkie/thread.h"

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
