/* Answers requests for data. */
#include "engine/data.h"

#include "base/cursor.h"
#include "engine/filter.h"
#include "engine/packet.h"
#include "engine/repair.h"
#include "engine/state.h"

enum { DATA_SEEN_MAX = 4096 }; /* items that one request may look at: this takes less than 100 us */

struct data_answer {
    struct data_request request;
    struct data_list lacking; /* the items that the other member lacks */
    bool more;                /* it lacks more than those */
};

static void put_data_answer(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct data_answer *answer = (const struct data_answer *)ctx;
    data_put_request(engine, writer, DATA_ANSWER, answer->request.salt, answer->request.part);
    unsigned char *more = writer_take(writer, 1);
    data_put_items(engine, writer, &answer->lacking);
    if (more) {
        *more = answer->more || engine->data->told < answer->lacking.count;
    }
}

static void add_lacking(struct data_answer *answer, uint32_t number) {
    answer->more = answer->lacking.count == DATA_SENT_MAX;
    if (!answer->more) {
        answer->lacking.items[answer->lacking.count++] = number;
    }
}

/* Finds the items that the other member lacks, up to the number that a packet can have. */
static void find_lacking(const selkie *engine, const struct filter *filter, struct data_answer *answer) {
    struct data_lists lists = data_lists_of(answer->request.part);
    size_t limit = selkie_data_limit(engine);
    uint32_t seen = 0, list_count = lists.end - lists.first;
    /* P18.27: data that the asker refuses must not fill every answer. */
    uint32_t start = engine->hooks.check ? answer->request.salt % list_count : 0;
    for (uint32_t i = 0; i < list_count; i++) {
        uint32_t link = engine->data->lists[lists.first + ((start + i) & (list_count - 1))];
        for (; link != 0 && seen < DATA_SEEN_MAX && !answer->more; seen++) {
            const struct data_item *item = data_at(engine, link - 1);
            if (item->size <= limit && !filter_has(filter, item->mark)) {
                add_lacking(answer, link - 1);
            }
            link = item->next;
        }
    }
}

int data_answer(selkie *engine, const void *asker, struct selkie_reader fields, bool *has_more) {
    unsigned char bytes[REPAIR_FILTER_MAX];
    struct data_answer answer;
    if (!data_get_request(&fields, &answer.request) || fields.left == 0 || fields.left > sizeof bytes) {
        return SELKIE_E_MALFORMED_PACKET;
    }
    memcpy(bytes, fields.next, fields.left);
    struct filter filter = {bytes, (uint32_t)fields.left, answer.request.salt};
    answer.lacking.count = 0;
    answer.more = false;
    find_lacking(engine, &filter, &answer);
    packet_send_body(engine, SELKIE_MEMBER_DATA, asker, put_data_answer, &answer);
    *has_more = answer.lacking.count == 0 && answer.request.digest != data_digest(engine);
    return SELKIE_OK;
}
