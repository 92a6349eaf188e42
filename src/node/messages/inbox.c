#include "node/messages/inbox.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"
#include "node/messages/delivery.h"
#include "node/messages/intake.h"
#include "node/transport/envelope.h"

#define ACK_DELAY SELKIE_MS(10) /* of the ack for a single segment */
#define STALE_US SELKIE_S(60)   /* how long datagrams of a former process may be on the network */
#define RECEIPT_OVERDUE_US SELKIE_S(2)
#define SEGMENT_OVERDUE_US SELKIE_S(2) /* a sender retransmits every second */

enum {
    ACK_EVERY = 2,              /* segments: then the ack waits only for the datagrams that are already in the socket */
    ACK_LATEST = SHARE_MAX / 2, /* and then not even for those, so that the sender works while we do */
    CLOSED_MAX = 4              /* closed channels to remember, since a sender's new identity clears `epoch` */
};

/* An out-of-order segment, or a segment that is waiting for memory. */
struct buffered_segment {
    struct list_link link;
    uint64_t number;
    uint32_t before;
    uint16_t size;
    unsigned char bytes[];
};

struct inbox {
    struct list_link delayed_link; /* in messages.delayed_acks */
    uint64_t ack_at;               /* NEVER: no ack is pending */
    enum channel_kind kind;
    struct selkie_inet sender;
    struct certified_sender certified; /* of the latest segment */
    uint64_t channel;                  /* 0: none */
    uint64_t closed[CLOSED_MAX];
    unsigned closed_count;
    uint32_t epoch;                 /* of the latest channel of this generation of the sender; 0: none */
    uint64_t own_generation;        /* of this node, when the channel began */
    uint64_t up_to;                 /* all segments up to this number are processed */
    uint32_t hash;                  /* of the channel up to `up_to` */
    uint32_t resume_offset;         /* bytes of the next segment that were processed before memory ran out */
    struct list buffered;           /* segments, in ascending order of number */
    unsigned char head[FRAME_HEAD]; /* of the next message */
    uint32_t head_size;             /* bytes of `head` received so far */
    struct received *unfinished;
    struct list received; /* complete messages that the host has not handled */
    uint64_t handled;     /* messages */
    uint64_t rejected;    /* as in struct ack, until the sender's receipt arrives */
    uint64_t handled_at;  /* when `handled` last grew */

    uint32_t unacked;      /* segments since the last ack */
    uint64_t received_at;  /* when the last new segment arrived */
    uint64_t silent_since; /* since when the sender has been silent while a message is incomplete */
    uint64_t round;        /* the last interval in which it sent segments */
};

enum progress { PROCESSED, BLOCKED, INVALID };

/* Returns true if this process may have received messages under another identity, that is, generation. */
static bool had_former_identity(const selkie_node *node) {
    return node->messages.first_generation != selkie_inet_generation(node_self(node));
}

/* Validates a frame's header (P34.5), and allocates its message. BLOCKED: the intake is full, or there is no memory. */
static enum progress begin_message(selkie_node *node, struct inbox *inbox) {
    struct frame_header head = wire_get_frame(inbox->head);
    if (inbox->kind != CHANNEL_MESSAGES && head.kind == FRAME_MESSAGE) { /* the channel implies these kinds */
        head.kind = inbox->kind == CHANNEL_ANSWERS ? FRAME_ANSWER : FRAME_LINK;
    }
    uint32_t empty_size = wire_empty_size_of(head.kind);
    const bool is_size_valid = head.size >= empty_size && head.size - empty_size <= SELKIE_NODE_MESSAGE_MAX;
    if (!is_size_valid || wire_channel_of(head.kind) != inbox->kind) {
        return INVALID;
    }
    if (head.may_be_renamed && had_former_identity(node)) { /* P34.15: we may have got it under a former identity */
        return INVALID;
    }
    if (node->messages.intakes[inbox->kind].bytes < node->messages.incoming_max) { /* P34.12 */
        inbox->unfinished = intake_make_message(node, &inbox->sender, &head, &inbox->certified);
        inbox->silent_since = node->now;
    }
    return inbox->unfinished != NULL ? PROCESSED : BLOCKED;
}

