/* The figures of "Two sites" in docs/protocol/machines.md. All traffic between the sites shares one link, which has a
 * queue in each direction. The members are like agents: they have a key, tags, instances and a store. */
#include "fixture.h"

#include <stdio.h>

#include "common/test.h"

enum {
    HEADER_BYTES = 42,    /* Ethernet, IP and UDP */
    QUEUE_PACKETS = 1000, /* Linux's default */
    CALM_S = 20,          /* a cluster that agrees for this long, without any suspicion, has recovered */
    RECOVERY_S = 60
};

enum queue { LONG_QUEUE, QUEUE_OF_100_MS };

struct direction {
    uint64_t free_at;
    uint64_t departures[QUEUE_PACKETS]; /* a ring, with the times at which the latest packets leave the queue */
    uint64_t packets;
};

static struct link {
    unsigned first_remote; /* the members from this number on are at the second site */
    uint64_t kbit;         /* per second, in each direction; 0: unlimited */
    uint64_t delay_us;
    enum queue queue;
    struct direction directions[2];
    uint64_t bytes; /* in both directions */
} wire;

static unsigned tag_changes_per_s, tag_changes; /* in the whole cluster */

/* ---- The link ---- */

static bool is_remote(const struct selkie_inet *address) {
    return address->ip[15] - 1u >= wire.first_remote;
}

static bool is_full(const struct direction *direction) {
    if (wire.queue == QUEUE_OF_100_MS) {
        return direction->free_at > network.now + SELKIE_MS(100);
    }
    return direction->departures[direction->packets % QUEUE_PACKETS] > network.now;
}

static bool carry_datagram(struct network *unused, struct datagram *datagram) {
    (void)unused;
    if (is_remote(&datagram->from) == is_remote(&datagram->to)) {
        return true;
    }
    struct direction *direction = &wire.directions[is_remote(&datagram->from)];
    if (is_full(direction)) {
        return false;
    }
    const uint64_t bytes = datagram->size + HEADER_BYTES;
    if (direction->free_at < network.now) {
        direction->free_at = network.now;
    }
    if (wire.kbit != 0) {
        direction->free_at += bytes * 8000 / wire.kbit;
    }
    direction->departures[direction->packets++ % QUEUE_PACKETS] = direction->free_at;
    wire.bytes += bytes;
    datagram->at = direction->free_at + wire.delay_us;
    return true;
}

/* ---- The members ---- */

static void add_instance(selkie_node *node, const char *service) {
    struct selkie_node_instance instance = {
        .struct_size = sizeof instance, .service = service, .health = SELKIE_HEALTH_PASSING};
    selkie_inet_set_port(&instance.address, 8080);
    assert_int_equal(selkie_node_set_instance(node, &instance), 0);
}

static void start_member(unsigned number) {
    static const char record[200];
    static char name[20];
    snprintf(name, sizeof name, "web-%05u", number);
    network.options.name = name;
    network_date(&network, number);
    network_start(&network, number, "10.0.0.1,10.0.0.2,10.0.0.3");
    selkie_node *node = network.members[number].node;
    assert_int_equal(selkie_node_set_tag(node, "role", "cache"), 0);
    assert_int_equal(selkie_node_set_tag(node, "zone", "eu-west-1a"), 0);
    add_instance(node, "web");
    add_instance(node, "node-exporter");
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = name, .value = record, .value_size = sizeof record, .is_ephemeral = true};
    assert_int_equal(selkie_node_kv_set(node, &entry), 0);
}

/* The sites are 20 ms apart, and the link is unlimited. Without a `config`, the members have the profile lan. */
static void form_sites(unsigned members, unsigned remote, const struct selkie_config *config) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1, 200, 3, 170, 5, 240, 7};
    network_free(&network);
    network_init(&network, members, 1);
    wire = (struct link){.first_remote = members - remote, .delay_us = SELKIE_MS(10)};
    tag_changes_per_s = tag_changes = 0;
    network.on_datagram = carry_datagram;
    network.options.keys = key;
    network.options.key_count = 1;
    network.options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    network.options.config = config;
    for (unsigned i = 0; i < members; i++) {
        start_member(i);
        network_run(&network, SELKIE_MS(37)); /* so that they probe at different times */
    }
    network_run(&network, SELKIE_S(100));
    assert_int_equal(network_until_agreed(&network, 0), 0);
}

static unsigned count_suspicions(void) {
    unsigned count = 0;
    for (unsigned i = 0; i < network.count; i++) {
        count += network.members[i].changes[SELKIE_NODE_SUSPECTED];
    }
    return count;
}

static void change_a_tag(void) {
    enum { STRIDE = 7 }; /* so that both sites have changes in each second */
    char load[20];
    tag_changes++;
    snprintf(load, sizeof load, "%u", tag_changes);
    assert_int_equal(selkie_node_set_tag(node_of(tag_changes * STRIDE % network.count), "load", load), 0);
}

static void run_seconds(unsigned seconds) {
    if (tag_changes_per_s == 0) {
        network_run(&network, SELKIE_S(seconds));
        return;
    }
    for (unsigned i = 0; i < seconds * tag_changes_per_s; i++) {
        change_a_tag();
        network_run(&network, SELKIE_S(1) / tag_changes_per_s);
    }
}

static void cut_link(unsigned seconds) {
    network.partition = wire.first_remote;
    run_seconds(seconds);
    network.partition = 0;
}

