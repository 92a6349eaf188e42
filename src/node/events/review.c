/* Drops events after a revocation, or when an authority or the shared key is no longer trusted. */
#include "node/core/state.h"
#include "node/events/gossip.h"

static bool is_still_trusted(const selkie_node *node, const struct event *event) {
    struct event_header head;
    enum validity validity = CERTIFICATE_UNTRUSTED;
    if (event->authority != 0 && event_head_read_fields(event->bytes, event->size, &head)) {
        head.certificate.authority = event->authority;
        validity = trust_recheck(node, &head.certificate);
    }
    return validity == CERTIFICATE_VALID || (validity == CERTIFICATE_UNTRUSTED && trust_accepts_unsigned(node));
}

/* Marks each event that we no longer trust as expired (ends_at 0) and as delivered, and stops gossiping it. P42.11: the
 * event stays in the log, but repair neither lists nor sends it. We also forget the floors, the times up to which each
 * sender's events count as old, because a stolen certificate may have raised them. */
void events_review(selkie_node *node) {
    struct event_log *log = &node->events.log;
    event_senders_forget_floors(node);
    for (uint32_t i = 0; i < log->count; i++) {
        struct event *event = log->events[i];
        if (event->ends_at != 0 && !is_still_trusted(node, event)) {
            event->ends_at = 0;
            event_log_mark_delivered(log, event);
            event_gossip_withdraw(node, event->id, event->size);
        }
    }
}
