#include "election.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"

#include "selkie/codec.h"

struct network cluster;
struct election_record elected;

int election_free(void **state) {
    (void)state;
    network_free(&cluster);
    return 0;
}

selkie_node *election_node(unsigned member) {
    return cluster.members[member].node;
}

bool election_leads(unsigned member) {
    return named_at(member, ELECTION).is_self;
}

uint64_t election_term_at(unsigned member) {
    return named_at(member, ELECTION).term;
}

int election_leader_at(unsigned member) {
    const struct selkie_node_election election = named_at(member, ELECTION);
    for (unsigned i = 0; i < cluster.count && election.term != 0; i++) {
        if (selkie_inet_same_address(&election.leader, &cluster.members[i].address)) {
            assert_int_equal(election.is_self, i == member);
            return (int)i;
        }
    }
    return NOBODY;
}

static void check_notification(struct member *member, const struct selkie_node_election *election) {
    elected.told[member - cluster.members]++;
    if (!election->is_self) {
        return;
    }
    for (unsigned i = 0; i < cluster.count; i++) {
        assert_true(&cluster.members[i] == member || !election_leads(i));
    }
    assert_true(election->term > elected.highest_term);
    elected.highest_term = election->term;
    elected.terms++;
}

void election_start(unsigned member) {
    network_start(&cluster, member, "10.0.0.1,10.0.0.2");
    assert_int_equal(vote_in(election_node(member), ELECTION, elected.quorum), 0);
}

/* An allocator only has to allocate and free. It need not resize, or clear what it gives. */
static void *allocate_or_free(void *ctx, void *memory, size_t old_size, size_t new_size) {
    (void)ctx, (void)old_size;
    assert_true((memory == NULL) != (new_size == 0));
    free(memory);
    return new_size > 0 ? memset(malloc(new_size), 0xa5, new_size) : NULL;
}

void election_form(unsigned members, uint32_t quorum, uint64_t seed) {
    network_init(&cluster, members, seed);
    static const struct selkie_allocator strict = {.struct_size = sizeof strict, .resize = allocate_or_free};
    cluster.options.allocator = &strict;
    cluster.on_election = check_notification;
    elected = (struct election_record){.quorum = quorum};
    for (unsigned i = 0; i < members; i++) {
        election_start(i);
    }
}

int election_agreed(unsigned first, unsigned end) {
    int leader = NOBODY;
    for (unsigned i = first; i < end; i++) {
        if (election_node(i) == NULL) {
            continue;
        }
        if (election_leader_at(i) == NOBODY || (leader != NOBODY && election_leader_at(i) != leader)) {
            return NOBODY;
        }
        leader = election_leader_at(i);
    }
    return leader != NOBODY && election_leads((unsigned)leader) ? leader : NOBODY;
}

unsigned election_wait(unsigned first, unsigned end, uint64_t within_us) {
    for (uint64_t limit = cluster.now + within_us; cluster.now < limit && election_agreed(first, end) == NOBODY;) {
        network_run(&cluster, SELKIE_MS(10));
    }
    assert_int_not_equal(election_agreed(first, end), NOBODY);
    return (unsigned)election_agreed(first, end);
}

unsigned election_settle(unsigned members, uint32_t quorum, uint64_t seed) {
    election_form(members, quorum, seed);
    unsigned leader = election_wait(0, members, SELKIE_S(10));
    network_run(&cluster, SELKIE_S(5));
    return leader;
}

void election_settle_first(unsigned members, unsigned voters, uint32_t quorum, uint64_t seed) {
    election_form(members, quorum, seed);
    for (unsigned i = voters; i < members; i++) {
        network_crash(&cluster, i);
    }
    assert_int_equal(NAMED_JOIN(0, .name = ELECTION, .quorum = quorum, .priority = 1), 0);
    assert_int_equal(election_wait(0, voters, SELKIE_S(20)), 0); /* a lone voter waits for its seeds */
    network_run(&cluster, SELKIE_S(3));
}

/* ---- Any election, with any options ---- */

struct selkie_node_election named_at(unsigned member, const char *name) {
    selkie_node *node = election_node(member);
    return node != NULL ? election_of(node, name) : (struct selkie_node_election){.term = 0};
}

int named_holder(const char *name) {
    int holder = NOBODY;
    for (unsigned i = 0; i < cluster.count; i++) {
        if (named_at(i, name).is_self) {
            assert_int_equal(holder, NOBODY);
            holder = (int)i;
        }
    }
    return holder;
}

static void check_election(struct member *member, const struct selkie_node_election *election) {
    unsigned index = (unsigned)(member - cluster.members);
    const struct selkie_node_election read = named_at(index, election->name);
    assert_int_equal(election->term, read.term);
    assert_int_equal(election->must_stop, read.must_stop);
    assert_int_equal(election->is_self, named_holder(election->name) == (int)index);
    elected.told[index]++;
    elected.latest[index] = *election;
    elected.terms += election->is_self && !election->must_stop;
}

void named_form(unsigned members, uint64_t seed) {
    network_init(&cluster, members, seed);
    cluster.on_election = check_election;
    elected = (struct election_record){0};
    network_start_all(&cluster, "10.0.0.1,10.0.0.2");
}

int named_join(unsigned member, struct selkie_node_election_options options) {
    options.struct_size = sizeof options;
    return selkie_node_join_election(election_node(member), &options);
}

static bool is_known_to_all(const char *name, int holder, uint64_t after) {
    uint64_t term = holder != NOBODY ? named_at((unsigned)holder, name).term : 0;
    for (unsigned i = 0; i < cluster.count && term > after; i++) {
        const struct selkie_node_election election = named_at(i, name);
        if (election_node(i) != NULL &&
            (election.term != term || !selkie_inet_same_address(&election.leader, &cluster.members[holder].address))) {
            return false;
        }
    }
    return term > after;
}

unsigned named_wait(const char *name, uint64_t after, uint64_t within_us) {
    for (uint64_t limit = cluster.now + within_us; !is_known_to_all(name, named_holder(name), after);) {
        assert_true(cluster.now < limit);
        network_run(&cluster, SELKIE_MS(20));
    }
    return (unsigned)named_holder(name);
}

/* ---- Payloads ---- */

bool election_is_request(const struct datagram *datagram, unsigned type) {
    return datagram->bytes[AT_KIND] == KIND_REQUEST && datagram->bytes[AT_TYPE] == type;
}

uint64_t election_number_at(const struct datagram *datagram, size_t offset) {
    struct selkie_reader reader = {datagram->bytes + offset, datagram->size - offset, false};
    uint64_t number = 0;
    assert_true(selkie_get_u64(&reader, &number));
    return number;
}

struct datagram election_request(unsigned type, uint64_t campaign, uint64_t term) {
    struct datagram request = {.size = ELECTION_DATAGRAM_SIZE};
    struct selkie_writer writer = {request.bytes + AT_KIND, sizeof request.bytes - AT_KIND, false};
    selkie_cluster_prefix("selkie", request.bytes);
    selkie_put_u8(&writer, KIND_REQUEST);
    selkie_put_u8(&writer, (uint8_t)type);
    selkie_put_u8(&writer, (uint8_t)strlen(ELECTION));
    selkie_put(&writer, ELECTION, strlen(ELECTION));
    selkie_put_u64(&writer, 0x1122334455667788);
    selkie_put_u64(&writer, campaign);
    selkie_put_u64(&writer, term);
    return request;
}
