/* The calls that a program can make from any thread. */
#include "selkie/thread.h"

#include <limits.h>
#include <stdio.h>

#include "base/minmax.h"
#include "platform/threads.h"
#include "thread/call.h"
#include "thread/inner.h"
#include "thread/waiters.h"

/* ---- Calls ---- */

int selkie_thread_call(selkie_thread *thread, int (*function)(selkie_node *node, void *ctx), void *ctx) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    int result = function(node, ctx);
    member_cache_invalidate(&thread->member_cache); /* the function may have changed this member */
    return thread_call_end(thread, result);
}

int selkie_thread_join(selkie_thread *thread, const char *seeds) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_join(node, seeds)) : SELKIE_NODE_E_FORKED;
}

int selkie_thread_get_stats_(selkie_thread *thread, struct selkie_node_stats *stats, size_t struct_size) {
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    selkie_node_get_stats_(node, stats, struct_size);
    ticket_lock_release(&thread->lock);
    return 0;
}

size_t selkie_thread_metrics(selkie_thread *thread, char *text, size_t size) {
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        if (size > 0) {
            text[0] = '\0';
        }
        return 0;
    }
    size_t length = selkie_node_metrics(node, text, size);
    ticket_lock_release(&thread->lock);
    return length;
}

int selkie_thread_force_leave(selkie_thread *thread, const struct selkie_inet *address) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_force_leave(node, address)) : SELKIE_NODE_E_FORKED;
}

int selkie_thread_set_tag(selkie_thread *thread, const char *key, const char *value) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    member_cache_invalidate(&thread->member_cache);
    return thread_call_end(thread, selkie_node_set_tag(node, key, value));
}

int selkie_thread_set_instance(selkie_thread *thread, const struct selkie_node_instance *instance) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    member_cache_invalidate(&thread->member_cache);
    return thread_call_end(thread, selkie_node_set_instance(node, instance));
}

int selkie_thread_remove_instance(selkie_thread *thread, const char *service, const struct selkie_inet *address) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    member_cache_invalidate(&thread->member_cache);
    return thread_call_end(thread, selkie_node_remove_instance(node, service, address));
}

int selkie_thread_drain_instance(selkie_thread *thread, const char *service, const struct selkie_inet *address,
                                 bool is_draining) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    member_cache_invalidate(&thread->member_cache);
    return thread_call_end(thread, selkie_node_drain_instance(node, service, address, is_draining));
}

int selkie_thread_set_maintenance(selkie_thread *thread, const char *reason) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    member_cache_invalidate(&thread->member_cache);
    return thread_call_end(thread, selkie_node_set_maintenance(node, reason));
}

int selkie_thread_send_event(selkie_thread *thread, const char *name, const void *payload, size_t size) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_send_event(node, name, payload, size))
                        : SELKIE_NODE_E_FORKED;
}

int selkie_thread_send_query(selkie_thread *thread, const struct selkie_node_query *query, uint64_t *number) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_send_query(node, query, number)) : SELKIE_NODE_E_FORKED;
}

int selkie_thread_answer(selkie_thread *thread, uint64_t query, const void *answer, size_t size) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_answer(node, query, answer, size)) : SELKIE_NODE_E_FORKED;
}

/* ---- Credentials ---- */

int selkie_thread_set_credential(selkie_thread *thread, const char *credential) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    member_cache_invalidate(&thread->member_cache);
    const int error = selkie_node_set_credential(node, credential);
    if (error == 0) {
        /* The node keeps no revocations of an authority while it does not trust it, but their file does. The handle
         * logs a file that it cannot read. */
        (void)!selkie_uv_revocations_load(&thread->member, NULL);
    }
    return thread_call_end(thread, error);
}

int selkie_thread_revoke(selkie_thread *thread, const char *text) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_revoke(node, text)) : SELKIE_NODE_E_FORKED;
}

int selkie_thread_remove_key(selkie_thread *thread, const unsigned char *key) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_remove_key(node, key)) : SELKIE_NODE_E_FORKED;
}

bool selkie_thread_find_credential_(selkie_thread *thread, const struct selkie_inet *address,
                                    struct selkie_credential_info *info, size_t struct_size) {
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return false;
    }
    bool is_found = selkie_node_find_credential_(node, address, info, struct_size);
    ticket_lock_release(&thread->lock);
    return is_found;
}

/* ---- Messages and owners ---- */