/* Returns the seconds until the cluster has recovered, or more than the limit. */
static unsigned run_until_recovered(unsigned limit_s) {
    unsigned troubled_s = 0;
    for (unsigned second = 1; troubled_s <= limit_s && second <= troubled_s + CALM_S; second++) {
        const unsigned suspicions = count_suspicions();
        run_seconds(1);
        if (count_suspicions() != suspicions || network_until_agreed(&network, 0) != 0) {
            troubled_s = second;
        }
    }
    return troubled_s;
}

static void assert_sites_recover(uint64_t kbit_per_member, enum queue queue) {
    static const struct {
        unsigned members, remote;
    } sites[] = {{10, 5}, {40, 20}, {100, 5}, {100, 50}};
    static const unsigned outages_s[] = {4, 30, 120}; /* the first ends while members are only suspect */
    for (size_t i = 0; i < sizeof sites / sizeof *sites; i++) {
        form_sites(sites[i].members, sites[i].remote, NULL);
        wire.kbit = kbit_per_member * sites[i].members;
        wire.queue = queue;
        for (size_t k = 0; k < sizeof outages_s / sizeof *outages_s; k++) {
            cut_link(outages_s[k]);
            const unsigned took_s = run_until_recovered(RECOVERY_S);
            printf("%u of %u members cut off for %u s: recovered in %u s\n", sites[i].remote, sites[i].members,
                   outages_s[k], took_s);
            assert_in_range(took_s, 0, RECOVERY_S);
        }
    }
}

/* ---- The figures ---- */

NETWORK_TEST(sites_recover_from_an_outage_with_40_kbit_per_member) {
    assert_sites_recover(40, LONG_QUEUE);
}

/* With half as much, 100 members can keep the link full for minutes after the longest outage. */
NETWORK_TEST(with_a_short_queue_20_kbit_per_member_suffice) {
    assert_sites_recover(20, QUEUE_OF_100_MS);
}

/* Digests that did not wait for queued updates would keep the link full (P17.4). */
NETWORK_TEST(sites_recover_while_tags_keep_changing) {
    enum { MEMBERS = 40, KBIT_PER_MEMBER = 40 };
    form_sites(MEMBERS, MEMBERS / 2, NULL);
    wire.kbit = (uint64_t)KBIT_PER_MEMBER * MEMBERS;
    tag_changes_per_s = 5;
    for (unsigned i = 0; i < 3; i++) {
        cut_link(120);
        const unsigned took_s = run_until_recovered(RECOVERY_S);
        printf("recovered in %u s\n", took_s);
        assert_in_range(took_s, 0, RECOVERY_S);
    }
}

NETWORK_TEST(five_changes_per_second_take_about_12_kbit_per_member) {
    enum { MEMBERS = 40, SECONDS = 30, DIRECTIONS = 2 };
    form_sites(MEMBERS, MEMBERS / 2, NULL);
    tag_changes_per_s = 5;
    wire.bytes = 0;
    run_seconds(SECONDS);
    const uint64_t bits_per_s = 8 * wire.bytes / SECONDS / DIRECTIONS / MEMBERS;
    printf("%u bit/s per member\n", (unsigned)bits_per_s);
    assert_in_range(bits_per_s, 10000, 14000);
}

NETWORK_TEST(a_thin_link_with_a_long_queue_recovers_only_once_the_queue_is_shortened) {
    form_sites(40, 20, NULL);
    wire.kbit = 384;
    assert_int_equal(run_until_recovered(0), 0); /* it suffices at rest */
    cut_link(30);
    assert_true(run_until_recovered(300) > 300);
    wire.queue = QUEUE_OF_100_MS;
    assert_in_range(run_until_recovered(RECOVERY_S), 0, RECOVERY_S);
}

static unsigned count_suspicions_with(uint64_t round_trip_us, const struct selkie_config *config) {
    form_sites(20, 10, config);
    wire.delay_us = round_trip_us / 2;
    network_run(&network, SELKIE_S(300));
    return count_suspicions();
}

NETWORK_TEST(round_trips_above_a_second_need_the_profile_wan) {
    struct selkie_config wan;
    SELKIE_INIT(&wan);
    selkie_config_wan(&wan, 20);
    assert_int_equal(count_suspicions_with(SELKIE_MS(900), NULL), 0);
    assert_int_not_equal(count_suspicions_with(SELKIE_MS(1500), NULL), 0);
    assert_int_equal(count_suspicions_with(SELKIE_MS(1500), &wan), 0);
}

NETWORK_TEST(a_write_crosses_the_link_about_once_per_remote_member) {
    enum { REMOTE = 20, WRITES = 20 };
    static const char value[16000]; /* so large that the other traffic hardly counts */
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = "k", .value = value, .value_size = sizeof value};
    form_sites(2 * REMOTE, REMOTE, NULL);
    wire.bytes = 0;
    for (unsigned i = 0; i < WRITES; i++) {
        assert_int_equal(selkie_node_kv_set(network.members[i].node, &entry), 0);
        network_run(&network, SELKIE_S(2));
    }
    const uint64_t crossings = wire.bytes / WRITES / sizeof value;
    /* The store's tree of links ignores the sites, so about half of its links cross. */
    assert_in_range(crossings, REMOTE / 3, 2 * REMOTE);
}
