#include "network.h"
#include "seed.h"

#include "selkie/schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_GENERATION UINT64_C(1700000000000)

enum { MEMBERS_A_SUBNET = 250 };

static void demand(bool holds, const char *what) {
    if (!holds) {
        fprintf(stderr, "network: %s\n", what);
        abort();
    }
}

/* splitmix64 */
static uint64_t next_random(uint64_t *state) {
    uint64_t x = *state += 0x9e3779b97f4a7c15;
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
    x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
    return x ^ (x >> 31);
}

struct selkie_inet network_address(const char *text) {
    struct selkie_inet address;
    demand(selkie_inet_parse(&address, text), text);
    return address;
}

/* ---- Datagrams in flight: a heap by arrival time ---- */

static bool is_before(const struct datagram *a, const struct datagram *b) {
    return a->at != b->at ? a->at < b->at : a->number < b->number;
}

static void swap(struct datagram **a, struct datagram **b) {
    struct datagram *kept = *a;
    *a = *b;
    *b = kept;
}

static void push(struct network *network, const struct datagram *datagram) {
    if (network->queued == network->capacity) {
        network->capacity = network->capacity == 0 ? 64 : 2 * network->capacity;
        network->queue = realloc(network->queue, network->capacity * sizeof *network->queue);
        demand(network->queue != NULL, "no memory");
    }
    struct datagram *copy = malloc(sizeof *copy);
    demand(copy != NULL, "no memory");
    *copy = *datagram;
    copy->number = network->numbers++;
    size_t i = network->queued++;
    network->queue[i] = copy;
    for (; i > 0 && is_before(network->queue[i], network->queue[(i - 1) / 2]); i = (i - 1) / 2) {
        swap(&network->queue[i], &network->queue[(i - 1) / 2]);
    }
}

static struct datagram *pop(struct network *network) {
    struct datagram *first = network->queue[0], **queue = network->queue;
    queue[0] = queue[--network->queued];
    for (size_t i = 0, child; (child = 2 * i + 1) < network->queued; i = child) {
        if (child + 1 < network->queued && is_before(queue[child + 1], queue[child])) {
            child++;
        }
        if (!is_before(queue[child], queue[i])) {
            break;
        }
        swap(&queue[child], &queue[i]);
    }
    return first;
}

static struct member *find(struct network *network, const struct selkie_inet *address) {
    unsigned guess = address->ip[14] * (unsigned)MEMBERS_A_SUBNET + address->ip[15] - 1;
    if (guess < network->count && selkie_inet_same_address(&network->members[guess].address, address)) {
        return &network->members[guess];
    }
    for (unsigned i = 0; i < network->count; i++) {
        if (selkie_inet_same_address(&network->members[i].address, address)) {
            return &network->members[i];
        }
    }
    return NULL;
}

static bool is_cut(struct network *network, const struct selkie_inet *from, const struct selkie_inet *to) {
    const struct member *a = find(network, from), *b = find(network, to);
    return network->partition != 0 && a != NULL && b != NULL &&
           (a < network->members + network->partition) != (b < network->members + network->partition);
}

void network_send(struct network *network, const struct selkie_inet *from, const struct selkie_inet *to,
                  const void *bytes, size_t size) {
    struct datagram datagram = {.from = *from, .to = *to, .size = size};
    datagram.at = network->now + network->delay_us + next_random(&network->random) % (network->delay_us + 1);
    demand(size <= sizeof datagram.bytes, "a datagram is too large");
    if (size > 0) {
        memcpy(datagram.bytes, bytes, size);
    }
    if (selkie_inet_same_address(to, &network->alias)) {
        datagram.to = network->alias_for;
    }
    bool lost = next_random(&network->random) % 100 < network->loss_percent || is_cut(network, from, &datagram.to);
    if (!lost && (network->on_datagram == NULL || network->on_datagram(network, &datagram))) {
        push(network, &datagram);
    }
}

/* ---- The host of a node ---- */

static uint64_t now(void *ctx) {
    return ((struct member *)ctx)->network->now;
}

static int send_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct member *member = ctx;
    demand(size <= member->largest, "a node sent more than max_datagram_size");
    member->sent++;
    member->sent_bytes += size;
    network_send(member->network, &member->address, to, bytes, size);
    return 0;
}