int selkie_thread_send(selkie_thread *thread, const struct selkie_inet *to, const struct selkie_node_message *message) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end_message(thread, selkie_node_send(node, to, message)) : SELKIE_NODE_E_FORKED;
}

int selkie_thread_send_to_owner(selkie_thread *thread, const void *key, size_t key_size, const char *among,
                                const struct selkie_node_message *message) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL
               ? thread_call_end_message(thread, selkie_node_send_to_owner(node, key, key_size, among, message))
               : SELKIE_NODE_E_FORKED;
}

int selkie_thread_send_to_all(selkie_thread *thread, const struct selkie_node_message *message) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end_message(thread, selkie_node_send_to_all(node, message))
                        : SELKIE_NODE_E_FORKED;
}

int selkie_thread_send_to_all_among(selkie_thread *thread, const char *among,
                                    const struct selkie_node_message *message) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end_message(thread, selkie_node_send_to_all_among(node, among, message))
                        : SELKIE_NODE_E_FORKED;
}

size_t selkie_thread_owners(selkie_thread *thread, const void *key, size_t key_size, const char *among,
                            struct selkie_inet *owners, size_t count) {
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return 0;
    }
    size_t found = selkie_node_owners(node, key, key_size, among, owners, count);
    ticket_lock_release(&thread->lock);
    return found;
}

bool selkie_thread_owns(selkie_thread *thread, const void *key, size_t key_size, const char *among) {
    const selkie_node *node = thread_call_begin(thread);
    struct selkie_inet owner;
    struct selkie_node_member member;
    if (node == NULL) {
        return false;
    }
    bool is_ours = selkie_node_get_state(node) != SELKIE_NODE_STATE_JOINING &&
                   selkie_node_owners(node, key, key_size, among, &owner, 1) == 1 &&
                   selkie_node_find(node, &owner, &member) && member.is_self;
    ticket_lock_release(&thread->lock);
    return is_ours;
}

uint64_t selkie_thread_tenure(selkie_thread *thread, const void *key, size_t key_size) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return 0;
    }
    const uint64_t tenure = selkie_node_tenure(node, key, key_size);
    (void)thread_call_end_message(thread, 0);
    return tenure;
}

/* ---- Requests ---- */

struct request {
    const struct selkie_inet *to; /* unless is_for_owner */
    bool is_for_owner;
    const void *key;
    size_t key_size;
    const char *among;
    const struct selkie_node_message *message;
    uint64_t timeout_us;
};

static int start_request(selkie_node *node, const struct request *request, uint64_t *id) {
    if (request->is_for_owner) {
        return selkie_node_request_owner(node, request->key, request->key_size, request->among, request->message,
                                         request->timeout_us, id);
    }
    return selkie_node_request(node, request->to, request->message, request->timeout_us, id);
}

/* Responses are never dropped, so a program that does not read them must not cause more. */
static int request_async(selkie_thread *thread, const struct request *request, uint64_t *id) {
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    if (notifications_status(&thread->queue).is_full_of_responses) {
        return thread_call_end(thread, SELKIE_NODE_E_BUSY);
    }
    return thread_call_end(thread, start_request(node, request, id));
}

static int request_sync(selkie_thread *thread, const struct request *request,
                        struct selkie_thread_notification **response) {
    if (response != NULL) {
        *response = NULL;
    }
    selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    struct waiter waiter;
    waiter_add(&thread->requesters, &waiter);
    int error = start_request(node, request, &waiter.id);
    error = waiter_block(thread, &thread->requesters, &waiter, error);
    if (response != NULL) {
        *response = waiter.notification;
    } else {
        selkie_thread_notification_free(waiter.notification);
    }
    return error;
}

int selkie_thread_request(selkie_thread *thread, const struct selkie_inet *to,
                          const struct selkie_node_message *request, uint64_t timeout_us, uint64_t *id) {
    return request_async(thread, &(struct request){.to = to, .message = request, .timeout_us = timeout_us}, id);
}

int selkie_thread_request_owner(selkie_thread *thread, const void *key, size_t key_size, const char *among,
                                const struct selkie_node_message *request, uint64_t timeout_us, uint64_t *id) {
    return request_async(thread, &(struct request){NULL, true, key, key_size, among, request, timeout_us}, id);
}

int selkie_thread_request_sync(selkie_thread *thread, const struct selkie_inet *to,
                               const struct selkie_node_message *request, uint64_t timeout_us,
                               struct selkie_thread_notification **response) {
    return request_sync(thread, &(struct request){.to = to, .message = request, .timeout_us = timeout_us}, response);
}

