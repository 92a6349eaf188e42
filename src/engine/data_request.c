/* Sends requests for data that we lack. Each has a filter of the data that we hold. */
#include "engine/data.h"

#include "base/cursor.h"
#include "engine/filter.h"
#include "engine/packet.h"
#include "engine/repair.h"
#include "engine/state.h"

enum {
    DATA_TOGETHER = 8,      /* parts that are requested at once: an answer is only one packet */
    DATA_TOGETHER_DEPTH = 3 /* 2^3 parts */
};

static void fill_data_filter(const selkie *engine, const struct filter *filter, struct data_lists lists) {
    for (uint32_t list = lists.first; list < lists.end; list++) {
        for (uint32_t link = engine->data->lists[list]; link != 0; link = data_at(engine, link - 1)->next) {
            filter_add(filter, data_at(engine, link - 1)->mark);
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

static void put_data_ask(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct data_part *part = (const struct data_part *)ctx;
    struct data_lists lists = data_lists_of(*part);
    data_put_request(engine, writer, DATA_ASK, engine->data->salt, *part);
    size_t wanted = 2 * (size_t)count_items(engine, lists) + 8;
    size_t room = writer->left < REPAIR_FILTER_MAX ? writer->left : (size_t)REPAIR_FILTER_MAX;
    struct filter filter = {NULL, (uint32_t)(wanted < room ? wanted : room), engine->data->salt};
    filter.bytes = writer_take(writer, filter.size);
    if (filter.bytes && filter.size > 0) {
        memset(filter.bytes, 0, filter.size);
        fill_data_filter(engine, &filter, lists);
    }
}

static void ask_for_part(selkie *engine, const void *to, uint32_t depth, uint32_t bits) {
    struct data_part part = {(uint8_t)depth, (uint8_t)bits};
    packet_send_body(engine, SELKIE_MEMBER_DATA, to, put_data_ask, &part);
}

/* Returns the lowest depth at which the filter of each part fits into a packet. */
static uint32_t depth_of_filters(const selkie *engine) {
    size_t room = data_packet_room(engine), filter = room > DATA_REQUEST_FIELDS ? room - DATA_REQUEST_FIELDS : 1;
    uint32_t depth = 0;
    filter = filter < REPAIR_FILTER_MAX ? filter : (size_t)REPAIR_FILTER_MAX;
    while (depth < DATA_DEPTH_MAX && engine->data->index.count >> depth > filter) {
        depth++;
    }
    return depth;
}

void data_ask(selkie *engine, const void *to) {
    struct data *data = engine->data;
    uint32_t depth = depth_of_filters(engine);
    if (data->left_more && depth < DATA_TOGETHER_DEPTH) {
        depth = DATA_TOGETHER_DEPTH;
    }
    uint32_t parts = 1u << depth;
    data->left_more = false;
    data->salt = random_next(&engine->random);
    for (uint32_t i = 0; i < parts && i < DATA_TOGETHER; i++) {
        data->next_part = (data->next_part + 1) % parts;
        ask_for_part(engine, to, depth, data->next_part);
    }
}

/* A large part is divided into smaller ones first. */
void data_ask_for_more(selkie *engine, const void *to, struct data_part part) {
    uint32_t deeper = part.depth < DATA_TOGETHER_DEPTH ? (uint32_t)DATA_TOGETHER_DEPTH - part.depth : 0;
    for (uint32_t i = 0; i < 1u << deeper; i++) {
        ask_for_part(engine, to, part.depth + deeper, (uint32_t)part.bits << deeper | i);
    }
}