/* Passes a complete message to the intake. Returns false unless it begins with a name: text that ends with a zero. */
static bool finish_message(selkie_node *node, struct inbox *inbox) {
    struct received *received = inbox->unfinished;
    if (memchr(received->bytes, '\0', received->size) == NULL || !tags_is_text(received->bytes)) {
        return false;
    }
    intake_set_sender(node, received, &inbox->certified);
    received->inbox = inbox;
    list_append(&inbox->received, &received->inbox_link);
    intake_add(node, received);
    inbox->unfinished = NULL;
    inbox->head_size = 0;
    return true;
}

/* Assembles messages from the bytes of a segment, from *offset on. Advances *offset, also on failure. */
static enum progress process_bytes(selkie_node *node, struct inbox *inbox, const unsigned char *bytes, size_t size,
                                   uint32_t *offset) {
    while (*offset < size) {
        if (inbox->head_size < FRAME_HEAD) {
            inbox->head[inbox->head_size++] = bytes[*offset];
            ++*offset;
            continue;
        }
        enum progress begun = inbox->unfinished != NULL ? PROCESSED : begin_message(node, inbox);
        if (begun != PROCESSED) {
            return begun;
        }
        struct received *received = inbox->unfinished;
        size_t rest = received->size - received->filled;
        size_t copy_size = min_size(size - *offset, rest);
        if (!intake_append(node, received, bytes + *offset, copy_size)) {
            return BLOCKED;
        }
        *offset += (uint32_t)copy_size;
        if (copy_size == rest && !finish_message(node, inbox)) {
            return INVALID;
        }
    }
    return PROCESSED;
}

/* ---- Acks ---- */

static void transmit_ack(selkie_node *node, const struct inbox *inbox, const struct ack *ack) {
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer = {payload, node->max_payload_size, false};
    wire_put_ack(&writer, ack);
    envelope_send(node, &inbox->sender, payload, (size_t)(writer.next - payload));
}

static bool is_segment_overdue(const selkie_node *node, const struct inbox *inbox) {
    return inbox->unfinished != NULL && node->now - inbox->silent_since >= SEGMENT_OVERDUE_US;
}

/* Acks the channel, but only once its first segment is processed: until then, the channel may be meant for an earlier
 * process at our address. `is_probe` asks a silent sender whether it still has the channel. */
static void send_ack(selkie_node *node, struct inbox *inbox) {
    struct ack ack = {.channel = inbox->channel,
                      .is_probe = is_segment_overdue(node, inbox),
                      .up_to = inbox->up_to,
                      .hash = inbox->hash,
                      .is_leaving = node_is_leaving(node),
                      .handled = inbox->handled,
                      .rejected = inbox->rejected,
                      .window = receive_window_size(node, inbox->kind, inbox->unfinished != NULL),
                      .share = receive_window_share(node)};
    inbox->ack_at = NEVER;
    inbox->unacked = 0;
    if (inbox->channel == 0 || inbox->up_to == 0) {
        return;
    }
    if (ack.window == 0) { /* the sender waits for a window update */
        node->messages.intakes[inbox->kind].is_blocked = true;
    }
    ack.delay_us = (uint32_t)min_u64(node->now - inbox->received_at, UINT32_MAX);
    LIST_EACH (segment, &inbox->buffered, struct buffered_segment, link) {
        uint64_t index = segment->number - inbox->up_to - 1;
        ack.sack[index / 8] |= (unsigned char)(1u << index % 8);
    }
    transmit_ack(node, inbox, &ack);
}

static void schedule_ack(selkie_node *node, struct inbox *inbox, uint64_t delay_us) {
    struct messages *messages = &node->messages;
    inbox->ack_at = min_u64(inbox->ack_at, node->now + delay_us);
    node_lower_deadline(node, DEADLINE_ACKS, inbox->ack_at);
    if (!list_contains(&messages->delayed_acks, &inbox->delayed_link)) {
        list_prepend(&messages->delayed_acks, &inbox->delayed_link);
    }
}

