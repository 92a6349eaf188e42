#include "node/queries/answers.h"

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/messages/outbox.h"
#include "node/transport/envelope.h"

#define REPEAT_FIRST SELKIE_MS(200)
#define REPEAT_MAX SELKIE_MS(800)

/* ---- Questions ---- */

static struct question *find_question(const selkie_node *node, uint64_t id) {
    struct question *question = node->queries.questions;
    while (question != NULL && question->id != id) {
        question = question->next;
    }
    return question;
}

struct question *answers_find_open(const selkie_node *node, uint64_t id) {
    struct question *question = find_question(node, id);
    return question != NULL && question->answer == NULL ? question : NULL;
}

void answers_remove_question(selkie_node *node, struct question *question) {
    struct question **at = &node->queries.questions;
    while (*at != question) {
        at = &(*at)->next;
    }
    *at = question->next;
    node->queries.question_count--;
    if (question->answer != NULL) {
        message_release(node, question->answer);
    }
    node_release(node, question, sizeof *question);
}

/* Answers that arrived make room for other questions. */
struct question *answers_add_question(selkie_node *node, uint64_t id, const struct selkie_inet *asker,
                                      uint64_t ends_at) {
    if (node->queries.question_count == QUESTIONS_MAX) {
        answers_retransmit(node);
    }
    struct question *question =
        node->queries.question_count < QUESTIONS_MAX ? node_allocate(node, sizeof *question) : NULL;
    if (question == NULL) {
        node->stats.queries_ignored++;
        return NULL;
    }
    *question = (struct question){.next = node->queries.questions, .id = id, .ends_at = ends_at, .asker = *asker};
    node->queries.questions = question;
    node->queries.question_count++;
    node_lower_deadline(node, DEADLINE_QUERY, ends_at);
    return question;
}

/* ---- What an asker understands ---- */

enum asker { ASKER_NEW, ASKER_EARLIER, ASKER_UNKNOWN };

static enum asker find_asker(const selkie_node *node, const struct selkie_inet *address) {
    size_t size;
    const void *data = selkie_member_data(node->engine, address, &size);
    if (selkie_inet_same_address(address, node_self(node)) || tags_take_answers(data, size)) {
        return ASKER_NEW;
    }
    return data != NULL ? ASKER_EARLIER : ASKER_UNKNOWN;
}

static size_t datagram_room(const selkie_node *node) {
    size_t room = node->payload_most - ANSWER_HEAD_MAX;
    return room < ANSWER_DATAGRAM_MAX ? room : ANSWER_DATAGRAM_MAX;
}

size_t answers_capacity(const selkie_node *node, const struct selkie_inet *asker, bool is_sure) {
    enum asker kind = find_asker(node, asker);
    return kind == ASKER_EARLIER || (kind == ASKER_UNKNOWN && is_sure) ? datagram_room(node) : SELKIE_NODE_MESSAGE_MAX;
}

/* ---- Answers in datagrams ---- */

static size_t size_of(const struct message *answer) {
    return answer->frame_size - FRAME_HEAD - 1 - FRAME_QUERY;
}

/* Any member can ask in the name of a stranger, whom the answers of all members would flood. So those who are no
 * members get the first answer only: in case that we do not know them yet. */
static bool is_worth_sending(const selkie_node *node, const struct question *question) {
    struct selkie_member asker;
    return question->pause_us == REPEAT_FIRST ||
           (selkie_find(node->engine, &question->asker, &asker) && asker.state != SELKIE_DOWN);
}

