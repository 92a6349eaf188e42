#include "crowd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DELAY_US = 250, PHASES = 1000 / CROWD_STEP_US, JOINS_PER_MS = 4, JOIN_TIMEOUT_MS = 20000, HOSTS_PER_NET = 250 };

struct crowd_datagram {
    struct crowd_datagram *next;
    struct crowd_member *member; /* the other end is the hub */
    bool is_for_hub;
    uint64_t arrives_at;
    size_t size;
    unsigned char bytes[];
};

static void require(bool holds, const char *what) {
    if (!holds) {
        fprintf(stderr, "crowd: %s failed\n", what);
        abort();
    }
}

/* ---- The network ---- */

static void push(struct crowd_queue *queue, struct crowd_datagram *datagram) {
    datagram->next = NULL;
    if (queue->count > 0) {
        queue->last->next = datagram;
    } else {
        queue->first = datagram;
    }
    queue->last = datagram;
    queue->count++;
}

static struct crowd_datagram *pop(struct crowd_queue *queue) {
    struct crowd_datagram *datagram = queue->first;
    queue->first = datagram->next;
    queue->count--;
    return datagram;
}

static void transmit(struct crowd_member *member, bool is_for_hub, const void *bytes, size_t size) {
    struct crowd_datagram *datagram = malloc(sizeof *datagram + size);
    require(datagram != NULL, "an allocation");
    *datagram = (struct crowd_datagram){
        .member = member, .is_for_hub = is_for_hub, .arrives_at = member->crowd->now + DELAY_US, .size = size};
    memcpy(datagram->bytes, bytes, size);
    push(&member->crowd->in_flight, datagram);
}

void crowd_send(struct crowd *crowd, const struct selkie_inet *to, const void *bytes, size_t size) {
    unsigned number = to->ip[14] * (unsigned)HOSTS_PER_NET + to->ip[15] - 1u;
    crowd->sent++;
    if (number < crowd->count && selkie_inet_same_address(to, &crowd->members[number].address)) {
        transmit(&crowd->members[number], false, bytes, size);
    }
}

/* SplitMix64. */
void crowd_random(struct crowd *crowd, void *bytes, size_t size) {
    for (size_t i = 0; i < size; i++) {
        uint64_t z = crowd->seed += UINT64_C(0x9e3779b97f4a7c15);
        z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
        z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
        ((unsigned char *)bytes)[i] = (unsigned char)(z >> 56);
    }
}

static void deliver_arrived(struct crowd *crowd) {
    while (crowd->in_flight.count > 0 && crowd->in_flight.first->arrives_at <= crowd->now) {
        struct crowd_datagram *datagram = pop(&crowd->in_flight);
        if (!datagram->is_for_hub) {
            selkie_node_receive(datagram->member->node, &crowd->hub_address, datagram->bytes, datagram->size);
            free(datagram);
        } else if (crowd->buffer == 0 || crowd->socket.count < crowd->buffer) {
            push(&crowd->socket, datagram);
        } else {
            crowd->dropped++;
            free(datagram);
        }
    }
}

static void read_socket(struct crowd *crowd) {
    crowd->hub_is_free_at = crowd->hub_is_free_at > crowd->now ? crowd->hub_is_free_at : crowd->now;
    while (crowd->socket.count > 0 && crowd->hub_is_free_at < crowd->now + CROWD_STEP_US) {
        struct crowd_datagram *datagram = pop(&crowd->socket);
        selkie_node_receive(crowd->hub, &datagram->member->address, datagram->bytes, datagram->size);
        free(datagram);
        crowd->hub_is_free_at += crowd->buffer != 0 ? crowd->read_us : 0;
    }
}

void crowd_step(struct crowd *crowd) {
    crowd->now += CROWD_STEP_US;
    deliver_arrived(crowd);
    read_socket(crowd);
    unsigned phase = (unsigned)(crowd->now / CROWD_STEP_US % PHASES);
    if (phase == 0 && !crowd->caller_wakes_hub && selkie_node_wait_ms(crowd->hub) == 0) {
        selkie_node_wake(crowd->hub);
    }
    for (unsigned i = phase; i < crowd->count; i += PHASES) {
        if (crowd->members[i].wake_at <= crowd->now) {
            crowd->members[i].wake_at = UINT64_MAX;
            selkie_node_wake(crowd->members[i].node);
        }
    }
}

void crowd_run(struct crowd *crowd, uint64_t duration_us) {
    for (uint64_t end = crowd->now + duration_us; crowd->now < end;) {
        crowd_step(crowd);
    }
}

/* ---- The members ---- */

static uint64_t member_now(void *member) {
    return ((struct crowd_member *)member)->crowd->now;
}

static int member_send(void *context, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct crowd_member *member = context;
    if (selkie_inet_same_address(to, &member->crowd->hub_address)) {
        transmit(member, true, bytes, size);
    }
    return 0;
}

static void member_wake_at(void *member, uint64_t time_us) {
    ((struct crowd_member *)member)->wake_at = time_us;
}