void inbox_ack_all(selkie_node *node, bool at_once) {
    LIST_EACH_SAFE (inbox, &node->messages.delayed_acks, struct inbox, delayed_link) {
        if (inbox->ack_at <= node->now || (at_once && inbox->ack_at != NEVER)) {
            send_ack(node, inbox);
        }
        if (inbox->ack_at == NEVER) {
            list_remove(&node->messages.delayed_acks, &inbox->delayed_link);
        } else {
            node_lower_deadline(node, DEADLINE_ACKS, inbox->ack_at);
        }
    }
}

/* ---- Channels ---- */

static size_t buffered_cost(size_t size) {
    return heap_cost(sizeof(struct buffered_segment) + size);
}

static void free_buffered(selkie_node *node, struct inbox *inbox, struct buffered_segment *segment) {
    struct intake *intake = &node->messages.intakes[inbox->kind];
    SELKIE_ASSERT(intake->buffered_bytes >= buffered_cost(segment->size));
    list_remove(&inbox->buffered, &segment->link);
    intake->buffered_bytes -= buffered_cost(segment->size);
    node_release(node, segment, sizeof *segment + segment->size);
}

/* Frees incomplete input, and remembers the channel's ID against late segments. Unhandled messages stay queued. */
static void close_channel(selkie_node *node, struct inbox *inbox) {
    LIST_EACH_SAFE (segment, &inbox->buffered, struct buffered_segment, link) {
        free_buffered(node, inbox, segment);
    }
    if (inbox->unfinished != NULL) {
        intake_free_message(node, inbox->unfinished);
        inbox->unfinished = NULL;
    }
    LIST_EACH_SAFE (received, &inbox->received, struct received, inbox_link) {
        list_remove(&inbox->received, &received->inbox_link);
        received->inbox = NULL;
        if (received->is_handled) {
            intake_remove(node, received);
        }
    }
    if (inbox->channel != 0) {
        inbox->closed[inbox->closed_count++ % CLOSED_MAX] = inbox->channel;
    }
    inbox->channel = 0;
}

/* Returns true if a segment belongs to a channel that has ended, even if no segment of that channel arrived before. */
static bool is_obsolete(const struct inbox *inbox, const struct segment_header *head) {
    if (inbox->epoch != 0 && wire_epoch_is_used(wire_epoch(head->channel), inbox->epoch)) { /* P34.4: an old epoch */
        return true;
    }
    for (unsigned i = 0; i < CLOSED_MAX; i++) {
        if (inbox->closed[i] == head->channel) {
            return true;
        }
    }
    return head->channel == 0;
}

static void send_reset(selkie_node *node, const struct inbox *inbox, uint64_t channel) {
    const struct ack reset = {
        .channel = channel, .is_reset = true, .up_to = inbox->epoch, .hash = wire_hash_init(node_self(node))};
    transmit_ack(node, inbox, &reset);
}

/* Replaces the sender's channel. The first channel of messages also records our generation, for P34.15. */
static void open_channel(selkie_node *node, struct inbox *inbox, const struct segment_header *head) {
    struct messages *messages = &node->messages;
    close_channel(node, inbox);
    inbox->channel = head->channel;
    inbox->epoch = wire_epoch(head->channel);
    inbox->own_generation = selkie_inet_generation(node_self(node));
    inbox->hash = wire_hash_init(node_self(node));
    inbox->up_to = inbox->handled = inbox->rejected = 0;
    inbox->resume_offset = inbox->head_size = inbox->unacked = 0;
    if (inbox->kind == CHANNEL_MESSAGES && !messages->has_received) {
        messages->has_received = true;
        messages->first_generation = inbox->own_generation;
    }
}

/* Returns true if the segment is of the open channel, or opens a new one. Otherwise sends a reset. A channel ends when
 * our identity changes, because the sender reroutes its messages when it learns of the new identity. */
