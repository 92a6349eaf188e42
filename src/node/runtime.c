#include "node/runtime.h"

#include "node/core/state.h"
#include "node/join/absent.h"
#include "node/kv/kv.h"
#include "node/leader/leader.h"
#include "node/messages/messages.h"
#include "node/requests/requests.h"
#include "node/transport/envelope.h"

static void on_notify(void *ctx, const struct selkie_notification *notification) {
    selkie_node *node = ctx;
    if (node->engine == NULL) {
        return;
    }
    if (notification->kind == SELKIE_NOTIFY_DEFUNCT && node->life_cycle == NODE_RUNNING) {
        problem_report(node, PROBLEM_DEFUNCT, NULL, NULL);
    }
    if (notification->kind == SELKIE_NOTIFY_DEFUNCT) {
        node->since_us = node->now;
    }
    candidate_cache_invalidate(node);
    events_notify(node, notification);
    members_notify(node, notification);
    changes_notify(node, notification);
    seeds_notify(node, notification);
    if (notification->kind == SELKIE_NOTIFY_MEMBER_UP || notification->kind == SELKIE_NOTIFY_MEMBER_DOWN ||
        notification->kind == SELKIE_NOTIFY_MEMBER_DATA || notification->kind == SELKIE_NOTIFY_REJOIN) {
        snapshot_change(node, notification->kind == SELKIE_NOTIFY_REJOIN);
    }
    leader_notify(node, notification);
    messages_notify(node, notification);
    requests_notify(node, notification);
    kv_notify(node, notification);
    members_finish_notify(node, notification);
    candidate_cache_invalidate(node); /* again, because remembered data has only changed now */
    absent_notify(node, notification);
}

static void on_send(void *ctx, const void *identity, const void *bytes, size_t size) {
    rtt_note_sent(ctx, bytes, size);
    envelope_send(ctx, identity, bytes, size);
}

static bool on_timer(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    selkie_node *node = ctx;
    return selkie_schedule_push(node->timers, timer, node->now + delay_us);
}

struct selkie_runtime runtime_of(selkie_node *node) {
    return (struct selkie_runtime){.struct_size = sizeof(struct selkie_runtime),
                                   .ctx = node,
                                   .notify = on_notify,
                                   .send_to = on_send,
                                   .submit_after = on_timer};
}
