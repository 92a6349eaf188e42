/* A program for foca 0.10, ported as docs/from-foca.md describes: its own identity, a broadcast handler and all
 * notifications. Two members run in one process, with a simulated clock and network. */
#include "selkie/codec.h"
#include "selkie/queue.h"

#include <stdio.h>
#include <string.h>

enum { MEMBERS = 2, PORT_LOW_BYTE = 17 };

/* example: identity */
struct id {                 /* struct ID { addr: SocketAddr, bump: u16 } */
    unsigned char addr[18]; /* IPv6 or IPv4-mapped address, and port */
    unsigned char bump[2];  /* the generation */
};

static const struct selkie_identity_type type = SELKIE_IDENTITY_TYPE(struct id, addr, bump);
/* end: identity */

static struct member {
    const char *name;
    selkie *engine;
    struct selkie_queue *queue;
    unsigned char runs[256]; /* the latest of each job */
} members[MEMBERS] = {{.name = "alice"}, {.name = "bob"}};

static uint64_t now_us;

static struct member *member_at(const void *identity) {
    return &members[((const struct id *)identity)->addr[PORT_LOW_BYTE] % MEMBERS];
}

static struct id identity_of(unsigned char index, unsigned bump) {
    struct id identity = {.addr = {[10] = 0xff, 0xff, 127, 0, 0, 1, 0x20, index}};
    selkie_set_generation(&type, &identity, bump);
    return identity;
}

static int bump_of(const struct id *identity) {
    return identity->bump[0] << 8 | identity->bump[1];
}

/* example: receive */
/* A broadcast has three bytes: a job, the number of its run, and its exit status. The job is the key. */
static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    struct member *self = ctx;
    const unsigned char *item = bytes;
    if (size != 3)
        return SELKIE_REFUSED;
    if (item[1] <= self->runs[item[0]])
        return SELKIE_KNOWN;
    self->runs[item[0]] = item[1];
    if (sender != NULL)
        printf("%s: job %d exited with %d\n", self->name, item[0], item[2]);
    memcpy(key, item, 1);
    return SELKIE_NEW;
}
/* end: receive */

/* example: create */
static bool start(struct member *self, struct id identity) {
    static const struct selkie_field fields[] = {
        {SELKIE_FIELD_SOCKADDR, 0}, {SELKIE_FIELD_U16, 0}, {SELKIE_FIELD_END, 0}};
    struct selkie_codec codec;
    if (selkie_codec_postcard(&codec, fields) != 0 || selkie_queue_new(&self->queue, NULL, sizeof identity, 0) != 0)
        return false;
    struct selkie_broadcasts handler = {.struct_size = sizeof handler, .ctx = self, .key_size = 1, .receive = receive};
    struct selkie_options options = {.struct_size = sizeof options,
                                     .identity = &identity,
                                     .type = &type,
                                     .runtime = selkie_queue_runtime(self->queue),
                                     .codec = &codec,
                                     .broadcasts = &handler};
    return selkie_seed(options.seed) && selkie_new(&self->engine, &options) == 0;
}
/* end: create */

static void stop(struct member *self) {
    selkie_free(self->engine);
    selkie_queue_free(self->queue);
    memset(self->runs, 0, sizeof self->runs);
}

static void send_to(const void *identity, const void *bytes, size_t size) {
    selkie_handle_data(member_at(identity)->engine, bytes, size);
}

static void notify(const struct member *self, const struct selkie_notification *notification) {
    const void *identity = notification->member.identity;
    printf("%s: %s %s %d", self->name, selkie_notification_name(notification->kind), member_at(identity)->name,
           bump_of(identity));
    if (notification->old_identity != NULL)
        printf(", was %d", bump_of(notification->old_identity));
    printf("\n");
}

/* example: drain */
static void drain(struct member *self) {
    const struct selkie_queue_item *item;
    while ((item = selkie_queue_next_due(self->queue, now_us)) != NULL) {
        if (item->kind == SELKIE_QUEUED_NOTIFICATION)
            notify(self, item->notification);
        else if (item->kind == SELKIE_QUEUED_SEND)
            send_to(item->identity, item->bytes, item->size);
        else
            selkie_handle_timer(self->engine, &item->timer);
    }
}
/* end: drain */

static void run_for(uint64_t duration_us) {
    for (const uint64_t end_us = now_us + duration_us; now_us < end_us; now_us += SELKIE_MS(10))
        for (int i = 0; i < MEMBERS; i++)
            drain(&members[i]);
}

int main(void) {
    struct member *alice = &members[0], *bob = &members[1];
    const struct id seed = identity_of(0, 0);
    if (!start(alice, identity_of(0, 7)) || !start(bob, identity_of(1, 200)) || selkie_join(bob->engine, &seed, 1) != 0)
        return 1;
    run_for(SELKIE_S(5));

    if (selkie_add_broadcast(alice->engine, (unsigned char[]){5, 1, 42}, 3, 0) != 1)
        return 1;
    run_for(SELKIE_S(30));

    stop(bob); /* and restart with a number that loses against 200 */
    if (!start(bob, identity_of(1, 101)) || selkie_join(bob->engine, &seed, 1) != 0)
        return 1;
    run_for(SELKIE_S(10));

    selkie_leave(bob->engine);
    run_for(SELKIE_S(1));
    stop(alice);
    stop(bob);
    return 0;
}