static bool accept_channel(selkie_node *node, struct inbox *inbox, const struct segment_header *head) {
    if (inbox->own_generation != selkie_inet_generation(node_self(node))) { /* P34.3: our identity has changed */
        close_channel(node, inbox);
    }
    if (head->channel == inbox->channel && head->channel != 0) {
        inbox->epoch = wire_epoch(head->channel); /* the sender may have renewed its identity */
        return true;
    }
    if (!head->is_at_start || is_obsolete(inbox, head)) {
        send_reset(node, inbox, head->channel);
        return false;
    }
    open_channel(node, inbox, head);
    return true;
}

/* ---- Memory that failed senders hold ---- */

/* Returns true if the sender is down, or has left a message incomplete for the whole timeout. The rest of a message
 * always gets a window, so such a sender has probably given up. */
static bool has_sender_gone(const selkie_node *node, const struct inbox *inbox) {
    struct selkie_member member;
    const bool has_given_up = inbox->unfinished != NULL && node->now - inbox->silent_since >= node->messages.timeout_us;
    return has_given_up || (selkie_find(node->engine, &inbox->sender, &member) && member.state == SELKIE_DOWN);
}

/* Returns the memory of the sender's incomplete message and buffered segments, or 0 unless the sender has gone. */
static size_t abandoned_bytes(const selkie_node *node, const struct inbox *inbox) {
    const bool holds_memory = inbox != NULL && (inbox->unfinished != NULL || !list_is_empty(&inbox->buffered));
    if (!holds_memory || !has_sender_gone(node, inbox)) {
        return 0;
    }
    size_t bytes = inbox->unfinished != NULL ? intake_cost(node, inbox->unfinished) : 0;
    LIST_EACH (segment, &inbox->buffered, struct buffered_segment, link) {
        bytes += buffered_cost(segment->size);
    }
    return bytes;
}

static bool awaits_receipt(const struct inbox *inbox) {
    return inbox->rejected >> 63 != 0; /* counting another message would push this rejection out of the ack */
}

/* Returns the memory of handled messages that we must keep until a receipt arrives, or 0 unless that is overdue. */
static size_t unreceipted_bytes(const selkie_node *node, const struct inbox *inbox) {
    size_t bytes = 0;
    if (inbox == NULL || !awaits_receipt(inbox) || node->now - inbox->handled_at < RECEIPT_OVERDUE_US) {
        return 0;
    }
    LIST_EACH (received, &inbox->received, struct received, inbox_link) {
        if (received->is_handled && !received->is_retained) {
            bytes += intake_cost(node, received);
        }
    }
    return bytes;
}

/* A sender that is down may never finish its message. But it may only be paused, and closing its channel would lose
 * messages. So such abandoned channels stay open as long as they hold at most an eighth of the limit together. */
void inbox_reclaim(selkie_node *node, enum channel_kind kind) {
    struct messages *messages = &node->messages;
    struct intake *intake = &messages->intakes[kind];
    size_t abandoned_kept = 0;
    bool is_memory_short =
        intake->bytes >= messages->incoming_max / 2 || intake->buffered_bytes >= messages->incoming_max / 8;
    if (is_memory_short) { /* even if no segment arrives, this node's own messages may need the memory */
        node_lower_deadline(node, DEADLINE_MESSAGES, node->now + RECLAIM_EVERY);
    }
    if (!is_memory_short || node->now - intake->reclaimed_at < RECLAIM_EVERY) {
        return;
    }
    const bool was_self_paused = node->now - intake->reclaimed_at > SELKIE_S(2); /* since the last run */
    intake->reclaimed_at = node->now;
    FOR_EACH_ROW (node, row) {
        struct inbox *inbox = row->channels.inboxes[kind];
        if (inbox != NULL && was_self_paused) { /* the sender's silence may be due to our own pause */
            inbox->silent_since = node->now;
        }
        size_t bytes = abandoned_bytes(node, inbox) + unreceipted_bytes(node, inbox);
        if (abandoned_kept + bytes > messages->incoming_max / 8) { /* P34.9: too much is abandoned */
            close_channel(node, inbox);
        } else {
            abandoned_kept += bytes;
        }
        if (inbox != NULL && bytes == 0 && is_segment_overdue(node, inbox)) { /* P34.34: ask if the sender has closed */
            send_ack(node, inbox);
        }
    }
}