static void send_datagram(selkie_node *node, const struct question *question) {
    unsigned char payload[ANSWER_HEAD_MAX + ANSWER_DATAGRAM_MAX];
    const struct message *answer = question->answer;
    const struct selkie_inet *self = node_self(node);
    size_t size = size_of(answer), room = datagram_room(node);
    unsigned flags = wire_get_frame(answer->frame).number & (ANSWER_NONE | ANSWER_CUT);
    flags = flags != 0 ? flags : size > room ? ANSWER_CUT : size == ANSWER_DATAGRAM_MAX ? ANSWER_WHOLE : 0;
    struct selkie_writer writer = {payload, sizeof payload, false};
    selkie_put_u8(&writer, PAYLOAD_ANSWER);
    selkie_put_u8(&writer, (uint8_t)(flags | (selkie_inet_is_v4(self) ? 0u : ANSWER_V6)));
    selkie_put_u64(&writer, question->id);
    codec_put_identity(&writer, self);
    selkie_put(&writer, answer->frame + answer->frame_size - size, size < room ? size : room);
    envelope_send(node, &question->asker, payload, (size_t)(writer.next - payload));
}

void answers_receive_receipt(selkie_node *node, uint64_t id) {
    struct question *question = find_question(node, id);
    if (question != NULL && question->answer != NULL) {
        answers_remove_question(node, question);
    }
}

/* ---- Answers in channels ---- */

static struct message *make_message(const selkie_node *node, uint64_t query, const void *bytes, size_t size,
                                    unsigned flags) {
    const struct frame_head head = {.size = (uint32_t)(1 + FRAME_QUERY + size), .number = flags};
    size_t frame_size = FRAME_HEAD + head.size;
    struct message *message = node_allocate(node, sizeof *message + frame_size + 1);
    if (message != NULL) {
        struct selkie_writer writer = {message->frame + FRAME_HEAD, head.size + 1, false};
        *message = (struct message){.references = 1, .frame_size = (uint32_t)frame_size};
        wire_put_frame(message->frame, &head);
        selkie_put_u8(&writer, 0);
        selkie_put_u64(&writer, query);
        selkie_put(&writer, bytes, size);
        selkie_put_u8(&writer, 0);
    }
    return message;
}

/* Only we refer to an answer that is not on its way, or was lost because the asker seemed to have failed. */
static void send_in_channel(selkie_node *node, const struct question *question) {
    struct selkie_member asker;
    if (question->answer->references == 1 && selkie_find(node->engine, &question->asker, &asker) &&
        asker.state != SELKIE_DOWN) {
        struct outbox *outbox = outbox_for(node, &asker, CHANNEL_ANSWERS);
        if (outbox != NULL) {
            (void)outbox_add(node, outbox, question->answer);
        }
    }
}

/* ---- Sending, again if necessary ---- */

/* A long answer to a newcomer waits until we know whether it has to be cut. */
static void send_answer(selkie_node *node, struct question *question) {
    enum asker asker = find_asker(node, &question->asker);
    if (asker == ASKER_NEW) {
        send_in_channel(node, question);
    } else if ((asker == ASKER_EARLIER || size_of(question->answer) <= datagram_room(node)) &&
               is_worth_sending(node, question)) {
        send_datagram(node, question);
    }
    question->repeat_at = node->now + question->pause_us;
    question->pause_us = question->pause_us < REPEAT_MAX ? 2 * question->pause_us : question->pause_us;
    node_lower_deadline(node, DEADLINE_QUERY, question->repeat_at);
}

int answers_send(selkie_node *node, struct question *question, const void *bytes, size_t size, unsigned flags) {
    question->answer = make_message(node, question->id, bytes, size, flags);
    if (question->answer == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    question->pause_us = REPEAT_FIRST;
    send_answer(node, question);
    return 0;
}

void answers_retransmit(selkie_node *node) {
    struct question *next;
    for (struct question *question = node->queries.questions; question != NULL; question = next) {
        const struct message *answer = question->answer;
        next = question->next;
        if (question->ends_at <= node->now || (answer != NULL && answer->is_handled)) {
            answers_remove_question(node, question);
        } else if (answer != NULL && question->repeat_at <= node->now) {
            send_answer(node, question);
        } else {
            node_lower_deadline(node, DEADLINE_QUERY, answer != NULL ? question->repeat_at : question->ends_at);
        }
    }
}
