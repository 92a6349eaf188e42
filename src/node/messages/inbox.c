#include "node/messages/inbox.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"
#include "node/members/tags.h"
#include "node/messages/wire.h"
#include "node/transport/envelope.h"

#define REPORT_AFTER SELKIE_MS(10) /* or after REPORT_PARTS */
#define STALE_US SELKIE_S(60)      /* how long datagrams of a former process may be on the network */
#define ROUND_US SELKIE_MS(100)
#define FAR_US SELKIE_MS(20)

enum {
    REPORT_PARTS = 2,
    SOCKET_PARTS = 32,    /* so many fit into half of the buffer of a socket on Linux */
    CLOSED_MAX = 4,       /* former channels of a sender without epochs, whose parts may still be on their way */
    ROOM_FIRST = 1024,    /* bytes of a message */
    PARTS_TO_FINISH = 192 /* of the largest message in the smallest datagrams */
};

/* A part that came before its turn, or that there is no memory for yet. */
struct early {
    struct early *next; /* with a higher number */
    uint64_t number;
    uint32_t before;
    uint16_t size;
    unsigned char bytes[];
};

struct inbox {
    struct inbox *next_reporting;
    uint64_t report_at; /* NEVER: the sender knows all */
    bool is_reporting;  /* in that list */
    uint32_t slot;
    enum channel_kind kind;
    struct selkie_inet sender;
    uint64_t channel; /* 0: none */
    uint64_t closed[CLOSED_MAX];
    unsigned closed_count;
    uint32_t epoch;          /* of the latest channel of this generation of the sender; 0: none */
    uint64_t own_generation; /* of this node, when the channel began */
    uint64_t up_to;          /* all parts up to this one are taken in */
    uint32_t hash;           /* of the channel up to there */
    uint32_t taken;          /* bytes of the next part, if there was no memory for the rest */
    struct early *early;
    unsigned char head[FRAME_HEAD]; /* of the next message */
    uint32_t head_size;             /* how much of it came */
    struct received *unfinished;
    struct received *first, *last; /* not handled */
    uint64_t handled;              /* messages */
    uint32_t unreported;           /* parts */
    uint64_t came_at;              /* the last part that had not come before */
    uint64_t round;                /* in which it sent parts last */
};

/* ---- Making messages of bytes ---- */

/* Appends bytes, and keeps room for a zero. Memory at most doubles, whatever size the sender has promised. */
static bool fill(selkie_node *node, struct received *received, const unsigned char *bytes, size_t size) {
    size_t needed = received->came + size + 1;
    if (received->bytes == NULL || needed > received->room) {
        size_t room = 2 * needed > ROOM_FIRST ? 2 * needed : ROOM_FIRST;
        room = room < received->size + 1u ? room : received->size + 1u;
        char *larger = node_allocate(node, room);
        if (larger == NULL) {
            return false;
        }
        if (received->bytes != NULL) {
            memcpy(larger, received->bytes, received->came);
        }
        node_release(node, received->bytes, received->room);
        received->bytes = larger;
        received->room = (uint32_t)room;
    }
    SELKIE_ASSERT(received->came + size <= received->size && needed <= received->room);
    memcpy(received->bytes + received->came, bytes, size);
    received->came += (uint32_t)size;
    received->bytes[received->came] = '\0';
    return true;
}

enum progress { ALL_TAKEN, NO_ROOM, NOT_VALID };

/* Returns true if this process may have received messages under another identity. Each identity has a new generation. */
static bool was_renamed(const selkie_node *node) {
    return node->messages.first_generation != selkie_inet_generation(node_self(node));
}

