#include "node/messages/outbox.h"

#include "base/panic.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

/* So many parts are sent at once to all receivers together, so that messages never fill the buffers of the system and of
 * the network, which the packets of the engine need, too. */
#define TURN_US SELKIE_MS(1)
#define IDLE_US SELKIE_S(60)   /* so long a channel is kept without use */
#define LEFT_US SELKIE_MS(100) /* and so long when its receiver left */
#define RENAME_US SELKIE_S(10) /* how long the update that a member has restarted may take */

/* If it is not known: answers are short for the most part, and worth a part too many, because somebody waits for them. */
#define ANSWER_ROUND_TRIP SELKIE_MS(50)

enum { TURN_PARTS = 64, ROOM_FIRST = 16 };

enum part_state { PART_ON_WAY, PART_LOST, PART_CAME };

struct part {
    struct delivery *delivery; /* its first byte is this one of this message */
    uint32_t from;
    uint16_t size;
    uint8_t state;
    bool is_repeated;
    uint32_t before; /* hash of the channel before it */
    uint64_t sent_at;
};

static struct part *part_at(const struct outbox *outbox, uint64_t number) {
    return &outbox->parts[number & (outbox->room - 1)];
}

/* An asker decides how large the table of its parts gets, so a table that has grown counts in the limit for answers. */
static size_t table_cost(const struct outbox *outbox) {
    return outbox->kind == CHANNEL_ANSWERS && outbox->room > ROOM_FIRST ? outbox->room * sizeof *outbox->parts : 0;
}

static void free_table(selkie_node *node, struct outbox *outbox) {
    SELKIE_ASSERT(node->messages.answer_bytes >= table_cost(outbox));
    node->messages.answer_bytes -= table_cost(outbox);
    node_release(node, outbox->parts, outbox->room * sizeof *outbox->parts);
    outbox->parts = NULL;
    outbox->room = 0;
}

/* ---- The list of outboxes ---- */

static void add_to_list(struct messages *messages, struct outbox *outbox) {
    outbox->next = NULL;
    if (messages->outboxes_end == NULL) {
        messages->outboxes = outbox;
    } else {
        messages->outboxes_end->next = outbox;
    }
    messages->outboxes_end = outbox;
}

static void remove_from_list(struct messages *messages, const struct outbox *outbox) {
    struct outbox **at = &messages->outboxes, *before = NULL;
    while (*at != outbox) {
        before = *at;
        at = &before->next;
    }
    *at = outbox->next;
    if (messages->outboxes_end == outbox) {
        messages->outboxes_end = before;
    }
}

/* The first epoch is random, so that a restarted process does not repeat the channels of its predecessor. */
static uint32_t next_epoch(selkie_node *node) {
    struct messages *messages = &node->messages;
    if (messages->epoch == 0) {
        node_random(node, &messages->epoch, sizeof messages->epoch);
    }
    messages->epoch = messages->epoch == UINT32_MAX ? 1 : messages->epoch + 1;
    return messages->epoch;
}

/* The slot in the number of the channel leads reports back here. */
static void begin_channel(selkie_node *node, struct outbox *outbox) {
    outbox->state = outbox->kind == CHANNEL_ANSWERS ? OUTBOX_OPEN : OUTBOX_WAITING;
    outbox->channel = (uint64_t)next_epoch(node) << 32 | outbox->slot;
    outbox->hash_sent = wire_hash_begin(&outbox->to);
    outbox->arrived = outbox->sent = outbox->handled = 0;
    outbox->on_way = outbox->lost = outbox->unsent_from = 0;
    outbox->allowed = PARTS_MAX;
    outbox->lost_at = outbox->closes_at = NEVER;
    outbox->active_at = node->now;
    stall_restart(&outbox->stall, node->now);
}