int selkie_thread_request_owner_sync(selkie_thread *thread, const void *key, size_t key_size, const char *among,
                                     const struct selkie_node_message *request, uint64_t timeout_us,
                                     struct selkie_thread_notification **response) {
    return request_sync(thread, &(struct request){NULL, true, key, key_size, among, request, timeout_us}, response);
}

void selkie_thread_cancel(selkie_thread *thread, uint64_t id) {
    selkie_node *node = thread_call_begin(thread);
    if (node != NULL) {
        selkie_node_cancel(node, id);
        (void)thread_call_end(thread, 0);
    }
}

/* ---- Life cycle ---- */

enum selkie_node_state selkie_thread_get_state(selkie_thread *thread) {
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return SELKIE_NODE_STATE_LEFT;
    }
    enum selkie_node_state state = selkie_node_get_state(node);
    ticket_lock_release(&thread->lock);
    return state;
}

int selkie_thread_set_available(selkie_thread *thread, bool is_available) {
    return thread_call_begin(thread) != NULL ? thread_call_end(thread, stall_set_available(thread, is_available))
                                             : SELKIE_NODE_E_FORKED;
}

int selkie_thread_leave(selkie_thread *thread, uint64_t timeout_us) {
    selkie_node *node = thread_call_begin(thread);
    return node != NULL ? thread_call_end(thread, selkie_node_leave(node, timeout_us)) : SELKIE_NODE_E_FORKED;
}

/* ---- Notifications and members ---- */

/* CANCELLED is queued behind its request, so only the timeout can tell a slow reader that nobody waits any longer. */
static void update_timeout(struct notification *request) {
    const uint64_t now_us = selkie_clock_with_sleep_us(NULL);
    const uint64_t expired_us = 1; /* 0 would mark a message */
    request->message.timeout_us = now_us < request->deadline_us ? request->deadline_us - now_us : expired_us;
}

struct selkie_thread_notification *selkie_thread_next(selkie_thread *thread) {
    struct notification *item = thread_call_is_possible(thread) ? notifications_next(&thread->queue) : NULL;
    if (item == NULL) {
        return NULL;
    }
    if (item->visible.kind == SELKIE_THREAD_NOTIFY_REQUEST) {
        update_timeout(item);
    }
    return &item->visible;
}

struct selkie_thread_notification *selkie_thread_wait(selkie_thread *thread, uint64_t timeout_us) {
    const int reader = selkie_thread_fd(thread);
    for (uint64_t start_us = selkie_clock_us();;) { /* another thread may take the notification that ended the poll */
        struct selkie_thread_notification *notification = selkie_thread_next(thread);
        uint64_t waited_us = selkie_clock_us() - start_us;
        if (notification != NULL || reader < 0 || waited_us >= timeout_us) {
            return notification;
        }
        uint64_t wait_ms = (timeout_us - waited_us - 1) / 1000 + 1;
        if (!wakeup_wait(reader, (int)min_u64(wait_ms, INT_MAX))) {
            return NULL;
        }
    }
}

int selkie_thread_interrupt(selkie_thread *thread) {
    if (thread_call_begin(thread) == NULL) {
        return SELKIE_NODE_E_FORKED;
    }
    struct notification *item = notification_new(SELKIE_THREAD_NOTIFY_INTERRUPTED, SELKIE_LOG_INFO, "interrupted", 0);
    if (item == NULL) {
        return thread_call_end(thread, SELKIE_NODE_E_NO_MEMORY);
    }
    item->size = 0; /* a thread waits for it */
    notifications_add(&thread->queue, item);
    return thread_call_end(thread, 0);
}

int selkie_thread_fd(const selkie_thread *thread) {
    return thread_call_is_possible(thread) ? thread->queue.wakeup.reader : -1;
}

const struct selkie_members *selkie_thread_members(selkie_thread *thread) {
    return thread_call_is_possible(thread) ? member_cache_get(&thread->member_cache) : member_cache_empty_list();
}

const struct selkie_members *selkie_thread_peers(selkie_thread *thread) {
    const selkie_node *node = thread_call_begin(thread);
    if (node == NULL) {
        return member_cache_empty_list();
    }
    const struct selkie_members *peers = member_cache_copy(node, selkie_node_next_peer_);
    ticket_lock_release(&thread->lock); /* the node has not changed, so its thread need not wake up */
    return peers;
}