static enum progress begin_message(selkie_node *node, struct inbox *inbox) {
    const struct frame_head head = wire_get_frame(inbox->head);
    uint32_t least = inbox->kind == CHANNEL_ANSWERS ? 1 + FRAME_QUERY : 1;
    if (head.size < least || head.size - least > SELKIE_NODE_MESSAGE_MAX) {
        return NOT_VALID;
    }
    if (head.may_be_renamed && was_renamed(node)) { /* the reset tells the sender, and nothing arrives twice */
        return NOT_VALID;
    }
    if (node->messages.intakes[inbox->kind].bytes < node->messages.incoming_max) {
        inbox->unfinished = intake_make_message(node, inbox->kind, &inbox->sender, &head);
    }
    return inbox->unfinished != NULL ? ALL_TAKEN : NO_ROOM;
}

static bool finish_message(selkie_node *node, struct inbox *inbox) {
    struct received *received = inbox->unfinished;
    if (memchr(received->bytes, '\0', received->size) == NULL || !tags_is_text(received->bytes)) {
        return false;
    }
    received->inbox = inbox;
    *(inbox->first != NULL ? &inbox->last->next_here : &inbox->first) = received;
    inbox->last = received;
    intake_add(node, received);
    inbox->unfinished = NULL;
    inbox->head_size = 0;
    return true;
}

/* Takes in the next bytes of a channel. *used: how many, also if that is not all. */
static enum progress take_bytes(selkie_node *node, struct inbox *inbox, const unsigned char *bytes, size_t size,
                                uint32_t *used) {
    while (*used < size) {
        if (inbox->head_size < FRAME_HEAD) {
            inbox->head[inbox->head_size++] = bytes[(*used)++];
            continue;
        }
        enum progress begun = inbox->unfinished != NULL ? ALL_TAKEN : begin_message(node, inbox);
        if (begun != ALL_TAKEN) {
            return begun;
        }
        struct received *received = inbox->unfinished;
        size_t rest = received->size - received->came, next = size - *used < rest ? size - *used : rest;
        if (!fill(node, received, bytes + *used, next)) {
            return NO_ROOM;
        }
        *used += (uint32_t)next;
        if (next == rest && !finish_message(node, inbox)) {
            return NOT_VALID;
        }
    }
    return ALL_TAKEN;
}

/* ---- Reports ---- */

static void count_sender(struct messages *messages, struct inbox *inbox, uint64_t now) {
    uint64_t round = now / ROUND_US;
    if (round != messages->round) {
        messages->senders_before = round == messages->round + 1 ? messages->senders : 0;
        messages->senders = 0;
        messages->round = round;
    }
    messages->senders += inbox->round != round;
    inbox->round = round;
}

/* Senders share the buffer of our socket, or they would push out the answers to probes while this process waits for the
 * processor. What comes from far away is for the most part still on the network. */
static size_t share_of(const selkie_node *node, const struct inbox *inbox) {
    const struct messages *messages = &node->messages;
    uint32_t senders = messages->senders > messages->senders_before ? messages->senders : messages->senders_before;
    size_t parts = SOCKET_PARTS * (1 + rtt_of(node, inbox->slot) / FAR_US);
    size_t share = senders > 0 ? parts / senders : parts;
    return share > REPORT_PARTS ? share : REPORT_PARTS;
}

static uint16_t room_for(const selkie_node *node, const struct inbox *inbox) {
    size_t most = node->messages.incoming_max, bytes = node->messages.intakes[inbox->kind].bytes;
    size_t room = bytes < most ? (most - bytes) / PAYLOAD_MAX + 1 : 0;
    size_t least = inbox->unfinished != NULL ? PARTS_TO_FINISH : 0;
    size_t share = share_of(node, inbox);
    room = room > least ? room : least;
    room = room < share ? room : share;
    return (uint16_t)(room < PARTS_MAX ? room : PARTS_MAX);
}

static void send_report(selkie_node *node, const struct inbox *inbox, const struct part_report *report) {
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer = {payload, node->payload_most, false};
    wire_put_ack(&writer, report);
    envelope_send(node, &inbox->sender, payload, (size_t)(writer.next - payload));
}