struct outbox *outbox_for(selkie_node *node, const struct selkie_member *member, enum channel_kind kind) {
    struct peer *peer = peers_at(node, member->slot);
    if (peer == NULL || peer->outboxes[kind] != NULL) {
        return peer != NULL ? peer->outboxes[kind] : NULL;
    }
    struct outbox *outbox = node_allocate(node, sizeof *outbox);
    if (outbox == NULL) {
        return NULL;
    }
    *outbox = (struct outbox){.slot = member->slot, .kind = kind, .to = node_identity_of(member)};
    begin_channel(node, outbox);
    uint64_t round_trip_us = rtt_of(node, member->slot);
    congestion_init(&outbox->pace, round_trip_us == 0 && kind == CHANNEL_ANSWERS ? ANSWER_ROUND_TRIP : round_trip_us);
    add_to_list(&node->messages, outbox);
    peer->outboxes[kind] = outbox;
    node_lower_deadline(node, DEADLINE_MESSAGES, node->now + IDLE_US); /* in case nothing is added */
    return outbox;
}

/* ---- Closing ---- */

static struct delivery *pop_delivery(selkie_node *node, struct outbox *outbox) {
    struct delivery *delivery = delivery_queue_pop(&outbox->queue);
    if (delivery != NULL && outbox->kind == CHANNEL_ANSWERS) {
        SELKIE_ASSERT(node->messages.answer_bytes >= message_cost(delivery->message));
        node->messages.answer_bytes -= message_cost(delivery->message);
    }
    return delivery;
}

/* Answers are kept by their questions. A message to all was not meant for a member that takes no messages. */
static void lose(selkie_node *node, const struct outbox *outbox, struct delivery *delivery, int why) {
    if (outbox->kind == CHANNEL_ANSWERS || (delivery->message->is_for_all && why == SELKIE_NODE_E_NO_MESSAGES)) {
        delivery_free(node, delivery);
        return;
    }
    if (delivery->message->route != NULL) {
        routes_finish(node, delivery->message);
    }
    delivery->why = why;
    delivery_queue_push(&node->messages.lost, delivery);
}

static void tell_missed_if_due(selkie_node *node, struct outbox *outbox) {
    if (outbox->missed != NULL && outbox->handled >= outbox->missed_after) {
        lose(node, outbox, outbox->missed, SELKIE_NODE_E_BUSY);
        outbox->missed = NULL;
    }
}

static void free_outbox(selkie_node *node, struct outbox *outbox) {
    delivery_queue_free(node, &outbox->queue);
    if (outbox->missed != NULL) {
        delivery_free(node, outbox->missed);
    }
    remove_from_list(&node->messages, outbox);
    peers_find(node, outbox->slot)->outboxes[outbox->kind] = NULL;
    free_table(node, outbox);
    node_release(node, outbox, sizeof *outbox);
}

/* Returns how many messages at the front of the queue were sent, at least in part. */
static size_t count_sent(const struct outbox *outbox) {
    size_t count = outbox->unsent != NULL && outbox->unsent_from > 0;
    for (const struct delivery *at = outbox->queue.first; at != outbox->unsent; at = at->next) {
        count++;
    }
    return count;
}

/* After a timeout the owner is still a member, and may yet handle its messages: no other member gets them. */
void outbox_close(selkie_node *node, struct outbox *outbox, int why) {
    size_t sent = count_sent(outbox);
    for (size_t i = 0; outbox->queue.first != NULL; i++) {
        struct delivery *delivery = pop_delivery(node, outbox);
        node->stats.messages_lost += outbox->kind == CHANNEL_MESSAGES;
        if (delivery->message->route != NULL && why != SELKIE_NODE_E_TIMEOUT) {
            delivery->why = why;
            routes_return(node, delivery, i < sent);
        } else {
            lose(node, outbox, delivery, why);
        }
    }
    if (outbox->missed != NULL && why != SELKIE_NODE_E_NO_MESSAGES) {
        lose(node, outbox, outbox->missed, SELKIE_NODE_E_BUSY);
        outbox->missed = NULL;
    }
    free_outbox(node, outbox);
}

/* Goes on in a new channel to the same process. What was sent is lost, because sending it again might deliver it twice. */
static void reset_channel(selkie_node *node, struct outbox *outbox) {
    size_t sent = count_sent(outbox);
    for (size_t i = 0; i < sent; i++) {
        node->stats.messages_lost += outbox->kind == CHANNEL_MESSAGES;
        lose(node, outbox, pop_delivery(node, outbox), SELKIE_NODE_E_RESET);
    }
    outbox->handled += sent;
    tell_missed_if_due(node, outbox);
    outbox->missed_after -= outbox->missed != NULL ? outbox->handled : 0;
    outbox->unsent = outbox->queue.first;
    begin_channel(node, outbox);
    node_lower_deadline(node, DEADLINE_MESSAGES, node->now);
}