/* All members are on one network. */
static int search(void *ctx, const void *bytes, size_t size) {
    struct member *member = ctx;
    struct network *network = member->network;
    network->searches++;
    for (unsigned i = 0; i < network->count; i++) {
        if (network->members[i].node != NULL) {
            network_send(network, &member->address, &network->members[i].address, bytes, size);
        }
    }
    return 0;
}

static void wake_at(void *ctx, uint64_t time_us) {
    struct member *member = ctx;
    member->wake_at = time_us;
    if (time_us < member->network->asleep_until) {
        member->network->asleep_until = time_us;
    }
}

static void look_up(void *ctx, uint32_t lookup, const char *name) {
    struct member *member = ctx;
    struct network *network = member->network;
    network->lookups++;
    if (network->on_change != NULL) {
        network->on_change(member, SELKIE_NODE_CHANGE_COUNT);
    }
    if (member->node == NULL) {
        return;
    }
    for (unsigned i = 0; i < NETWORK_NAMES; i++) {
        if (network->names[i].name != NULL && strcmp(network->names[i].name, name) == 0) {
            if (network->names[i].complaint != NULL) {
                selkie_node_resolve_failed(member->node, lookup, network->names[i].complaint);
                return;
            }
            selkie_node_resolved(member->node, lookup, network->names[i].addresses, network->names[i].count);
            return;
        }
    }
    selkie_node_resolved(member->node, lookup, NULL, 0);
}

static void changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *other) {
    struct member *member = ctx;
    demand(other->is_self == selkie_inet_same_address(&other->address, &member->address), "is_self is wrong");
    demand(!other->is_self ||
               (member->network->wants_moves && (change == SELKIE_NODE_MOVED || change == SELKIE_NODE_IMPAIRMENT)),
           "a node was told of itself");
    member->changes[change]++;
    member->last = *other;
    if (member->network->on_change != NULL) {
        member->network->on_change(member, change);
    }
}

static void answered(void *ctx, const struct selkie_inet *address, uint64_t round_trip_us) {
    struct member *member = ctx;
    member->answers++;
    member->answer = *address;
    member->answer_took_us = round_trip_us;
}

static void on_event(void *ctx, const struct selkie_node_event *event) {
    struct member *member = ctx;
    member->events++;
    if (member->network->on_event != NULL) {
        member->network->on_event(member, event);
    }
}

static void asked(void *ctx, const struct selkie_node_incoming_query *question) {
    struct member *member = ctx;
    if (member->network->on_question != NULL) {
        member->network->on_question(member, question);
    }
}

static void replied(void *ctx, const struct selkie_node_reply *reply) {
    struct member *member = ctx;
    if (member->network->on_reply != NULL) {
        member->network->on_reply(member, reply);
    }
}

static void on_message(void *ctx, const struct selkie_node_message *message) {
    struct member *member = ctx;
    member->network->on_message(member, message);
}

static void on_lost(void *ctx, const struct selkie_inet *receiver, int why, const struct selkie_node_message *message) {
    struct member *member = ctx;
    if (member->network->on_lost != NULL) {
        member->network->on_lost(member, receiver, why, message);
    }
}

static void on_election(void *ctx, const struct selkie_node_election *election) {
    struct member *member = ctx;
    if (member->network->on_election != NULL) {
        member->network->on_election(member, election);
    }
}

static void left(void *ctx, bool heard) {
    struct member *member = ctx;
    member->left = true;
    member->heard = heard;
    if (member->network->on_change != NULL) {
        member->network->on_change(member, SELKIE_NODE_CHANGE_COUNT);
    }
}

static void store(void *ctx, const void *snapshot, size_t size) {
    struct member *member = ctx;
    demand(size <= sizeof member->snapshot, "a snapshot is too large");
    memcpy(member->snapshot, snapshot, size);
    member->snapshot_size = size;
    member->stored++;
}

static void write_log(void *ctx, enum selkie_log_level level, const char *line) {
    struct member *member = ctx;
    (void)level;
    snprintf(member->log[member->log_count++ % NETWORK_LOG], NETWORK_LINE, "%s", line);
}