/* Before its first part is here, we do not know whether a channel is for us, or for the process before. */
static void report(selkie_node *node, struct inbox *inbox) {
    struct part_report report = {.channel = inbox->channel,
                                 .up_to = inbox->up_to,
                                 .hash = inbox->hash,
                                 .is_leaving = node_is_leaving(node),
                                 .handled = inbox->handled,
                                 .room = room_for(node, inbox)};
    uint64_t delay_us = node->now - inbox->came_at;
    inbox->report_at = NEVER;
    inbox->unreported = 0;
    if (inbox->channel == 0 || inbox->up_to == 0) {
        return;
    }
    if (report.room == 0) { /* the sender waits until it hears of room */
        node->messages.intakes[inbox->kind].is_short = true;
    }
    report.delay_us = delay_us < UINT32_MAX ? (uint32_t)delay_us : UINT32_MAX;
    for (const struct early *early = inbox->early; early != NULL; early = early->next) {
        uint64_t place = early->number - inbox->up_to - 1;
        report.others[place / 8] |= (unsigned char)(1u << place % 8);
    }
    send_report(node, inbox, &report);
}

static void report_later(selkie_node *node, struct inbox *inbox, uint64_t delay_us) {
    struct messages *messages = &node->messages;
    uint64_t at = node->now + delay_us;
    inbox->report_at = at < inbox->report_at ? at : inbox->report_at;
    node_lower_deadline(node, DEADLINE_MESSAGES, inbox->report_at);
    if (!inbox->is_reporting) {
        inbox->is_reporting = true;
        inbox->next_reporting = messages->reporting;
        messages->reporting = inbox;
    }
}

void inbox_ack_all(selkie_node *node, bool at_once) {
    struct inbox **at = &node->messages.reporting;
    while (*at != NULL) {
        struct inbox *inbox = *at;
        if (inbox->report_at <= node->now || (at_once && inbox->report_at != NEVER)) {
            report(node, inbox);
        }
        if (inbox->report_at == NEVER) {
            inbox->is_reporting = false;
            *at = inbox->next_reporting;
        } else {
            node_lower_deadline(node, DEADLINE_MESSAGES, inbox->report_at);
            at = &inbox->next_reporting;
        }
    }
}

/* ---- Channels ---- */

static size_t cost_of_early(size_t size) {
    return heap_cost(sizeof(struct early) + size);
}

static void free_early(selkie_node *node, struct inbox *inbox) {
    struct intake *intake = &node->messages.intakes[inbox->kind];
    struct early *early = inbox->early;
    SELKIE_ASSERT(intake->early >= cost_of_early(early->size));
    inbox->early = early->next;
    intake->early -= cost_of_early(early->size);
    node_release(node, early, sizeof *early + early->size);
}