void outbox_reset_all(selkie_node *node) {
    for (struct outbox *outbox = node->messages.outboxes; outbox != NULL; outbox = outbox->next) {
        if (outbox->state == OUTBOX_OPEN) {
            reset_channel(node, outbox);
        }
    }
}

static void stop_sending(selkie_node *node, struct outbox *outbox, enum outbox_state state, uint64_t delay_us) {
    outbox->state = state;
    outbox->closes_at = node->now + delay_us;
    node_lower_deadline(node, DEADLINE_MESSAGES, outbox->closes_at);
}

void outbox_close_soon(selkie_node *node, struct outbox *outbox) {
    stop_sending(node, outbox, OUTBOX_CLOSING, LEFT_US);
}

void outbox_free_all(selkie_node *node) {
    while (node->messages.outboxes != NULL) {
        free_outbox(node, node->messages.outboxes);
    }
}

/* ---- Sending parts ---- */

static bool has_turn(selkie_node *node) {
    struct messages *messages = &node->messages;
    if (node->now - messages->turn_began >= TURN_US) {
        messages->turn_began = node->now;
        messages->turn_left = TURN_PARTS;
    }
    if (messages->turn_left == 0) {
        node_lower_deadline(node, DEADLINE_MESSAGES, messages->turn_began + TURN_US);
    }
    return messages->turn_left > 0;
}

static bool take_turn(selkie_node *node) {
    bool has = has_turn(node);
    node->messages.turn_left -= has;
    return has;
}

/* Copies what stands in the channel from here on, as much as fits. */
static void copy(struct selkie_writer *writer, struct delivery **delivery, uint32_t *from) {
    while (*delivery != NULL && writer->left > 0) {
        const struct message *message = (*delivery)->message;
        size_t rest = message->frame_size - *from, size = rest < writer->left ? rest : writer->left;
        selkie_put(writer, message->frame + *from, size);
        *from += (uint32_t)size;
        if (size == rest) {
            *delivery = (*delivery)->next;
            *from = 0;
        }
    }
}

static struct selkie_writer begin_part(const selkie_node *node, const struct outbox *outbox, uint64_t number,
                                       uint32_t before, unsigned char payload[PAYLOAD_MAX]) {
    struct selkie_writer writer = {payload, node->payload_most, false};
    const struct part_head head = {.sender = *node_self(node),
                                   .channel = outbox->channel,
                                   .number = number,
                                   .before = before,
                                   .is_at_start = outbox->arrived == 0,
                                   .has_epoch = true,
                                   .kind = outbox->kind};
    wire_put_segment(&writer, &head);
    return writer;
}

static void transmit(selkie_node *node, struct outbox *outbox, struct part *part, const unsigned char *payload,
                     const struct selkie_writer *writer) {
    part->state = PART_ON_WAY;
    part->sent_at = outbox->active_at = node->now;
    outbox->on_way++;
    envelope_send(node, &outbox->to, payload, (size_t)(writer->next - payload));
}

static bool make_room(selkie_node *node, struct outbox *outbox) {
    if (outbox->sent - outbox->arrived < outbox->room) {
        return true;
    }
    struct outbox larger = *outbox;
    larger.room = outbox->room == 0 ? ROOM_FIRST : 2 * outbox->room;
    larger.parts = node_allocate(node, larger.room * sizeof *larger.parts);
    if (larger.parts == NULL) {
        return false;
    }
    for (uint64_t number = outbox->arrived + 1; number <= outbox->sent; number++) {
        *part_at(&larger, number) = *part_at(outbox, number);
    }
    free_table(node, outbox);
    *outbox = larger;
    node->messages.answer_bytes += table_cost(outbox);
    return true;
}

/* Receivers acknowledge nothing before they have taken in the first part. So that part holds only the head of a message,
 * which needs neither space in their queue nor a large datagram: a full queue never looks like a broken path. */