/* The sender says that it no longer has a channel. It does not know the channel's kind either, so we try each kind. */
static void receive_close(selkie_node *node, const struct segment_header *head) {
    struct selkie_member member;
    const struct peer *peer = selkie_find(node->engine, &head->sender, &member) ? peers_find(node, member.slot) : NULL;
    for (unsigned kind = 0; peer != NULL && kind < CHANNEL_KINDS; kind++) {
        if (peer->inboxes[kind] != NULL && peer->inboxes[kind]->channel == head->channel) {
            close_channel(node, peer->inboxes[kind]);
            inbox_resume(node, kind);
        }
    }
}

/* ---- Segments ---- */

/* Buffers a segment, in the order of the numbers. Returns false if it is a duplicate, or there is no memory for it. */
static bool buffer_segment(selkie_node *node, struct inbox *inbox, const struct segment_header *head,
                           const unsigned char *bytes, size_t size) {
    struct intake *intake = &node->messages.intakes[inbox->kind];
    struct buffered_segment *previous = LIST_BACK(&inbox->buffered, struct buffered_segment, link);
    while (previous != NULL && previous->number > head->number) {
        previous = LIST_BEFORE(previous, struct buffered_segment, link);
    }
    if (previous != NULL && previous->number == head->number) {
        return false;
    }
    /* The last quarter of `limit` is only for senders in the middle of a message, whose completion lets the host free
     * memory. Otherwise blocked senders could use it all, and each reordered segment would cost a timeout. */
    size_t limit = receive_window_buffer_limit(node, inbox->kind);
    if (intake->buffered_bytes + buffered_cost(size) > (inbox->unfinished != NULL ? limit : limit - limit / 4)) {
        return false;
    }
    struct buffered_segment *segment = node_allocate(node, sizeof *segment + size);
    if (segment == NULL) {
        return false;
    }
    *segment = (struct buffered_segment){.number = head->number, .before = head->before, .size = (uint16_t)size};
    memcpy(segment->bytes, bytes, size);
    intake->buffered_bytes += buffered_cost(size);
    list_insert_after(&inbox->buffered, previous != NULL ? &previous->link : NULL, &segment->link);
    return true;
}

/* Processes the next segment in order. A wrong hash is INVALID: the sender's machine was restored to an earlier state.
 * A first segment with a wrong hash is meant for an earlier process at our address, and is only left unprocessed. */
static enum progress process_segment(selkie_node *node, struct inbox *inbox, uint32_t before,
                                     const unsigned char *bytes, size_t size) {
    if (before != inbox->hash) { /* P34.5 */
        return inbox->up_to == 0 ? BLOCKED : INVALID;
    }
    enum progress progress = process_bytes(node, inbox, bytes, size, &inbox->resume_offset);
    if (progress == PROCESSED) {
        inbox->hash = wire_hash(before, bytes, size);
        inbox->resume_offset = 0;
        inbox->up_to++;
    } else if (progress == BLOCKED) { /* the timer retries, in case an allocation has failed */
        node->messages.intakes[inbox->kind].is_blocked = true;
        node_lower_deadline(node, DEADLINE_MESSAGES, node->now + INTAKE_RETRY_US);
    }
    return progress;
}

/* Processes the buffered segments that are now in order. A retransmission may have overtaken a buffered segment. */
static enum progress process_buffered(selkie_node *node, struct inbox *inbox) {
    LIST_EACH_SAFE (segment, &inbox->buffered, struct buffered_segment, link) {
        if (segment->number > inbox->up_to + 1) {
            break;
        }
        if (segment->number == inbox->up_to + 1) {
            enum progress progress = process_segment(node, inbox, segment->before, segment->bytes, segment->size);
            if (progress != PROCESSED) {
                return progress;
            }
        }
        free_buffered(node, inbox, segment);
    }
    return PROCESSED;
}