/* Messages that are whole stay. */
static void close_channel(selkie_node *node, struct inbox *inbox) {
    while (inbox->early != NULL) {
        free_early(node, inbox);
    }
    if (inbox->unfinished != NULL) {
        intake_free_message(node, inbox->unfinished);
        inbox->unfinished = NULL;
    }
    while (inbox->first != NULL) {
        struct received *received = inbox->first;
        inbox->first = received->next_here;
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

/* Returns true if a part is of a channel that has ended, even if none of its parts arrived before. */
static bool is_obsolete(const struct inbox *inbox, const struct part_head *head) {
    if (head->has_epoch && inbox->epoch != 0 && wire_epoch_is_used(wire_epoch(head->channel), inbox->epoch)) {
        return true;
    }
    for (unsigned i = 0; i < CLOSED_MAX; i++) {
        if (inbox->closed[i] == head->channel) {
            return true;
        }
    }
    return head->channel == 0;
}

static void refuse(selkie_node *node, const struct inbox *inbox, uint64_t channel) {
    const struct part_report reset = {
        .channel = channel, .is_unknown = true, .up_to = inbox->epoch, .hash = wire_hash_begin(node_self(node))};
    send_report(node, inbox, &reset);
}

static void open_channel(selkie_node *node, struct inbox *inbox, const struct part_head *head) {
    struct messages *messages = &node->messages;
    close_channel(node, inbox);
    inbox->channel = head->channel;
    inbox->epoch = head->has_epoch ? wire_epoch(head->channel) : 0;
    inbox->own_generation = selkie_inet_generation(node_self(node));
    inbox->hash = wire_hash_begin(node_self(node));
    inbox->up_to = inbox->handled = 0;
    inbox->taken = inbox->head_size = inbox->unreported = 0;
    if (inbox->kind == CHANNEL_MESSAGES && !messages->has_received) {
        messages->has_received = true;
        messages->first_generation = inbox->own_generation;
    }
}

/* Returns false if the part is of another channel that does not begin with it. A channel is for one identity of this
 * node, because the sender reroutes its messages when it learns of the next one. */
static bool find_channel(selkie_node *node, struct inbox *inbox, const struct part_head *head) {
    if (inbox->own_generation != selkie_inet_generation(node_self(node))) {
        close_channel(node, inbox);
    }
    if (head->channel == inbox->channel && head->channel != 0) {
        inbox->epoch = head->has_epoch ? wire_epoch(head->channel) : 0; /* the sender may have renewed its identity */
        return true;
    }
    if (!head->is_at_start || is_obsolete(inbox, head)) {
        refuse(node, inbox, head->channel);
        return false;
    }
    open_channel(node, inbox, head);
    return true;
}

/* ---- Memory that failed senders hold ---- */

/* Returns the memory in unfinished messages and kept parts, if the sender is down. */
static size_t abandoned_bytes(const selkie_node *node, const struct inbox *inbox) {
    struct selkie_member member;
    if (inbox == NULL || (inbox->unfinished == NULL && inbox->early == NULL) ||
        !selkie_find(node->engine, &inbox->sender, &member) || member.state != SELKIE_DOWN) {
        return 0;
    }
    size_t bytes = inbox->unfinished != NULL ? intake_cost(node, inbox->unfinished) : 0;
    for (const struct early *early = inbox->early; early != NULL; early = early->next) {
        bytes += cost_of_early(early->size);
    }
    return bytes;
}

/* Senders that are down may never finish what they began. But they may only be paused, and a closed channel loses their
 * messages. So channels are closed only while they hold more than an eighth of the limit together. */
void inbox_reclaim(selkie_node *node, enum channel_kind kind) {
    struct messages *messages = &node->messages;
    struct intake *intake = &messages->intakes[kind];
    size_t kept = 0;
    bool is_needed = intake->bytes >= messages->incoming_max / 2 || intake->early >= messages->incoming_max / 8;
    if (!is_needed || node->now - intake->reclaimed_at < RECLAIM_EVERY) {
        return;
    }
    intake->reclaimed_at = node->now;
    for (uint32_t slot = 0; slot < messages->room; slot++) {
        struct inbox *inbox = messages->peers[slot].inboxes[kind];
        size_t bytes = abandoned_bytes(node, inbox);
        if (kept + bytes > messages->incoming_max / 8) {
            close_channel(node, inbox);
        } else {
            kept += bytes;
        }
    }
}

/* ---- Parts ---- */

/* Keeps a part for later. Returns false if there is no room, or it came before. */
static bool keep(selkie_node *node, struct inbox *inbox, const struct part_head *head, const unsigned char *bytes,
                 size_t size) {
    struct intake *intake = &node->messages.intakes[inbox->kind];
    struct early **at = &inbox->early;
    while (*at != NULL && (*at)->number < head->number) {
        at = &(*at)->next;
    }
    if (*at != NULL && (*at)->number == head->number) {
        return false;
    }
    if (intake->early + cost_of_early(size) > node->messages.incoming_max / 4) {
        return false;
    }
    struct early *early = node_allocate(node, sizeof *early + size);
    if (early == NULL) {
        return false;
    }
    *early = (struct early){.next = *at, .number = head->number, .before = head->before, .size = (uint16_t)size};
    memcpy(early->bytes, bytes, size);
    intake->early += cost_of_early(size);
    *at = early;
    return true;
}

/* Takes in the next part. If it does not follow from those before, the sender's machine was set back to an earlier state;
 * or it means the process that had this address before us, and will soon learn of us. */
static enum progress take_part(selkie_node *node, struct inbox *inbox, uint32_t before, const unsigned char *bytes,
                               size_t size) {
    if (before != inbox->hash) {
        return inbox->up_to == 0 ? NO_ROOM : NOT_VALID;
    }
    enum progress progress = take_bytes(node, inbox, bytes, size, &inbox->taken);
    if (progress == ALL_TAKEN) {
        inbox->hash = wire_hash(before, bytes, size);
        inbox->taken = 0;
        inbox->up_to++;
    } else if (progress == NO_ROOM) {
        node->messages.intakes[inbox->kind].is_short = true;
    }
    return progress;
}

/* Takes in what was kept, and now follows. A part may have come once more since it was kept. */
static enum progress take_kept(selkie_node *node, struct inbox *inbox) {
    enum progress progress = ALL_TAKEN;
    while (progress == ALL_TAKEN && inbox->early != NULL && inbox->early->number <= inbox->up_to + 1) {
        const struct early *early = inbox->early;
        if (early->number == inbox->up_to + 1) {
            progress = take_part(node, inbox, early->before, early->bytes, early->size);
        }
        if (progress == ALL_TAKEN) {
            free_early(node, inbox);
        }
    }
    return progress;
}

static void give_up(selkie_node *node, struct inbox *inbox) {
    refuse(node, inbox, inbox->channel);
    close_channel(node, inbox);
}

static void hear_part(selkie_node *node, struct inbox *inbox, const struct part_head *head, const unsigned char *bytes,
                      size_t size) {
    bool is_next = head->number == inbox->up_to + 1, has_gap = inbox->early != NULL;
    enum progress progress = is_next ? take_part(node, inbox, head->before, bytes, size) : ALL_TAKEN;
    bool is_ahead = head->number > inbox->up_to && head->number <= inbox->up_to + PARTS_MAX;
    if (progress != NOT_VALID && ((is_ahead && keep(node, inbox, head, bytes, size)) || is_next)) {
        inbox->came_at = node->now;
    }
    if (progress == ALL_TAKEN) {
        progress = take_kept(node, inbox);
    }
    if (progress == NOT_VALID) {
        give_up(node, inbox);
    } else if (++inbox->unreported >= REPORT_PARTS || !is_next || has_gap) {
        report(node, inbox);
    } else {
        report_later(node, inbox, REPORT_AFTER);
    }
    inbox_reclaim(node, inbox->kind);
}

/* Returns NULL for a sender that is no member, and for what an earlier process at its address has sent. */
static struct inbox *find_inbox(selkie_node *node, const struct selkie_inet *sender, enum channel_kind kind) {
    struct selkie_member member;
    if (selkie_inet_same_address(sender, node_self(node)) || !selkie_find(node->engine, sender, &member) ||
        memcmp(sender->generation, ((const struct selkie_inet *)member.identity)->generation,
               sizeof sender->generation) < 0) {
        return NULL;
    }
    struct peer *peer = peers_at(node, member.slot);
    if (peer == NULL || peer->inboxes[kind] != NULL) {
        return peer != NULL ? peer->inboxes[kind] : NULL;
    }
    struct inbox *inbox = peer->inboxes[kind] = node_allocate(node, sizeof *inbox);
    if (inbox != NULL) {
        *inbox = (struct inbox){.slot = member.slot, .kind = kind, .report_at = NEVER};
    }
    return inbox;
}

/* Returns false for a late part of a process whose successor has sent parts already. */
static bool accept_sender(const selkie_node *node, struct inbox *inbox, const struct selkie_inet *sender) {
    uint64_t generation = selkie_inet_generation(sender), latest = selkie_inet_generation(&inbox->sender);
    if (generation < latest && node->now - inbox->came_at < STALE_US) {
        return false;
    }
    if (generation != latest) {
        inbox->epoch = 0;
    }
    inbox->sender = *sender;
    return true;
}

void inbox_receive(selkie_node *node, const unsigned char *payload, size_t size) {
    struct selkie_reader reader = {payload, size, false};
    struct part_head head;
    if (!wire_get_segment(&reader, &head) || (head.kind == CHANNEL_MESSAGES && node->host.message == NULL)) {
        return;
    }
    struct inbox *inbox = find_inbox(node, &head.sender, head.kind);
    if (inbox == NULL || !accept_sender(node, inbox, &head.sender)) {
        return;
    }
    count_sender(&node->messages, inbox, node->now);
    if (find_channel(node, inbox, &head)) {
        hear_part(node, inbox, &head, reader.next, reader.left);
    }
}

/* ---- The host has handled messages ---- */

/* There is room again: senders go on, and what was kept is taken in. */
static void resume(selkie_node *node, enum channel_kind kind) {
    struct messages *messages = &node->messages;
    messages->intakes[kind].is_short = false;
    for (uint32_t slot = 0; slot < messages->room; slot++) {
        struct inbox *inbox = messages->peers[slot].inboxes[kind];
        if (inbox == NULL || inbox->channel == 0) {
            continue;
        }
        if (take_kept(node, inbox) == NOT_VALID) {
            give_up(node, inbox);
        } else {
            report_later(node, inbox, 0);
        }
    }
}

static void take_handled(selkie_node *node, struct inbox *inbox) {
    while (inbox->first != NULL && inbox->first->is_handled) {
        struct received *received = inbox->first;
        inbox->first = received->next_here;
        inbox->handled++;
        intake_remove(node, received);
    }
    if (inbox->channel != 0 && node_is_leaving(node)) { /* the program may end soon */
        report(node, inbox);
    } else if (inbox->channel != 0) {
        report_later(node, inbox, REPORT_AFTER);
    }
}

void inbox_confirm(selkie_node *node, enum channel_kind kind, uint64_t id) {
    const struct intake *intake = &node->messages.intakes[kind];
    struct received *received = intake->first;
    while (received != intake->untold && received->id != id) {
        received = received->next;
    }
    if (received == intake->untold) {
        return;
    }
    received->is_handled = true;
    if (received->delivery != NULL && received->own->route != NULL) {
        routes_finish(node, received->own);
    }
    if (received->inbox != NULL) {
        take_handled(node, received->inbox);
    } else {
        intake_remove(node, received);
    }
    if (intake->is_short && intake->bytes < node->messages.incoming_max / 2) {
        resume(node, kind);
    }
}

/* ---- The end ---- */

static void free_inbox(selkie_node *node, struct inbox *inbox) {
    struct inbox **at = &node->messages.reporting;
    close_channel(node, inbox);
    while (inbox->is_reporting && *at != inbox) {
        at = &(*at)->next_reporting;
    }
    if (inbox->is_reporting) {
        *at = inbox->next_reporting;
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
    for (uint32_t slot = 0; slot < node->messages.room; slot++) {
        inbox_forget(node, slot);
    }
    delivery_queue_free(node, &node->messages.own);
    for (unsigned kind = 0; kind < CHANNEL_KINDS; kind++) {
        while (node->messages.intakes[kind].first != NULL) {
            intake_remove(node, node->messages.intakes[kind].first);
        }
        SELKIE_ASSERT(node->messages.intakes[kind].bytes == 0 && node->messages.intakes[kind].early == 0);
    }
}