static void send_new(selkie_node *node, struct outbox *outbox) {
    unsigned char payload[PAYLOAD_MAX];
    SELKIE_ASSERT(outbox->sent - outbox->arrived < outbox->room && outbox->room <= PARTS_MAX);
    struct part *part = part_at(outbox, ++outbox->sent);
    *part = (struct part){.delivery = outbox->unsent, .from = outbox->unsent_from, .before = outbox->hash_sent};
    struct selkie_writer writer = begin_part(node, outbox, outbox->sent, part->before, payload);
    const unsigned char *contents = writer.next;
    if (outbox->sent == 1 && outbox->kind == CHANNEL_MESSAGES) {
        writer.left = FRAME_HEAD;
    }
    copy(&writer, &outbox->unsent, &outbox->unsent_from);
    part->size = (uint16_t)(writer.next - contents);
    outbox->hash_sent = wire_hash(part->before, contents, part->size);
    transmit(node, outbox, part, payload, &writer);
}

static void send_again(selkie_node *node, struct outbox *outbox, uint64_t number) {
    unsigned char payload[PAYLOAD_MAX];
    struct part *part = part_at(outbox, number);
    struct selkie_writer writer = begin_part(node, outbox, number, part->before, payload);
    struct delivery *delivery = part->delivery;
    uint32_t from = part->from;
    writer.left = part->size;
    copy(&writer, &delivery, &from);
    SELKIE_ASSERT(writer.left == 0);
    part->is_repeated = true;
    node->stats.message_parts_repeated++;
    transmit(node, outbox, part, payload, &writer);
}

static void send_question(selkie_node *node, struct outbox *outbox) {
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer = begin_part(node, outbox, 0, 0, payload);
    outbox->active_at = node->now;
    envelope_send(node, &outbox->to, payload, (size_t)(writer.next - payload));
}

/* ---- What to send ---- */

static uint64_t earlier(uint64_t one, uint64_t other) {
    return one < other ? one : other;
}

static uint64_t next_due(const selkie_node *node, const struct outbox *outbox) {
    if (outbox->state == OUTBOX_REFUSED || outbox->state == OUTBOX_CLOSING) {
        return outbox->closes_at;
    }
    if (outbox->queue.first == NULL) {
        return outbox->active_at + IDLE_US;
    }
    uint64_t due = earlier(stall_due(node, &outbox->stall), outbox->lost_at);
    return outbox->state == OUTBOX_OPEN ? earlier(due, outbox->active_at + congestion_probe_timeout(&outbox->pace))
                                        : due;
}

/* Not before the next turn, because something that is due may have to wait for the window. */
static void schedule(selkie_node *node, const struct outbox *outbox) {
    uint64_t due = next_due(node, outbox), soon = node->now + TURN_US;
    node_lower_deadline(node, DEADLINE_MESSAGES, due > soon ? due : soon);
}

static void send_lost(selkie_node *node, struct outbox *outbox) {
    for (uint64_t number = outbox->arrived + 1; outbox->lost > 0 && number <= outbox->sent; number++) {
        if (part_at(outbox, number)->state != PART_LOST) {
            continue;
        }
        if (outbox->on_way >= outbox->pace.window || !take_turn(node)) {
            return;
        }
        outbox->lost--;
        send_again(node, outbox, number);
    }
}

static bool may_send_new(const struct outbox *outbox) {
    uint32_t most = outbox->allowed < PARTS_MAX ? outbox->allowed : PARTS_MAX;
    return outbox->unsent != NULL && outbox->lost == 0 && outbox->sent - outbox->arrived < most;
}

static void open_if_ready(const selkie_node *node, struct outbox *outbox) {
    size_t size;
    const void *data = outbox->state == OUTBOX_WAITING ? selkie_member_data(node->engine, &outbox->to, &size) : NULL;
    if (data != NULL && tags_take_messages(data, size)) {
        outbox->state = OUTBOX_OPEN;
    }
}

static void send_parts(selkie_node *node, struct outbox *outbox) {
    open_if_ready(node, outbox);
    if (outbox->state == OUTBOX_OPEN) {
        send_lost(node, outbox);
        while (may_send_new(outbox) && outbox->on_way < outbox->pace.window && make_room(node, outbox) &&
               take_turn(node)) {
            send_new(node, outbox);
        }
        outbox->was_full = outbox->on_way >= outbox->pace.window;
    }
    SELKIE_ASSERT(outbox->arrived <= outbox->sent && outbox->on_way + outbox->lost <= outbox->sent - outbox->arrived);
    schedule(node, outbox);
}

