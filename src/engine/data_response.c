/* Answers requests for data. */
#include "engine/data.h"

#include "base/cursor.h"
#include "engine/filter.h"
#include "engine/packet.h"
#include "engine/repair.h"
#include "engine/state.h"

enum { DATA_EXAMINED_MAX = 4096 }; /* items that one request may look at: this takes less than 100 us */

struct data_response {
    struct data_request request;
    struct data_list missing; /* the items that the other member lacks */
    bool more;                /* it lacks more than those */
};

static void put_data_response(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct data_response *response = (const struct data_response *)ctx;
    data_put_request(engine, writer, DATA_RESPONSE, response->request.salt, response->request.part);
    unsigned char *more = writer_take(writer, 1);
    data_put_items(engine, writer, &response->missing);
    if (more) {
        *more = response->more || engine->data->items_written < response->missing.count;
    }
}

static void add_missing_item(struct data_response *response, uint32_t number) {
    response->more = response->missing.count == DATA_SENT_MAX;
    if (!response->more) {
        response->missing.items[response->missing.count++] = number;
    }
}

/* Finds the items that the other member lacks, up to the number that a packet can have. */
static void find_missing_items(const selkie *engine, const struct filter *filter, struct data_response *response) {
    struct data_lists lists = data_lists_of(response->request.part);
    size_t limit = selkie_data_limit(engine);
    uint32_t examined = 0, list_count = lists.end - lists.first;
    /* P18.27: data that the asker refuses must not fill every answer. */
    uint32_t start = engine->hooks.check ? response->request.salt % list_count : 0;
    for (uint32_t i = 0; i < list_count; i++) {
        uint32_t link = engine->data->lists[lists.first + ((start + i) & (list_count - 1))];
        for (; link != 0 && examined < DATA_EXAMINED_MAX && !response->more; examined++) {
            const struct data_item *item = data_at(engine, link - 1);
            if (item->size <= limit && !filter_has(filter, item->item_hash)) {
                add_missing_item(response, link - 1);
            }
            link = item->next;
        }
    }
}

int data_respond(selkie *engine, const void *requester, struct selkie_reader fields, bool *we_miss_data) {
    unsigned char bytes[REPAIR_FILTER_MAX];
    struct data_response response;
    if (!data_get_request(&fields, &response.request) || fields.left == 0 || fields.left > sizeof bytes) {
        return SELKIE_E_MALFORMED_PACKET;
    }
    memcpy(bytes, fields.next, fields.left);
    struct filter filter = {bytes, (uint32_t)fields.left, response.request.salt};
    response.missing.count = 0;
    response.more = false;
    find_missing_items(engine, &filter, &response);
    packet_send_body(engine, SELKIE_MEMBER_DATA, requester, put_data_response, &response);
    *we_miss_data = response.missing.count == 0 && response.request.digest != data_digest(engine);
    return SELKIE_OK;
}
