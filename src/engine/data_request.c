/* Sends requests for missing member data. Each request has a Bloom filter of the items that we already store
 * (P18.21). */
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

static void fill_data_filter(const selkie *engine, const struct filter *filter, struct data_lists lists) {
    for (uint32_t list = lists.first; list < lists.end; list++) {
        for (uint32_t link = engine->data->lists[list]; link != 0; link = data_at(engine, link - 1)->next) {
            filter_add(filter, data_at(engine, link - 1)->item_hash);
        }
    }
}

static uint32_t count_items(const selkie *engine, struct data_lists lists) {
    uint32_t items = 0;
    for (uint32_t list = lists.first; list < lists.end; list++) {
        for (uint32_t link = engine->data->lists[list]; link != 0; link = data_at(engine, link - 1)->next) {
            items++;
        }
    }
    return items;
}

static void put_data_request(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct data_part *part = (const struct data_part *)ctx;
    struct data_lists lists = data_lists_of(*part);
    data_put_request(engine, writer, DATA_REQUEST, engine->data->salt, *part);
    size_t wanted = 2 * (size_t)count_items(engine, lists) + 8; /* P18.21: two bytes for each item, if they fit */
    size_t space = writer->left < REPAIR_FILTER_MAX ? writer->left : (size_t)REPAIR_FILTER_MAX;
    struct filter filter = {NULL, (uint32_t)(wanted < space ? wanted : space), engine->data->salt};
    filter.bytes = writer_take(writer, filter.size);
    if (filter.bytes && filter.size > 0) {
        memset(filter.bytes, 0, filter.size);
        fill_data_filter(engine, &filter, lists);
    }
}

static void request_part(selkie *engine, const void *to, uint32_t depth, uint32_t bits) {
    struct data_part part = {(uint8_t)depth, (uint8_t)bits};
    packet_send_body(engine, SELKIE_MEMBER_DATA, to, put_data_request, &part);
}

/* P18.22: returns the lowest depth at which the filter of a part, with one byte for each item, fits into a packet. */
static uint32_t depth_for_filter_size(const selkie *engine) {
    size_t space = data_packet_space(engine);
    size_t filter = space > DATA_REQUEST_FIELDS ? space - DATA_REQUEST_FIELDS : 1;
    uint32_t depth = 0;
    filter = filter < REPAIR_FILTER_MAX ? filter : (size_t)REPAIR_FILTER_MAX;
    while (depth < DATA_DEPTH_MAX && (engine->data->index.count >> depth) > filter) {
        depth++;
    }
    return depth;
}

void data_send_request(selkie *engine, const void *to) {
    struct data *data = engine->data;
    uint32_t depth = depth_for_filter_size(engine);
    /* P18.22: one response was not enough, so request several parts, each of which gets its own response. */
    if (data->was_truncated && depth < DATA_PARALLEL_DEPTH) {
        depth = DATA_PARALLEL_DEPTH;
    }
    uint32_t parts = 1u << depth;
    data->was_truncated = false;
    data->salt = random_next(&engine->random);
    for (uint32_t i = 0; i < parts && i < DATA_PARALLEL_PARTS; i++) {
        data->next_part = (data->next_part + 1) % parts;
        request_part(engine, to, depth, data->next_part);
    }
}

/* A part of a low depth is split into its subparts at DATA_PARALLEL_DEPTH, which are requested in parallel. */
void data_request_rest(selkie *engine, const void *to, struct data_part part) {
    uint32_t deeper = part.depth < DATA_PARALLEL_DEPTH ? (uint32_t)DATA_PARALLEL_DEPTH - part.depth : 0;
    for (uint32_t i = 0; i < 1u << deeper; i++) {
        request_part(engine, to, part.depth + deeper, (uint32_t)part.bits << deeper | i);
    }
}