/* ---- Adding ---- */

/* Any member can ask for answers, so all askers share one limit, of which none can take more than a quarter. */
bool outbox_has_capacity(const selkie_node *node, const struct outbox *outbox, size_t cost) {
    const struct messages *messages = &node->messages;
    if (outbox->kind == CHANNEL_ANSWERS) {
        return messages->answer_bytes < messages->outgoing_max && outbox->queue.bytes < messages->outgoing_max / 4;
    }
    return outbox->queue.first == NULL || outbox->queue.bytes + cost <= messages->outgoing_max;
}

void outbox_push(selkie_node *node, struct outbox *outbox, struct delivery *delivery) {
    if (outbox->queue.first == NULL) {
        stall_restart(&outbox->stall, node->now);
    }
    delivery_queue_push(&outbox->queue, delivery);
    if (outbox->unsent == NULL) {
        outbox->unsent = delivery;
        outbox->unsent_from = 0;
    }
    if (outbox->kind == CHANNEL_ANSWERS) {
        node->messages.answer_bytes += message_cost(delivery->message);
    } else {
        node->stats.messages_sent++;
    }
    send_parts(node, outbox);
}

int outbox_add(selkie_node *node, struct outbox *outbox, struct message *message) {
    if (!outbox_has_capacity(node, outbox, message_cost(message))) {
        return SELKIE_NODE_E_BUSY;
    }
    struct delivery *delivery = delivery_new(node, message, &outbox->to);
    if (delivery == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    outbox_push(node, outbox, delivery);
    return 0;
}

void outbox_offer(selkie_node *node, struct outbox *outbox, struct delivery *delivery) {
    if (outbox->missed != NULL) {
        delivery_free(node, delivery);
    } else if (outbox_has_capacity(node, outbox, message_cost(delivery->message))) {
        outbox_push(node, outbox, delivery);
    } else {
        outbox->missed = delivery;
        outbox->missed_after = outbox->handled + outbox->queue.count;
    }
}

/* ---- Reports ---- */

/* Parts are lost if later ones came, and enough time passed for them to come, too. */
static void find_lost(selkie_node *node, struct outbox *outbox) {
    uint64_t after = congestion_loss_delay(&outbox->pace);
    outbox->lost_at = NEVER;
    for (uint64_t number = outbox->arrived + 1; number <= outbox->sent; number++) {
        struct part *part = part_at(outbox, number);
        if (part->state != PART_ON_WAY || part->sent_at > outbox->latest) {
            continue;
        }
        if (part->sent_at + after <= node->now) {
            part->state = PART_LOST;
            outbox->on_way--;
            outbox->lost++;
            congestion_on_loss(&outbox->pace, part->sent_at, node->now);
        } else if (part->sent_at + after < outbox->lost_at) {
            outbox->lost_at = part->sent_at + after;
        }
    }
}

/* Returns the hash of the channel after this part. */
static uint32_t hash_after(const struct outbox *outbox, uint64_t number) {
    return number == outbox->sent ? outbox->hash_sent : part_at(outbox, number + 1)->before;
}

struct arrivals {
    uint32_t count;
    uint64_t latest;  /* when the latest of them was sent */
    bool is_repeated; /* and that was not the first time */
};

static void arrive(struct outbox *outbox, uint64_t number, struct arrivals *arrivals) {
    struct part *part = part_at(outbox, number);
    if (part->state == PART_CAME) {
        return;
    }
    outbox->on_way -= part->state == PART_ON_WAY;
    outbox->lost -= part->state == PART_LOST;
    part->state = PART_CAME;
    arrivals->count++;
    outbox->latest = part->sent_at > outbox->latest ? part->sent_at : outbox->latest;
    if (part->sent_at >= arrivals->latest) {
        arrivals->is_repeated = part->is_repeated || (arrivals->is_repeated && part->sent_at == arrivals->latest);
        arrivals->latest = part->sent_at;
    }
}

static struct arrivals take_arrivals(struct outbox *outbox, const struct part_report *report) {
    struct arrivals arrivals = {0};
    while (outbox->arrived < report->up_to) {
        arrive(outbox, ++outbox->arrived, &arrivals);
    }
    for (unsigned i = 0; i < PARTS_MAX && outbox->arrived + 1 + i <= outbox->sent; i++) {
        if (wire_ack_has(report, i)) {
            arrive(outbox, outbox->arrived + 1 + i, &arrivals);
        }
    }
    return arrivals;
}

/* Parts that may be sent again still need their messages. */
static void take_handled(selkie_node *node, struct outbox *outbox, uint64_t handled) {
    const struct delivery *needed =
        outbox->arrived < outbox->sent ? part_at(outbox, outbox->arrived + 1)->delivery : outbox->unsent;
    while (outbox->handled < handled && outbox->queue.first != NULL && outbox->queue.first != needed) {
        struct delivery *delivery = pop_delivery(node, outbox);
        outbox->handled++;
        outbox->pace.timeouts = 0;
        delivery->message->is_handled = true;
        node->stats.messages_handled += outbox->kind == CHANNEL_MESSAGES;
        if (delivery->message->route != NULL) {
            routes_finish(node, delivery->message);
        }
        delivery_free(node, delivery);
    }
    tell_missed_if_due(node, outbox);
    if (outbox->queue.first == NULL && table_cost(outbox) > 0) {
        SELKIE_ASSERT(outbox->arrived == outbox->sent);
        free_table(node, outbox);
    }
}

/* Acks for later parts are no progress while the oldest part never arrives, for example because it is too large. */
static void note_ack(const selkie_node *node, struct outbox *outbox, bool has_advanced) {
    bool has_gap = outbox->arrived < outbox->sent && part_at(outbox, outbox->arrived + 1)->state != PART_CAME;
    if (has_advanced || !has_gap || outbox->allowed == 0) {
        stall_restart(&outbox->stall, node->now);
    }
    outbox->stall.acked_at = node->now;
}

static struct outbox *find_channel(const selkie_node *node, uint64_t channel) {
    const struct peer *peer = peers_find(node, (uint32_t)channel);
    for (unsigned kind = 0; peer != NULL && kind < CHANNEL_KINDS; kind++) {
        if (peer->outboxes[kind] != NULL && peer->outboxes[kind]->channel == channel) {
            return peer->outboxes[kind];
        }
    }
    return NULL;
}

/* After this machine was set back to an earlier state, receivers know later epochs of this node than it does. */
static void skip_epochs(selkie_node *node, uint32_t latest) {
    if (latest != 0 && wire_epoch_is_used(node->messages.epoch, latest)) {
        node->messages.epoch = latest;
    }
}

/* A process that does not identify itself as our receiver may be its successor, which should get the messages for its
 * keys. So the outbox waits for the update on the member. Answers are sent again by their questions. */
static void receive_reset(selkie_node *node, struct outbox *outbox, bool is_same_process) {
    if (outbox->state != OUTBOX_OPEN) {
        return;
    }
    if (is_same_process || outbox->kind == CHANNEL_ANSWERS) {
        reset_channel(node, outbox);
    } else {
        stop_sending(node, outbox, OUTBOX_REFUSED, RENAME_US);
    }
}

/* Where a receiver has other parts than we sent, one of the two machines was set back to an earlier state. */
/* Two members that leave together would hand over to each other, and each would wait for the other's farewell. */
static void pass_over(selkie_node *node, struct outbox *outbox) {
    if (outbox->kind == CHANNEL_MESSAGES && outbox->state == OUTBOX_OPEN) {
        peers_find(node, outbox->slot)->is_leaving = true;
        outbox_close_soon(node, outbox);
    }
}

void outbox_receive_ack(selkie_node *node, const unsigned char *payload, size_t size) {
    struct selkie_reader reader = {payload, size, false};
    struct part_report report;
    struct outbox *outbox = wire_get_ack(&reader, &report) ? find_channel(node, report.channel) : NULL;
    if (outbox == NULL || (report.up_to < outbox->arrived && !report.is_unknown)) {
        return;
    }
    if (report.is_unknown) {
        bool is_same_process = report.hash == wire_hash_begin(&outbox->to);
        if (is_same_process) {
            skip_epochs(node, (uint32_t)report.up_to);
        }
        receive_reset(node, outbox, is_same_process);
        return;
    }
    if (report.up_to > outbox->sent || hash_after(outbox, report.up_to) != report.hash) {
        receive_reset(node, outbox, true);
        return;
    }
    bool has_advanced = report.up_to > outbox->arrived;
    struct arrivals arrivals = take_arrivals(outbox, &report);
    uint64_t took_us = node->now - arrivals.latest;
    if (arrivals.count > 0 && !arrivals.is_repeated && took_us >= report.delay_us) {
        congestion_sample_rtt(&outbox->pace, took_us - report.delay_us);
    }
    if (arrivals.count > 0) {
        congestion_on_ack(&outbox->pace, arrivals.count, outbox->was_full);
    }
    take_handled(node, outbox, report.handled);
    outbox->allowed = report.room;
    note_ack(node, outbox, has_advanced);
    find_lost(node, outbox);
    send_parts(node, outbox);
    if (report.is_leaving && node_is_leaving(node)) {
        pass_over(node, outbox);
    }
}

/* ---- The deadline ---- */

/* No report came for long. One part is enough to get one. It is the oldest, even if the congestion window is full,
 * because the receiver may have no memory for later ones. */
static void ask(selkie_node *node, struct outbox *outbox) {
    uint64_t number = outbox->arrived + 1;
    if (outbox->on_way == 0) {
        outbox->pace.timeouts++;
        send_question(node, outbox);
        return;
    }
    while (part_at(outbox, number)->state == PART_CAME) {
        number++;
    }
    congestion_on_timeout(&outbox->pace);
    if (part_at(outbox, number)->state == PART_LOST) {
        outbox->lost--;
    } else {
        outbox->on_way--;
    }
    send_again(node, outbox, number);
    if (stall_wants_probe(&outbox->stall)) {
        send_question(node, outbox);
    }
}

/* Pauses of this process count before the first ack, because a retransmission would then open the channel again at a
 * receiver that has forgotten it meanwhile. */
static bool has_timed_out(selkie_node *node, struct outbox *outbox) {
    stall_measure(&outbox->stall, node->now, outbox->arrived > 0);
    if (outbox->kind == CHANNEL_MESSAGES) {
        stall_log(node, &outbox->stall, &outbox->to, outbox->state != OUTBOX_WAITING);
    }
    return outbox->stall.duration_us >= node->messages.timeout_us;
}

/* Returns why an outbox has to be closed now, or 0. */
static int reason_to_close(selkie_node *node, struct outbox *outbox) {
    if (outbox->state == OUTBOX_REFUSED || outbox->state == OUTBOX_CLOSING) {
        return outbox->closes_at <= node->now ? SELKIE_NODE_E_MEMBER_DOWN : 0;
    }
    if (outbox->queue.first == NULL) {
        return outbox->active_at + IDLE_US <= node->now ? SELKIE_NODE_E_RESET : 0;
    }
    if (outbox->state == OUTBOX_WAITING && !peers_take_messages(node, &outbox->to)) {
        return SELKIE_NODE_E_NO_MESSAGES;
    }
    return has_timed_out(node, outbox) ? SELKIE_NODE_E_TIMEOUT : 0;
}

static void run(selkie_node *node, struct outbox *outbox) {
    if (outbox->state == OUTBOX_REFUSED && outbox->closes_at <= node->now) {
        reset_channel(node, outbox);
    }
    int why = reason_to_close(node, outbox);
    if (why != 0) {
        outbox_close(node, outbox, why);
        return;
    }
    if (outbox->lost_at <= node->now) {
        find_lost(node, outbox);
    }
    bool awaits_ack = outbox->state == OUTBOX_OPEN && outbox->queue.first != NULL;
    if (awaits_ack && (outbox->on_way > 0 || outbox->lost == 0) &&
        outbox->active_at + congestion_probe_timeout(&outbox->pace) <= node->now) {
        ask(node, outbox);
    }
    send_parts(node, outbox);
}

/* Those that have to wait for the next turn are the first then. */
void outbox_run_all(selkie_node *node) {
    struct messages *messages = &node->messages;
    const struct outbox *last = messages->outboxes_end;
    for (bool more = true; more && messages->outboxes != NULL && has_turn(node);) {
        struct outbox *outbox = messages->outboxes;
        more = outbox != last;
        remove_from_list(messages, outbox);
        add_to_list(messages, outbox);
        run(node, outbox);
    }
}
