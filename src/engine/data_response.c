/* Responds to requests for member data (P18.23). */
#include "engine/data.h"

#include "base/cursor.h"
#include "engine/filter.h"
#include "engine/packet.h"
#include "engine/repair.h"
#include "engine/state.h"

enum { DATA_EXAMINED_MAX = 4096 }; /* the maximum number of items examined for one request; takes under 100 us */

struct data_response {
    struct data_request request;
    struct data_list missing; /* the items that the requester is missing */
    bool more;                /* it is missing more items than the list can hold */
};

static void put_data_response(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct data_response *response = (const struct data_response *)ctx;
    data_put_request(engine, writer, DATA_RESPONSE, response->request.salt, response->request.part);
    unsigned char *more = writer_take(writer, 1); /* filled in below, when we know whether all items fit */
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

/* Collects the items of the requested part that are not in the requester's filter. Items too large for our packets are
 * skipped. */
static void find_missing_items(const selkie *engine, const struct filter *filter, struct data_response *response) {
    struct data_lists lists = data_lists_of(response->request.part);
    size_t limit = selkie_data_limit(engine);
    uint32_t examined = 0, list_count = lists.end - lists.first;
    /* P18.27: start at a list that depends on the salt. Otherwise items that the requester's hook always rejects could
     * fill every response, and hide the items after them. */
    uint32_t start = engine->hooks.check ? response->request.salt % list_count : 0;
    for (uint32_t i = 0; i < list_count; i++) {
        uint32_t list = lists.first + ((start + i) & (list_count - 1)); /* list_count is a power of two */
        uint32_t link = engine->data->lists[list];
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
    /* P18.23: if the requester has all our items and the digests still differ, it has an item that we are missing. */
    *we_miss_data = response.missing.count == 0 && response.request.digest != data_digest(engine);
    return SELKIE_OK;
}