static void reset_channel(selkie_node *node, struct inbox *inbox) {
    send_reset(node, inbox, inbox->channel);
    close_channel(node, inbox);
}

/* Processes a segment if it is the next in order, and buffers it if it is early or waits for memory. Then acks. */
static void receive_segment(selkie_node *node, struct inbox *inbox, const struct segment_header *head,
                            const unsigned char *bytes, size_t size) {
    bool is_next = head->number == inbox->up_to + 1; /* P34.1: in order, and once */
    bool has_gap = !list_is_empty(&inbox->buffered);
    inbox->silent_since = node->now;
    enum progress progress = is_next ? process_segment(node, inbox, head->before, bytes, size) : PROCESSED;
    bool is_ahead = head->number > inbox->up_to && head->number <= inbox->up_to + SEGMENTS_MAX;
    bool is_buffered = progress != INVALID && is_ahead && buffer_segment(node, inbox, head, bytes, size);
    if (is_buffered || (is_next && progress != INVALID)) {
        inbox->received_at = node->now;
    }
    if (progress == PROCESSED) {
        progress = process_buffered(node, inbox);
    }
    if (progress == INVALID) {
        reset_channel(node, inbox);
    } else if (++inbox->unacked >= ACK_LATEST) {
        send_ack(node, inbox);
    } else {
        const bool is_urgent = inbox->unacked >= ACK_EVERY || !is_next || has_gap;
        schedule_ack(node, inbox, is_urgent ? 0 : ACK_DELAY);
    }
    inbox_reclaim(node, inbox->kind);
}

/* Returns NULL if out of memory, or if the sender is this node, is unknown, or has been replaced by a later process. */
static struct inbox *find_or_add_inbox(selkie_node *node, const struct selkie_inet *sender, enum channel_kind kind) {
    struct selkie_member member;
    if (selkie_inet_same_address(sender, node_self(node)) || !selkie_find(node->engine, sender, &member) ||
        memcmp(sender->generation, ((const struct selkie_inet *)member.identity)->generation,
               sizeof sender->generation) < 0) {
        return NULL;
    }
    struct peer *peer = peers_find(node, member.slot);
    if (peer == NULL || peer->inboxes[kind] != NULL) {
        return peer != NULL ? peer->inboxes[kind] : NULL;
    }
    struct inbox *inbox = node_allocate(node, sizeof *inbox);
    if (inbox != NULL) {
        peer->inboxes[kind] = inbox;
        *inbox = (struct inbox){.kind = kind, .ack_at = NEVER};
    }
    return inbox;
}

/* Records the sender's certificate, if any. P42.16: a certificate with another name must not continue the channel. */
static void note_certificate(selkie_node *node, struct inbox *inbox, const struct segment_header *head) {
    struct certified_sender *certified = &inbox->certified;
    if (node->peer == NULL) {
        certified->name[0] = '\0';
        return;
    }
    const struct certificate *certificate = &node->peer->certificate;
    const bool has_other_name = strcmp(certified->certificate_name, certificate->name) != 0;
    if (has_other_name && certified->certificate_name[0] != '\0') {
        close_channel(node, inbox);
    }
    /* Looking up the member's name is slow, so do it only if the result may differ. */
    const bool has_other_certificate =
        has_other_name || certified->serial != certificate->serial || certified->authority != certificate->authority;
    const bool lacks_member_name = certified->name[0] == '\0' || certified->name[0] == '*'; /* '*': only a group */
    const bool is_new_channel = head->channel != inbox->channel || !node_same_identity(&head->sender, &inbox->sender);
    if (has_other_certificate || lacks_member_name || is_new_channel) {
        *certified = certified_sender_of(node, certificate, &head->sender);
    }
}

/* Records the sender. Returns false for a late segment of an earlier process, if the later process has sent
 * recently. */
