/* The calls of selkie/deprecated_node.h for threads. */
#include "selkie/deprecated_node.h"

#include "thread/call.h"
#include "thread/inner.h"

void selkie_news_free(struct selkie_thread_notification *notification) {
    selkie_thread_notification_free(notification);
}

void selkie_news_acknowledge(struct selkie_thread_notification *notification) {
    selkie_thread_notification_acknowledge(notification);
}

void selkie_news_reject(struct selkie_thread_notification *notification, const char *reason) {
    selkie_thread_notification_reject(notification, reason);
}

int selkie_news_respond(struct selkie_thread_notification *notification, const void *payload, size_t size) {
    return selkie_thread_notification_respond(notification, payload, size);
}

selkie_thread *selkie_thread_start(const struct selkie_thread_options *options, char message[SELKIE_ERRMSG_SIZE]) {
    selkie_thread *thread;
    return selkie_thread_new(&thread, options, message) == 0 ? thread : NULL;
}

int selkie_thread_set_service(selkie_thread *thread, const char *name, uint16_t port, bool is_passing) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    member_cache_invalidate(&thread->member_cache);
    return thread_call_end(thread, selkie_node_set_service(node, name, port, is_passing));
}

int selkie_thread_set_can_lead(selkie_thread *thread, bool can_lead, uint32_t quorum) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_set_can_lead(node, can_lead, quorum))
                        : SELKIE_NODE_E_FORKED;
}

int selkie_thread_raise_term(selkie_thread *thread, uint64_t term) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_raise_term(node, term)) : SELKIE_NODE_E_FORKED;
}

bool selkie_thread_leader_(selkie_thread *thread, struct selkie_node_leader *leader, size_t struct_size) {
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return false;
    }
    bool has_leader = selkie_node_leader_(node, leader, struct_size);
    ticket_lock_release(&thread->lock);
    return has_leader;
}
