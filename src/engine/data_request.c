/* Sends requests for missing member data. Each request has a Bloom filter of the items that we already store, and the
 * response has the items that are not in it (P18.21). Each round of requests has a new random *salt* for its filters,
 * so that an item is not hidden by the same false positive twice.
 *
 * A request covers one *part* of the items: those whose owner's identity hash starts with a given prefix. The part's
 * `depth` is the length of its `prefix` in bits. Items are stored in 256 linked *lists*, by the top byte of that hash,
 * so a part is a range of lists. A link is an item's index plus 1, and 0 ends a list. */
#include "engine/data.h"

#include "base/cursor.h"
#include "engine/filter.h"
#include "engine/packet.h"
#include "engine/repair.h"
#include "engine/state.h"

enum {
    DATA_PARALLEL_PARTS = 8, /* the number of parts requested at once, since each response is only one packet */
    DATA_PARALLEL_DEPTH = 3  /* the depth that has that many parts */
};

static void fill_data_filter(const selkie *engine, const struct filter *filter, struct data_list_range lists) {
    for (uint32_t list = lists.first; list < lists.end; list++) {
        for (uint32_t link = engine->data->list_heads[list]; link != 0; link = data_at(engine, link - 1)->next_link) {
            filter_add(filter, data_at(engine, link - 1)->item_hash);
        }
    }
}

static uint32_t count_items(const selkie *engine, struct data_list_range lists) {
    uint32_t items = 0;
    for (uint32_t list = lists.first; list < lists.end; list++) {
        for (uint32_t link = engine->data->list_heads[list]; link != 0; link = data_at(engine, link - 1)->next_link) {
            items++;
        }
    }
    return items;
}

/* Writes the body of a request for the part that `ctx` points to: the header, and a filter of our items in that part.
 * If space is short, the filter is smaller than we want, and has more false positives. */
static void write_data_request(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    enum { BYTES_PER_ITEM = 2, MIN_BYTES = 8 }; /* the size of the filter (P18.21) */
    const struct data_part *part = (const struct data_part *)ctx;
    struct data_list_range lists = data_lists_of_part(*part);
    data_put_request_header(engine, writer, DATA_REQUEST, engine->data->salt, *part);
    size_t wanted = MIN_BYTES + BYTES_PER_ITEM * (size_t)count_items(engine, lists);
    /* Receivers accept the same maximum size as for the filter of a repair request. */
    size_t space = writer->left < REPAIR_FILTER_MAX ? writer->left : (size_t)REPAIR_FILTER_MAX;
    uint32_t filter_size = (uint32_t)(wanted < space ? wanted : space);
    struct filter filter = {NULL, filter_size, engine->data->salt};
    filter.bytes = writer_take(writer, filter.size);
    if (filter.bytes && filter.size > 0) {
        memset(filter.bytes, 0, filter.size);
        fill_data_filter(engine, &filter, lists);
    }
}

static void request_part(selkie *engine, const void *to, uint32_t depth, uint32_t prefix) {
    struct data_part part = {(uint8_t)depth, (uint8_t)prefix};
    packet_send_body(engine, SELKIE_MEMBER_DATA, to, write_data_request, &part);
}

/* Each step of depth halves the number of items in a part. */
uint32_t data_depth_for_filter(const selkie *engine) {
    size_t space = data_packet_space(engine);
    size_t filter_space = space > DATA_REQUEST_FIELDS ? space - DATA_REQUEST_FIELDS : 1; /* after the header */
    uint32_t depth = 0;
    filter_space = filter_space < REPAIR_FILTER_MAX ? filter_space : (size_t)REPAIR_FILTER_MAX;
    uint32_t item_count = engine->data->index.count;
    while (depth < DATA_DEPTH_MAX && (item_count >> depth) > filter_space) {
        depth++;
    }
    return depth;
}

/* Sends one round of requests to `to`, one request for each part. If there are more than DATA_PARALLEL_PARTS parts, it
 * requests only that many, and the next call continues after them. */
void data_send_request(selkie *engine, const void *to) {
    struct data *data = engine->data;
    uint32_t depth = data_depth_for_filter(engine);
    /* A response to the previous round could not hold all missing items. So we split the items into several parts, each
     * of which gets its own response (P18.22). */
    if (data->was_truncated && depth < DATA_PARALLEL_DEPTH) {
        depth = DATA_PARALLEL_DEPTH;
    }
    uint32_t parts = 1u << depth;
    data->was_truncated = false;
    data->salt = random_next(&engine->random);
    for (uint32_t i = 0; i < parts && i < DATA_PARALLEL_PARTS; i++) {
        data->last_part = (data->last_part + 1) % parts;
        request_part(engine, to, depth, data->last_part);
    }
}

/* A part of a low depth is split into its subparts at DATA_PARALLEL_DEPTH, which are requested in parallel. */
void data_request_rest(selkie *engine, const void *to, struct data_part part) {
    uint32_t deeper = part.depth < DATA_PARALLEL_DEPTH ? (uint32_t)DATA_PARALLEL_DEPTH - part.depth : 0;
    for (uint32_t i = 0; i < 1u << deeper; i++) {
        request_part(engine, to, part.depth + deeper, (uint32_t)part.prefix << deeper | i);
    }
}