static bool accept_sender(selkie_node *node, struct inbox *inbox, const struct segment_header *head) {
    uint64_t generation = selkie_inet_generation(&head->sender),
             latest_generation = selkie_inet_generation(&inbox->sender);
    if (generation < latest_generation && node->now - inbox->received_at < STALE_US) {
        return false;
    }
    if (generation != latest_generation) {
        inbox->epoch = 0;
    }
    note_certificate(node, inbox, head);
    inbox->sender = head->sender;
    return true;
}

/* P42.11: closes the channel of a revoked sender if it has incomplete input or messages that the host has not seen, and
 * drops those messages. An idle channel stays open, because its sender may have a new certificate by now. */
void inbox_review(selkie_node *node) {
    for (unsigned kind = 0; kind < CHANNEL_KINDS; kind++) {
        FOR_EACH_ROW (node, row) {
            struct inbox *inbox = row->channels.inboxes[kind];
            const bool is_idle = inbox == NULL || (inbox->head_size == 0 && list_is_empty(&inbox->buffered));
            if (!is_idle && certified_sender_is_revoked(node, &inbox->certified)) {
                close_channel(node, inbox);
            }
        }
        for (struct received *at = node->messages.intakes[kind].undelivered, *next; at != NULL; at = next) {
            next = LIST_AFTER(at, struct received, link);
            if (at->own == NULL && certified_sender_is_revoked(node, intake_sender(node, at))) {
                if (at->inbox != NULL) {
                    close_channel(node, at->inbox);
                }
                intake_drop_undelivered(node, at);
            }
        }
    }
    for (unsigned kind = 0; kind < CHANNEL_KINDS; kind++) {
        inbox_resume(node, kind);
    }
}

/* ---- The host has handled messages ---- */

/* Memory is available again: processes the buffered segments, and sends window updates. */
static void resume_senders(selkie_node *node, enum channel_kind kind) {
    struct messages *messages = &node->messages;
    messages->intakes[kind].is_blocked = false;
    FOR_EACH_ROW (node, row) {
        struct inbox *inbox = row->channels.inboxes[kind];
        if (inbox == NULL || inbox->channel == 0) {
            continue;
        }
        if (process_buffered(node, inbox) == INVALID) {
            reset_channel(node, inbox);
        } else {
            schedule_ack(node, inbox, 0);
        }
    }
}

void inbox_resume(selkie_node *node, enum channel_kind kind) {
    const struct intake *intake = &node->messages.intakes[kind];
    if (intake->is_blocked && intake->bytes < node->messages.incoming_max / 2) {
        resume_senders(node, kind);
    }
}

/* Removes the handled messages at the front of the inbox, and records for the next ack which of them were rejected. An
 * ack holds only 64 outcomes, so this stops before it would push out a rejection that has no receipt yet. */
static void count_and_remove_handled(selkie_node *node, struct inbox *inbox) {
    LIST_EACH_SAFE (received, &inbox->received, struct received, inbox_link) {
        if (!received->is_handled || awaits_receipt(inbox)) { /* P34.28 */
            break;
        }
        list_remove(&inbox->received, &received->inbox_link);
        inbox->handled++;
        inbox->handled_at = node->now;
        inbox->rejected = inbox->rejected << 1 | received->is_rejected;
        intake_remove(node, received);
    }
}

/* The sender has seen the outcomes of its first `seen` messages, so acks need not repeat those rejections. */
static void receive_receipt(selkie_node *node, struct inbox *inbox, uint64_t seen) {
    if (seen <= inbox->handled && inbox->handled - seen < 64) {
        inbox->rejected &= (UINT64_C(1) << (inbox->handled - seen)) - 1; /* P34.28 */
        count_and_remove_handled(node, inbox);
    }
}

