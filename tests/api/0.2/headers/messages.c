/* selkie/messages.h: messages to a member, to the owner of a key and to all, with their errors and counters. */
#include "selkie/messages.h"

#include "cluster.h"

enum { SENDER, RECEIVER, CONFIRMER, DEAF }; /* CONFIRMER confirms by a call; DEAF takes no messages */

static const char zeros[SELKIE_NODE_MESSAGE_MAX + 1];
static struct {
    unsigned count, for_all;
    uint32_t number;
    uint64_t id;
    size_t size;
} received[MEMBERS];
static struct {
    unsigned count;
    uint32_t receiver, number;
    int why;
} lost;
static uint32_t numbered;

static void on_message(void *ctx, const struct selkie_node_message *message) {
    uint32_t member = member_of(ctx);
    CHECK(message->struct_size > 0 && selkie_sim_member_at(sim, &message->sender) == SENDER);
    CHECK(strcmp(message->name, "work") == 0 && memcmp(message->payload, zeros, message->payload_size + 1) == 0);
    CHECK(message->number > received[member].number); /* once, and in order */
    received[member].count++;
    received[member].for_all += message->is_for_all;
    received[member].number = message->number;
    received[member].id = message->id;
    received[member].size = message->payload_size;
}

static void on_lost(void *ctx, const struct selkie_inet *receiver, int why, const struct selkie_node_message *message) {
    CHECK(member_of(ctx) == SENDER && strcmp(message->name, "work") == 0);
    lost.count++;
    lost.receiver = selkie_sim_member_at(sim, receiver);
    lost.number = message->number;
    lost.why = why;
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    host->message = member != DEAF ? on_message : NULL;
    host->lost = on_lost;
    host->confirms_messages = member == CONFIRMER;
    options->max_outgoing_bytes = 512 * 1024;
    options->max_incoming_bytes = 128 * 1024;
}

static const struct selkie_node_message *work(size_t size) {
    static struct selkie_node_message message = {.struct_size = sizeof message, .name = "work", .payload = zeros};
    message.payload_size = size;
    message.number = ++numbered;
    return &message;
}

static uint64_t unfinished(void) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(nodes[SENDER], &stats);
    return stats.messages_sent - stats.messages_handled - stats.messages_lost;
}

static void to_members(void) {
    selkie_node *node = nodes[SENDER];
    struct selkie_node_stats stats;
    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(5));
    for (size_t i = 0; i < 100; i++)
        CHECK(selkie_node_send(node, address_of(RECEIVER), work(i * 20)) == 0);
    CHECK(selkie_node_send(node, address_of(RECEIVER), work(SELKIE_NODE_MESSAGE_MAX - strlen("work"))) == 0);
    CHECK(selkie_node_send(node, address_of(SENDER), work(1)) == 0);
    settle();
    selkie_sim_loss(sim, 0);
    CHECK(received[RECEIVER].count == 101 && received[RECEIVER].size == 65532 && received[SENDER].count == 1);
    selkie_node_get_stats(node, &stats);
    CHECK(stats.messages_sent >= 101 && unfinished() == 0 && stats.messages_lost == 0 &&
          stats.message_parts_repeated > 0);
    selkie_node_get_stats(nodes[RECEIVER], &stats);
    CHECK(stats.messages_received == 101);
}

static void errors(void) {
    selkie_node *node = nodes[SENDER];
    struct selkie_inet stranger;
    int error = 0;
    CHECK(selkie_inet_parse(&stranger, "10.9.9.9:7946"));
    CHECK(selkie_node_send(node, &stranger, work(0)) == SELKIE_NODE_E_UNKNOWN_MEMBER);
    CHECK(selkie_node_send(node, address_of(DEAF), work(0)) == SELKIE_NODE_E_NO_MESSAGES);
    CHECK(selkie_node_send_to_all(node, work(SELKIE_NODE_MESSAGE_MAX)) == SELKIE_NODE_E_MESSAGE_TOO_LARGE);
    CHECK(selkie_node_send_to_owner(node, "key", 3, "role=none", work(0)) == SELKIE_NODE_E_NO_OWNER);
    for (int i = 0; i < 100 && error == 0; i++)
        error = selkie_node_send(node, address_of(RECEIVER), work(60000));
    CHECK(error == SELKIE_NODE_E_BUSY);
    settle();
    CHECK(unfinished() == 0);
}

static void to_all_and_confirmed(void) {
    CHECK(selkie_node_send_to_all(nodes[SENDER], work(10)) == 0);
    selkie_sim_run(sim, SELKIE_S(5));
    CHECK(received[RECEIVER].for_all == 1 && received[CONFIRMER].for_all == 1 && received[SENDER].for_all == 0);
    CHECK(unfinished() == 1);
    selkie_node_confirm(nodes[CONFIRMER], received[CONFIRMER].id + 1000); /* unknown: no effect */
    selkie_node_confirm(nodes[CONFIRMER], received[CONFIRMER].id);
    settle();
    CHECK(unfinished() == 0 && lost.count == 0);
}

/* The owner crashes before it confirms. The next owner gets the message for the key; the other message is lost. */
static void to_an_owner_that_fails(void) {
    struct selkie_inet owners[2];
    unsigned key = 0;
    while (selkie_node_owners(nodes[SENDER], &key, sizeof key, NULL, owners, 2) != 2 ||
           selkie_sim_member_at(sim, &owners[0]) != CONFIRMER || selkie_sim_member_at(sim, &owners[1]) != RECEIVER)
        CHECK(++key < 1000);
    CHECK(selkie_node_send_to_owner(nodes[SENDER], &key, sizeof key, NULL, work(10)) == 0);
    CHECK(selkie_node_send(nodes[SENDER], address_of(CONFIRMER), work(10)) == 0);
    selkie_sim_run(sim, SELKIE_S(5));
    CHECK(received[CONFIRMER].number == numbered);
    selkie_sim_crash(sim, CONFIRMER);
    settle();
    CHECK(received[RECEIVER].number == numbered - 1 && unfinished() == 0);
    CHECK(lost.count == 1 && lost.number == numbered && lost.receiver == CONFIRMER);
    CHECK(lost.why == SELKIE_NODE_E_MEMBER_DOWN);
}

int main(void) {
    CHECK(SELKIE_NODE_MESSAGE_MAX == 65536);
    form_cluster();
    to_members();
    errors();
    to_all_and_confirmed();
    to_an_owner_that_fails();
    selkie_sim_free(sim);
    return 0;
}
