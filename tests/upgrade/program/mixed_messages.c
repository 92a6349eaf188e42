/* Messages between both versions (versions.h), while members crash, leave, pause, fall behind and change their version,
 * and the network loses datagrams or is partitioned.
 *
 * Each message is handled or reported as lost, no process gets it twice, and messages to a member keep their order.
 * After the faults, all messages must arrive again. */
#include "versions.h"

enum { MEMBERS = 4, FAULTS = 8, MESSAGES_MAX = 1 << 17, LARGE = 20000, BACKLOG_MAX = 8192 };

#define ROUND_US SELKIE_MS(50)
#define RECOVERY_US SELKIE_S(150) /* longer than the timeout of messages */

static struct message {
    unsigned sender, sender_run;
    unsigned received_in_run[MEMBERS]; /* by receiver, counted from 1 */
    bool is_for_owner, is_handled, is_lost;
} messages[MESSAGES_MAX];
static uint32_t message_count = 1;
static unsigned runs[MEMBERS];                 /* how often each member has stopped */
static uint32_t last_number[MEMBERS][MEMBERS]; /* by receiver and sender */
static unsigned last_run[MEMBERS][MEMBERS];    /* the run of the sender that last_number belongs to */

/* The messages that a member's program has received, and not confirmed yet. */
static struct backlog {
    uint64_t ids[BACKLOG_MAX];
    size_t count;
    uint64_t blocked_until;
} backlogs[MEMBERS];

static void confirm_backlog(unsigned member) {
    struct backlog *backlog = &backlogs[member];
    if (backlog->blocked_until > network.now) {
        return;
    }
    for (size_t i = 0; i < backlog->count; i++) { /* the count grows as the queue empties */
        selkie_node_confirm(network.members[member].node, backlog->ids[i]);
    }
    backlog->count = 0;
}

static void on_message(struct member *member, const struct selkie_node_message *received) {
    struct message *message = &messages[received->number];
    size_t receiver = (size_t)(member - network.members);
    struct backlog *backlog = &backlogs[receiver];
    must(backlog->count < BACKLOG_MAX, "the backlog is too long for this test");
    backlog->ids[backlog->count++] = received->id;
    must(message->received_in_run[receiver] <= runs[receiver], "a process got a message twice");
    message->received_in_run[receiver] = runs[receiver] + 1;
    message->is_handled = true;
    if (!message->is_for_owner) {
        uint32_t *last = &last_number[receiver][message->sender];
        unsigned *sender_run = &last_run[receiver][message->sender];
        must(received->number > *last || message->sender_run != *sender_run, "a message came out of order");
        *last = received->number;
        *sender_run = message->sender_run;
    }
}

static void on_lost(struct member *member, const struct selkie_inet *receiver, int why,
                    const struct selkie_node_message *lost) {
    (void)member, (void)receiver, (void)why;
    messages[lost->number].is_lost = true;
}

static bool is_running(unsigned member) {
    return network.members[member].node != NULL && network.members[member].paused_until <= network.now;
}

static void send_one(unsigned sender) {
    static const char payload[LARGE];
    const struct selkie_node_message message = {.struct_size = sizeof message,
                                                .number = message_count++,
                                                .payload = payload,
                                                .payload_size = versions_draw(10) == 0 ? LARGE : 10};
    const unsigned key = versions_draw(8), receiver = versions_draw(MEMBERS);
    selkie_node *node = network.members[sender].node;
    must(message_count < MESSAGES_MAX, "too many messages for this test");
    struct message *record = &messages[message.number];
    *record = (struct message){.sender = sender, .sender_run = runs[sender], .is_for_owner = versions_draw(2) == 0};
    int error = record->is_for_owner ? selkie_node_send_to_owner(node, &key, sizeof key, NULL, &message)
                                     : selkie_node_send(node, &network.members[receiver].address, &message);
    record->is_lost = record->is_lost || error != 0;
}

static void run(uint64_t duration_us, bool with_traffic) {
    for (uint64_t end = network.now + duration_us; network.now < end; network_run(&network, ROUND_US)) {
        for (unsigned i = 0; i < MEMBERS; i++) {
            if (is_running(i)) {
                confirm_backlog(i);
            }
            if (is_running(i) && with_traffic) {
                send_one(i);
            }
        }
    }
}

static void run_with_traffic(uint64_t duration_us) {
    run(duration_us, true);
}

static void restart(unsigned member, bool is_graceful, uint64_t down_us) {
    if (is_graceful) {
        versions_stop(member);
    } else {
        network_crash(&network, member);
    }
    runs[member]++;
    backlogs[member].count = 0;
    run_with_traffic(down_us);
    versions_start(member, versions_draw(2) == 0 ? PREVIOUS : CURRENT);
}

static void inject_fault(void) {
    enum { CRASH, LEAVE, PAUSE, PARTITION, KINDS };
    const unsigned member = versions_draw(MEMBERS), kind = versions_draw(KINDS);
    const uint64_t duration_us = SELKIE_MS(versions_draw(versions_draw(2) == 0 ? 1000 : 30000));
    network.loss_percent = versions_draw(2) * 10;
    if (versions_draw(2) == 0) { /* a queue is full when the fault begins */
        backlogs[versions_draw(MEMBERS)].blocked_until = network.now + SELKIE_S(10) + duration_us;
        run_with_traffic(SELKIE_S(8));
    }
    if (kind == CRASH || kind == LEAVE) {
        restart(member, kind == LEAVE, duration_us);
    } else if (kind == PAUSE) {
        network.members[member].paused_until = network.now + duration_us;
        run_with_traffic(duration_us);
    } else {
        network.partition = 1 + versions_draw(MEMBERS - 1);
        run_with_traffic(duration_us);
        network.partition = 0;
    }
    run_with_traffic(ROUND_US + SELKIE_MS(versions_draw(10000)));
}

static void must_account_for_all(void) {
    for (uint32_t i = 1; i < message_count; i++) {
        const struct message *message = &messages[i];
        bool is_owed = message->sender_run == runs[message->sender];
        must(!is_owed || message->is_handled || message->is_lost, "a message was neither handled nor reported");
    }
}

static void must_deliver_again(void) {
    uint32_t first = message_count;
    run_with_traffic(SELKIE_S(5));
    run(SELKIE_S(5), false);
    for (uint32_t i = first; i < message_count; i++) {
        must(messages[i].is_handled && !messages[i].is_lost, "a message did not arrive after the faults");
    }
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    network_init(&network, MEMBERS, seed);
    network.on_message = on_message;
    network.on_lost = on_lost;
    network.confirms_messages = true;
    network.options.max_incoming_bytes = 128 * 1024;
    for (unsigned i = 0; i < MEMBERS; i++) {
        versions_start(i, i % 2 == 0 ? PREVIOUS : CURRENT);
    }
    network_run(&network, SELKIE_S(5));
    for (unsigned i = 0; i < FAULTS; i++) {
        inject_fault();
    }
    network.loss_percent = 0;
    run(RECOVERY_US, false);
    must_account_for_all();
    must_deliver_again();
    network_free(&network);
    return 0;
}