void inbox_finish(selkie_node *node, struct received *received) {
    const enum channel_kind kind = wire_channel_of(received->kind);
    struct inbox *inbox = received->inbox;
    received->is_handled = true;
    if (received->delivery != NULL && received->is_rejected) { /* only a message from this node has a delivery */
        outcome_report_lost(node, received->delivery, SELKIE_NODE_E_REJECTED);
        received->delivery = NULL;
    } else if (received->delivery != NULL && received->own->route != NULL) {
        routes_finish(node, received->own);
    }
    if (inbox == NULL) { /* it is our own, or its channel is closed: nobody gets an ack */
        intake_remove(node, received);
    } else if (node_is_leaving(node)) { /* P34.12: ack at once, because the program may exit soon */
        count_and_remove_handled(node, inbox);
        send_ack(node, inbox);
    } else {
        count_and_remove_handled(node, inbox);
        schedule_ack(node, inbox, ACK_DELAY);
    }
    inbox_resume(node, kind);
}

void inbox_confirm(selkie_node *node, uint64_t id, bool is_rejected) {
    const struct intake *intake = &node->messages.intakes[CHANNEL_MESSAGES];
    struct received *received = LIST_FRONT(&intake->received, struct received, link);
    while (received != intake->undelivered && received->id != id) { /* search only those that the host has seen */
        received = LIST_AFTER(received, struct received, link);
    }
    if (received != intake->undelivered && !received->is_handled) {
        received->is_rejected = is_rejected;
        node->stats.messages_rejected += is_rejected;
        inbox_finish(node, received);
    }
}

/* ---- Input, and freeing ---- */

void inbox_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size) {
    (void)from;
    struct selkie_reader reader = {payload, size, false};
    struct segment_header head;
    if (!wire_get_segment(&reader, &head) || is_from_other_peer(node, &head.sender)) {
        return;
    }
    if (head.is_close) { /* P34.34: the sender no longer has the channel */
        receive_close(node, &head);
        return;
    }
    const bool is_unwanted_message = head.kind == CHANNEL_MESSAGES && !node_accepts_messages(node);
    if (is_unwanted_message || (head.kind == CHANNEL_LINKS && node->kv == NULL)) {
        return;
    }
    struct inbox *inbox = find_or_add_inbox(node, &head.sender, head.kind);
    if (inbox == NULL || !accept_sender(node, inbox, &head)) {
        return;
    }
    receive_window_count_sender(node, &inbox->round);
    if (!accept_channel(node, inbox, &head)) {
        return;
    }
    uint64_t seen; /* in a receipt: the messages whose outcome the sender knows */
    if (head.number == 0 && selkie_get_u64(&reader, &seen)) {
        receive_receipt(node, inbox, seen);
        inbox_resume(node, inbox->kind);
    }
    if (inbox->channel == head.channel) { /* resuming may have reset it */
        receive_segment(node, inbox, &head, reader.next, reader.left);
    }
}

static void free_inbox(selkie_node *node, struct inbox *inbox) {
    close_channel(node, inbox);
    if (list_contains(&node->messages.delayed_acks, &inbox->delayed_link)) {
        list_remove(&node->messages.delayed_acks, &inbox->delayed_link);
    }
    node_release(node, inbox, sizeof *inbox);
}

void inbox_forget(selkie_node *node, uint32_t slot) {
    struct peer *peer = peers_find(node, slot);
    for (unsigned kind = 0; peer != NULL && kind < CHANNEL_KINDS; kind++) {
        if (peer->inboxes[kind] != NULL) {
            free_inbox(node, peer->inboxes[kind]);
            peer->inboxes[kind] = NULL;
        }
    }
}

void inbox_free_all(selkie_node *node) {
    for (uint32_t slot = 0; slot < node->rows.capacity; slot++) {
        inbox_forget(node, slot);
    }
    delivery_queue_free(node, &node->messages.own);
    for (unsigned kind = 0; kind < CHANNEL_KINDS; kind++) {
        LIST_EACH_SAFE (received, &node->messages.intakes[kind].received, struct received, link) {
            intake_remove(node, received);
        }
        SELKIE_ASSERT(node->messages.intakes[kind].bytes == 0 && node->messages.intakes[kind].buffered_bytes == 0);
    }
}