static void member_random(void *member, void *bytes, size_t size) {
    crowd_random(((struct crowd_member *)member)->crowd, bytes, size);
}

/* In a real cluster, the periodic traffic of all members is spread over all members. Here it would all go to the hub. */
static struct selkie_config quiet_config(void) {
    struct selkie_config config;
    SELKIE_INIT(&config);
    selkie_config_lan(&config, 1);
    config.probe_period_us = config.suspect_to_down_after_us = config.confirmed_down_after_us = SELKIE_S(3600);
    config.periodic_announce = (struct selkie_periodic){0};
    return config;
}

static void join_election(selkie_node *node, unsigned number) {
    char name[20];
    snprintf(name, sizeof name, "shard-%03u", number);
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = name, .quorum = 2};
    require(selkie_node_join_election(node, &options) == 0, "joining an election");
}

static void start_member(struct crowd *crowd) {
    unsigned number = crowd->count++;
    struct crowd_member *member = &crowd->members[number];
    char name[20], address[SELKIE_INET_TEXT_SIZE];
    *member = (struct crowd_member){.crowd = crowd, .wake_at = UINT64_MAX};
    snprintf(name, sizeof name, "web-%05u", number);
    snprintf(address, sizeof address, "10.1.%u.%u:7946", number / HOSTS_PER_NET, number % HOSTS_PER_NET + 1);
    require(selkie_inet_parse(&member->address, address), address);
    selkie_inet_set_generation(&member->address, 1700000000000);
    const struct selkie_config config = quiet_config();
    const struct selkie_host host = {.struct_size = sizeof host,
                                     .ctx = member,
                                     .now = member_now,
                                     .send = member_send,
                                     .wake_at = member_wake_at,
                                     .random = member_random,
                                     .query = crowd->asked};
    const struct selkie_node_options options = {.struct_size = sizeof options,
                                                .runs_jobs = member->crowd->runs_jobs,
                                                .host = &host,
                                                .address = member->address,
                                                .name = name,
                                                .keys = crowd->key,
                                                .key_count = crowd->key != NULL,
                                                .trusted_network = true,
                                                .config = &config,
                                                .max_members = 1};
    require(selkie_node_new(&member->node, &options) == 0, "creating a node");
    if (number < crowd->elections) {
        join_election(member->node, number);
    }
    require(selkie_node_set_tag(member->node, "role", "cache") == 0, "setting a tag");
    require(selkie_node_set_tag(member->node, "zone", "eu-west-1a") == 0, "setting a tag");
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = "web"};
    selkie_inet_set_port(&instance.address, 8080);
    require(selkie_node_set_instance(member->node, &instance) == 0, "setting an instance");
}

static bool is_introduced(const struct crowd *crowd, const struct crowd_member *member) {
    struct selkie_node_member found;
    struct selkie_node_instance instance;
    struct selkie_cursor cursor = {0};
    return selkie_node_find(crowd->hub, &member->address, &found) &&
           selkie_node_next_instance(&found, &cursor, &instance);
}

/* A member can never agree with the hub's list, and would keep asking for repair. */
static void stop_gossip(const struct crowd_member *member) {
    selkie *engine = (selkie *)(uintptr_t)selkie_node_engine(member->node); /* NOLINT(performance-no-int-to-ptr) */
    struct selkie_config config;
    SELKIE_INIT(&config);
    selkie_get_config(engine, &config);
    config.periodic_gossip = (struct selkie_periodic){0};
    require(selkie_set_config(engine, &config) == 0, "changing the configuration");
}

void crowd_form(struct crowd *crowd, unsigned count) {
    require(selkie_inet_parse(&crowd->hub_address, "10.0.0.1:7946"), "the hub's address");
    crowd->members = calloc(count, sizeof *crowd->members);
    require(crowd->members != NULL, "an allocation");
    while (crowd->count < count) { /* all first, so that their memory does not scatter the hub's */
        start_member(crowd);
    }
    for (unsigned joining = 0, introduced = 0, ms = 0; introduced < count; ms++) {
        require(ms < count / JOINS_PER_MS + JOIN_TIMEOUT_MS, "joining");
        for (unsigned i = 0; i < JOINS_PER_MS && joining < count; i++) {
            require(selkie_node_join(crowd->members[joining++].node, "10.0.0.1:7946") == 0, "adding the seed");
        }
        crowd_run(crowd, SELKIE_MS(1));
        while (introduced < joining && is_introduced(crowd, &crowd->members[introduced])) {
            stop_gossip(&crowd->members[introduced++]);
        }
    }
}

void crowd_free(struct crowd *crowd) {
    for (unsigned i = 0; i < crowd->count; i++) {
        selkie_node_free(crowd->members[i].node);
    }
    while (crowd->in_flight.count + crowd->socket.count > 0) {
        free(pop(crowd->in_flight.count > 0 ? &crowd->in_flight : &crowd->socket));
    }
    free(crowd->members);
    crowd->members = NULL;
    crowd->count = 0;
}