static void random_bytes(void *ctx, void *bytes, size_t size) {
    for (unsigned char *at = bytes, *end = at + size; at < end; at++) {
        *at = (unsigned char)next_random(&((struct member *)ctx)->random);
    }
}

/* ---- Failing timers: the linker substitutes this for selkie_schedule_push ---- */

bool network_refuses_timers;

bool __real_selkie_schedule_push(struct selkie_schedule *schedule, const struct selkie_timer *timer, uint64_t due_us);
bool __wrap_selkie_schedule_push(struct selkie_schedule *schedule, const struct selkie_timer *timer, uint64_t due_us);

bool __wrap_selkie_schedule_push(struct selkie_schedule *schedule, const struct selkie_timer *timer, uint64_t due_us) {
    return !network_refuses_timers && __real_selkie_schedule_push(schedule, timer, due_us);
}

/* ---- Members ---- */

void network_init(struct network *network, unsigned count, uint64_t seed) {
    demand(count <= NETWORK_MEMBERS, "too many members");
    *network = (struct network){.count = count, .now = SELKIE_S(1000), .random = shifted_seed(seed), .delay_us = 500};
    network->options = (struct selkie_node_options){.struct_size = sizeof network->options, .trusted_network = true};
    network->members = calloc(count, sizeof *network->members);
    demand(network->members != NULL, "no memory");
    for (unsigned i = 0; i < count; i++) {
        char text[SELKIE_INET_TEXT_SIZE];
        snprintf(text, sizeof text, "10.0.%u.%u:7946", i / MEMBERS_A_SUBNET, i % MEMBERS_A_SUBNET + 1);
        network->members[i].network = network; /* the rest is 0, and mostly never touched */
        network->members[i].address = network_address(text);
        network->members[i].random = next_random(&network->random);
        selkie_inet_set_generation(&network->members[i].address, FIRST_GENERATION);
    }
}

void network_free(struct network *network) {
    for (unsigned i = 0; i < network->count; i++) {
        selkie_node_free(network->members[i].node);
    }
    while (network->queued > 0) {
        free(pop(network));
    }
    free(network->queue);
    free(network->members);
    *network = (struct network){0};
}

void network_date(struct network *network, unsigned member) {
    selkie_inet_set_generation(&network->members[member].address, FIRST_GENERATION + network->now / 1000);
}

int network_try(struct network *network, unsigned member_number, const char *seeds) {
    struct member *member = &network->members[member_number];
    struct selkie_host host = {.struct_size = sizeof host,
                               .ctx = member,
                               .now = now,
                               .send = send_datagram,
                               .wake_at = wake_at,
                               .resolve = look_up,
                               .changed = member->network->is_deaf ? NULL : changed,
                               .left = left,
                               .write_snapshot = store,
                               .log = write_log,
                               .random = random_bytes,
                               .ping_reply = answered,
                               .event = on_event,
                               .query = asked,
                               .replied = replied,
                               .wants_moves = member->network->wants_moves,
                               .discover = search,
                               .message = member->network->on_message != NULL ? on_message : NULL,
                               .lost = on_lost,
                               .confirms_messages = member->network->confirms_messages,
                               .election = member->network->on_election != NULL ? on_election : NULL};
    struct selkie_node_options options = network->options;
    demand(member->node == NULL, "the member runs already");
    selkie_inet_set_generation(&member->address, selkie_inet_generation(&member->address) + 1000);
    member->wake_at = UINT64_MAX;
    member->left = member->heard = false;
    member->largest = options.max_datagram_size != 0 ? options.max_datagram_size : 1232;
    if (network->on_host != NULL) {
        network->on_host(member, &host);
    }
    options.host = &host;
    options.address = member->address;
    options.snapshot = member->snapshot;
    options.snapshot_size = member->snapshot_size;
    if (member->credential[0] != '\0') {
        options.credential = member->credential;
    }
    int error = selkie_node_new(&member->node, &options);
    if (error == 0 && network->on_new_node != NULL) {
        network->on_new_node(member);
    }
    if (error == 0) {
        error = selkie_node_join(member->node, seeds);
    }
    if (error != 0) {
        network_crash(network, member_number);
    }
    return error;
}

