#include "incast.h"
#include "common/seed.h"

#include "node/call.h"
#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/queries/answers.h"
#include "node/queries/queries.h"

#include <stdlib.h>

enum { GOSSIP_STEPS = 5000 / CROWD_STEP_US };

static void require(bool holds) {
    if (!holds) {
        abort();
    }
}

static void send_answer(selkie_node *node, uint64_t query) {
    static const char answer[] = "0.42 0.40 0.38";
    require(selkie_node_answer(node, query, answer, sizeof answer - 1) == 0);
}

/* ---- The members ---- */

static void on_member_asked(void *context, const struct selkie_node_incoming_query *question) {
    const struct crowd_member *member = context;
    const struct incast *incast = (const struct incast *)(const void *)member->crowd;
    if (incast->spreads_answers) {
        answers_find_open(member->node, question->query)->target_count = member->crowd->count + 1;
    }
    send_answer(member->node, question->query);
}

/* Without the hub's member data, a member would not use the channel for answers. Repair does not bring it, because the
 * hub's responses are full of members for which there is no slot. */
static void give_hub_data(const selkie_node *hub, selkie_node *node) {
    enum { CHANGE = 3 };
    unsigned char packet[200];
    struct selkie_writer writer = {packet, sizeof packet, false};
    struct selkie_codec codec;
    const struct selkie_header header = {.struct_size = sizeof header,
                                         .source = node_self(hub),
                                         .destination = node_self(node),
                                         .message = SELKIE_MEMBER_DATA};
    const struct selkie_member member = {.struct_size = sizeof member, .identity = node_self(hub)};
    size_t size;
    const void *data = selkie_member_data(hub->engine, node_self(hub), &size);
    codec_fill(&codec);
    require(codec.encode_header(&codec, &writer, &header) && selkie_put_u16(&writer, 0) &&
            selkie_put_u8(&writer, CHANGE) && codec.encode_member(&codec, &writer, &member) &&
            selkie_put_u32(&writer, 1) && selkie_put_u16(&writer, (uint16_t)size) && selkie_put(&writer, data, size));
    call_begin(node);
    require(call_end(node, selkie_handle_data(node->engine, packet, sizeof packet - writer.left)) == 0);
    require(selkie_member_data(node->engine, node_self(hub), &size) != NULL);
}

void incast_deliver(selkie_node *node, const struct selkie_inet *asker, uint64_t id, const char *names,
                    const char *tags, uint64_t timeout_us) {
    unsigned char bytes[100];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    const struct query_text text = {.name = "load", .id = id, .names = names, .tags = tags, .payload = ""};
    query_text_put(&writer, &text);
    const struct event_header head = {
        .kind = EVENT_KIND_QUERY, .sender = *asker, .text = bytes, .text_size = sizeof bytes - writer.left};
    call_begin(node);
    queries_receive(node, &head, node->now + timeout_us);
    (void)call_end(node, 0);
}

/* ---- The hub ---- */

static uint64_t hub_now(void *incast) {
    return ((struct incast *)incast)->crowd.now;
}

static int hub_send(void *incast, const struct selkie_inet *to, const void *bytes, size_t size) {
    crowd_send(&((struct incast *)incast)->crowd, to, bytes, size);
    return 0;
}

static void hub_random(void *incast, void *bytes, size_t size) {
    crowd_random(&((struct incast *)incast)->crowd, bytes, size);
}

static void on_hub_asked(void *incast, const struct selkie_node_incoming_query *question) {
    send_answer(((struct incast *)incast)->crowd.hub, question->query);
}

static void on_reply(void *context, const struct selkie_node_reply *reply) {
    struct incast *incast = context;
    incast->answers += reply->kind == SELKIE_REPLY_ANSWER;
    incast->silent += reply->kind == SELKIE_REPLY_SILENT;
    incast->has_ended = reply->kind == SELKIE_REPLY_END;
}

void incast_init(struct incast *incast, unsigned count, const unsigned char *key, uint64_t seed) {
    *incast = (struct incast){
        .crowd = {.key = key, .now = SELKIE_S(1000), .seed = shifted_seed(seed), .asked = on_member_asked},
        .spreads_answers = true};
    const struct selkie_host host = {.struct_size = sizeof host,
                                     .ctx = incast,
                                     .now = hub_now,
                                     .send = hub_send,
                                     .random = hub_random,
                                     .query = on_hub_asked,
                                     .replied = on_reply};
    struct selkie_node_options options = {.struct_size = sizeof options,
                                          .host = &host,
                                          .name = "hub",
                                          .keys = key,
                                          .key_count = key != NULL,
                                          .trusted_network = true};
    require(selkie_inet_parse(&options.address, "10.0.0.1:7946"));
    selkie_inet_set_generation(&options.address, 1);
    require(selkie_node_new(&incast->crowd.hub, &options) == 0);
    crowd_form(&incast->crowd, count);
    for (unsigned i = 0; i < count; i++) {
        give_hub_data(incast->crowd.hub, incast->crowd.members[i].node);
    }
    crowd_run(&incast->crowd, SELKIE_S(1));
}

void incast_query(struct incast *incast, uint64_t timeout_us) {
    struct crowd *crowd = &incast->crowd;
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "load", .timeout_us = timeout_us};
    uint64_t id, started_at = crowd->now;
    incast->answers = incast->silent = 0;
    incast->has_ended = false;
    crowd->dropped = 0;
    require(selkie_node_send_query(crowd->hub, &query, &id) == 0);
    for (unsigned step = 0; !incast->has_ended; step++) {
        for (unsigned i = step; step < GOSSIP_STEPS && i < crowd->count; i += GOSSIP_STEPS) {
            incast_deliver(crowd->members[i].node, node_self(crowd->hub), id, "", "", timeout_us);
        }
        crowd_step(crowd);
    }
    incast->duration_us = crowd->now - started_at;
}

void incast_forget_sessions(struct incast *incast) {
    while (sessions_evict(incast->crowd.hub, 0)) {
    }
}

void incast_free(struct incast *incast) {
    crowd_free(&incast->crowd);
    selkie_node_free(incast->crowd.hub);
}