void network_start(struct network *network, unsigned member_number, const char *seeds) {
    int error = network_try(network, member_number, seeds);
    demand(error == 0, selkie_node_strerror(error));
}

void network_start_all(struct network *network, const char *seeds) {
    for (unsigned i = 0; i < network->count; i++) {
        network_start(network, i, seeds);
    }
}

void network_crash(struct network *network, unsigned member) {
    selkie_node_free(network->members[member].node);
    network->members[member].node = NULL;
}

/* ---- Time ---- */

static uint64_t wakes_at(const struct member *member) {
    if (member->node == NULL) {
        return UINT64_MAX;
    }
    return member->wake_at > member->paused_until ? member->wake_at : member->paused_until;
}

static struct member *next_to_wake(struct network *network) {
    struct member *next = &network->members[0];
    for (unsigned i = 1; i < network->count; i++) {
        if (wakes_at(&network->members[i]) < wakes_at(next)) {
            next = &network->members[i];
        }
    }
    return next;
}

static void deliver(struct network *network) {
    struct datagram *datagram = pop(network);
    struct member *member = find(network, &datagram->to);
    network->now = datagram->at > network->now ? datagram->at : network->now;
    if (member != NULL && member->node != NULL && network->now < member->paused_until) {
        datagram->at = member->paused_until;
        push(network, datagram);
    } else if (member != NULL && member->node != NULL) {
        selkie_node_receive(member->node, &datagram->from, datagram->bytes, datagram->size);
    }
    free(datagram);
}

/* Datagrams come before timers that are due at the same time. Returns false if nothing happens before `end`. */
static bool step(struct network *network, uint64_t end) {
    uint64_t delivered = network->queued > 0 ? network->queue[0]->at : UINT64_MAX;
    if (delivered <= network->asleep_until && delivered <= end) {
        deliver(network);
        return true;
    }
    struct member *member = next_to_wake(network);
    uint64_t woken = network->asleep_until = wakes_at(member);
    if ((woken < delivered ? woken : delivered) > end) {
        return false;
    }
    if (delivered <= woken) {
        deliver(network);
    } else {
        network->now = woken > network->now ? woken : network->now;
        member->wake_at = UINT64_MAX; /* a timer rings once */
        selkie_node_wake(member->node);
    }
    return true;
}

void network_run(struct network *network, uint64_t duration_us) {
    uint64_t end = network->now + duration_us;
    while (step(network, end)) {
    }
    network->now = end;
}

/* ---- Looking ---- */

int network_status(const struct network *network, unsigned member, unsigned other) {
    struct selkie_node_member found;
    bool known = selkie_node_find(network->members[member].node, &network->members[other].address, &found);
    return known ? (int)found.status : -1;
}

static bool sees_all(const struct network *network, unsigned member) {
    for (unsigned other = 0; other < network->count; other++) {
        int status = network_status(network, member, other);
        bool is_member = status == SELKIE_MEMBER_ALIVE || status == SELKIE_MEMBER_SUSPECT;
        if (is_member != (network->members[other].node != NULL)) {
            return false;
        }
    }
    return true;
}

/* Starts at the member that disagreed last, because asking all takes quadratic time. */
static bool agree(const struct network *network, unsigned *member) {
    for (unsigned i = 0; i < network->count; i++, *member = (*member + 1) % network->count) {
        if (network->members[*member].node != NULL && !sees_all(network, *member)) {
            return false;
        }
    }
    return true;
}

uint64_t network_until_agreed(struct network *network, uint64_t within_us) {
    uint64_t begin = network->now;
    unsigned member = 0;
    while (!agree(network, &member)) {
        if (network->now - begin >= within_us) {
            return UINT64_MAX;
        }
        network_run(network, SELKIE_MS(20));
    }
    return network->now - begin;
}

unsigned network_logged(const struct network *network, unsigned member, const char *text) {
    unsigned count = 0;
    for (unsigned i = 0; i < NETWORK_LOG; i++) {
        count += strstr(network->members[member].log[i], text) != NULL ? 1u : 0u;
    }
    return count;
}
