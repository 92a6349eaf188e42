#include "site.h"

#include <stdio.h>
#include <string.h>

#include "uv/address_conflict.h"

enum {
    FAILED_AFTER_MS = 6000,
    CHECK_MS = 5000,
    CHECK_SOON_MS = 1000,
    ASK_SEEDS_S = 2,
    ASK_FAILED_S = 10,
    SEARCH_LAN_S = 255, /* while the node has members */
    NOBODY = SITE_MACHINES_MAX
};

/* ---- Cards and routes ---- */

static struct selkie_inet make_ipv4(const uint8_t subnet[3], uint8_t host) {
    return (struct selkie_inet){.ip = {[10] = 0xff, 0xff, subnet[0], subnet[1], subnet[2], host}, .port = {0, 1}};
}

static bool is_same_ip(const struct selkie_inet *a, const struct selkie_inet *b) {
    return memcmp(a->ip, b->ip, sizeof a->ip) == 0;
}

struct selkie_inet site_address(const struct site *site, unsigned machine, enum site_network network) {
    static const uint8_t subnets[NETWORK_COUNT][3] = {{198, 51, 100}, {10, 0, 0}, {100, 64, 0}};
    return make_ipv4(subnets[network], site->machines[machine].cards[network].lease);
}

/* Returns false if the card has no address. */
static bool find_card_address(const struct site *site, unsigned machine, enum site_network network,
                              struct selkie_inet *address) {
    const struct card *card = &site->machines[machine].cards[network];
    if (!site->has_network[network] || card->state == CARD_DOWN) {
        return false;
    }
    if (card->state == CARD_SELF_ASSIGNED) {
        *address = make_ipv4((uint8_t[]){169, 254, (uint8_t)network}, card->lease);
    } else if (card->state == CARD_STRAY_LEASE) {
        *address = make_ipv4((uint8_t[]){192, 168, (uint8_t)network}, card->lease);
    } else {
        *address = site_address(site, machine, network);
    }
    return true;
}

/* Returns the network whose subnet has the address, or NETWORK_COUNT. */
static enum site_network find_link(const struct site *site, unsigned machine, const struct selkie_inet *to) {
    struct selkie_inet own;
    enum site_network network = 0;
    for (; network < NETWORK_COUNT; network++) {
        if (find_card_address(site, machine, network, &own) && memcmp(own.ip, to->ip, sizeof own.ip - 1) == 0) {
            break;
        }
    }
    return network;
}

static struct route find_route(const struct site *site, unsigned machine, const struct selkie_inet *to) {
    struct route route = {.to = *to};
    const enum site_network link = find_link(site, machine, to);
    const bool has_gateway = site->machines[machine].cards[NETWORK_PUBLIC].state != CARD_SELF_ASSIGNED;
    if (link != NETWORK_COUNT) {
        (void)find_card_address(site, machine, link, &route.source);
    } else if (has_gateway && selkie_inet_port(to) != 0) {
        (void)find_card_address(site, machine, NETWORK_PUBLIC, &route.source);
    }
    return route;
}

/* Returns the other machine whose node receives a packet to this address, or NOBODY. */
static unsigned find_receiver(const struct site *site, unsigned sender, const struct selkie_inet *to) {
    const enum site_network link = find_link(site, sender, to);
    if (link == NETWORK_COUNT || (link == NETWORK_PUBLIC && !site->is_public_shared) ||
        site->machines[sender].cards[link].state == CARD_DROPS) {
        return NOBODY;
    }
    for (unsigned i = 0; i < site->machine_count; i++) {
        const struct site_machine *other = &site->machines[i];
        struct selkie_inet address;
        const bool listens = other->is_running && other->choice.reason != ADDRESS_NONE;
        if (i != sender && listens && other->cards[link].state != CARD_DROPS &&
            find_card_address(site, i, link, &address) && is_same_ip(&address, to)) {
            return i;
        }
    }
    return NOBODY;
}

/* ---- Members ---- */

static const struct selkie_inet *advertised(const struct site *site, unsigned machine) {
    return &site->machines[machine].choice.local.address;
}

static bool is_active(const struct site *site, const struct peer *peer) {
    return peer->heard_ms != 0 && site->now_ms - peer->heard_ms < FAILED_AFTER_MS;
}

static bool is_alone(const struct site *site, unsigned machine) {
    for (unsigned i = 0; i < site->machine_count; i++) {
        if (is_active(site, &site->machines[machine].peers[i])) {
            return false;
        }
    }
    return true;
}

bool site_lists_all(const struct site *site, unsigned machine) {
    for (unsigned i = 0; i < site->machine_count; i++) {
        const struct peer *peer = &site->machines[machine].peers[i];
        if (i != machine && !(is_active(site, peer) && is_same_ip(&peer->address, advertised(site, i)))) {
            return false;
        }
    }
    return true;
}

static void hear(struct site *site, unsigned listener, unsigned speaker) {
    site->machines[listener].peers[speaker] = (struct peer){*advertised(site, speaker), site->now_ms};
}

static void gossip(struct site *site, unsigned listener, unsigned speaker) {
    hear(site, listener, speaker);
    for (unsigned i = 0; i < site->machine_count; i++) {
        const struct peer *told = &site->machines[speaker].peers[i];
        struct peer *known = &site->machines[listener].peers[i];
        if (i != listener && is_active(site, told) && told->heard_ms > known->heard_ms) {
            *known = *told;
        }
    }
}

/* Members send to advertised addresses only. A packet that gets no reply still announces a new address. */
static void probe(struct site *site, unsigned sender, const struct selkie_inet *to) {
    const unsigned receiver = find_receiver(site, sender, to);
    if (receiver == NOBODY || !is_same_ip(to, advertised(site, receiver))) {
        return;
    }
    if (find_receiver(site, receiver, advertised(site, sender)) == sender) {
        gossip(site, receiver, sender);
        gossip(site, sender, receiver);
    } else if (!is_same_ip(&site->machines[receiver].peers[sender].address, advertised(site, sender))) {
        hear(site, receiver, sender);
    }
}

/* ---- Facts ---- */

struct gathered {
    struct address_facts facts;
    struct local_address interfaces[NETWORK_COUNT];
};

static unsigned count_seeds(const struct site *site, unsigned machine) {
    return machine == 0 && site->has_first_no_seeds ? 0 : site->seed_count;
}

static struct seed_facts describe_seed(const struct site *site, unsigned machine, unsigned seed) {
    const struct site_machine *self = &site->machines[machine];
    const struct selkie_inet address = site_address(site, seed, site->seed_network);
    const bool is_listed = is_same_ip(&self->peers[seed].address, &address);
    struct seed_facts facts = {.route = find_route(site, machine, &address), .address_count = 1};
    facts.is_self = seed == machine && is_same_ip(&facts.route.source, &address);
    facts.is_member = is_active(site, &self->peers[seed]) && (is_listed || self->has_seed_answered[seed]);
    facts.is_silent = !facts.is_self && !facts.is_member && site->now_ms > self->started_ms;
    facts.is_advertised = facts.is_self || (is_listed && self->peers[seed].heard_ms != 0);
    return facts;
}

/* Of the addresses of a name, the node prefers one that another member advertises. */
static void merge_seeds_into_name(struct address_facts *facts) {
    struct seed_facts name = facts->seeds[0];
    for (size_t i = 1; i < facts->seed_count; i++) {
        const struct seed_facts *seed = &facts->seeds[i];
        name.is_member |= seed->is_member;
        if (seed->is_advertised && !seed->is_self) {
            name.route = seed->route;
            name.is_advertised = true;
        }
    }
    name.address_count = facts->seed_count;
    name.is_self = false;
    name.is_silent = !name.is_member;
    facts->seeds[0] = name;
    facts->seed_count = 1;
}

static void gather_machine(const struct site *site, unsigned machine, struct gathered *gathered) {
    static const char *const names[NETWORK_COUNT] = {"eth0", "eth1", "wg0"};
    const struct selkie_inet outside = make_ipv4((uint8_t[]){192, 0, 2}, 1);
    struct address_facts *facts = &gathered->facts;
    *gathered = (struct gathered){.facts = {.now_ms = site->now_ms, .interfaces = gathered->interfaces}};
    for (enum site_network network = 0; network < NETWORK_COUNT; network++) {
        struct local_address *local = &gathered->interfaces[facts->interface_count];
        if (find_card_address(site, machine, network, &local->address)) {
            local->prefix_bits = network == NETWORK_VPN ? ADDRESS_BITS : ADDRESS_BITS - 8;
            memcpy(local->interface_name, names[network], strlen(names[network]));
            facts->interface_count++;
        }
    }
    facts->default_routes[0] = find_route(site, machine, &outside);
    facts->home = find_route(site, machine, &site->machines[machine].choice.home.address);
}

static void gather(const struct site *site, unsigned machine, struct gathered *gathered) {
    struct address_facts *facts = &gathered->facts;
    gather_machine(site, machine, gathered);
    facts->searches_lan = site->searches_lan;
    for (unsigned i = 0; i < count_seeds(site, machine); i++) {
        facts->seeds[facts->seed_count++] = describe_seed(site, machine, i);
    }
    if (site->has_one_name && facts->seed_count > 1) {
        merge_seeds_into_name(facts);
    }
    for (unsigned i = 0; i < site->machine_count; i++) {
        const struct peer *peer = &site->machines[machine].peers[i];
        facts->knows_members |= peer->heard_ms != 0;
        if (is_active(site, peer)) {
            facts->members[facts->member_count++] = find_route(site, machine, &peer->address);
        }
    }
}

/* ---- The host, as in advertise.c ---- */

static void choose(struct site *site, unsigned machine, const struct address_facts *facts) {
    struct site_machine *self = &site->machines[machine];
    const struct address_choice choice = address_choose(&self->choice, facts);
    if (site->prints_moves && !is_same_ip(&choice.local.address, advertised(site, machine))) {
        char text[SELKIE_INET_TEXT_SIZE];
        printf("%4u s: machine %u advertises %s\n", (unsigned)(site->now_ms / 1000), machine,
               selkie_inet_format(&choice.local.address, text));
    }
    self->choice = choice;
    self->has_notice =
        address_find_conflicting_source(&choice, facts) != NULL || address_find_other_network(&choice, facts) != NULL;
    home_note_write(self->note, &choice);
    if (facts->knows_members) {
        self->former = choice.local.address;
    }
}

/* Returns false if the node ignores the request. */
static bool report_contact(struct site *site, unsigned machine, enum contact_kind kind,
                           const struct selkie_inet *address, const struct selkie_inet *source) {
    struct site_machine *self = &site->machines[machine];
    struct gathered gathered;
    if (self->choice.is_in_use && !address_awaits_contact_at_home(&self->choice)) {
        return true;
    }
    gather(site, machine, &gathered);
    gathered.facts.contact_kind = kind;
    gathered.facts.contact = find_route(site, machine, address);
    gathered.facts.contact_source = find_route(site, machine, source);
    choose(site, machine, &gathered.facts);
    self->check_at_ms = site->now_ms + CHECK_SOON_MS;
    return !self->choice.ignores_contact;
}

/* Sends a Who, and joins after the Me. Returns false if there is no reply. */
static bool ask(struct site *site, unsigned machine, struct selkie_inet to) {
    const unsigned other = find_receiver(site, machine, &to);
    const struct route route = find_route(site, machine, &to);
    if (other == NOBODY || !report_contact(site, other, CONTACT_REQUEST, &route.source, &route.source)) {
        return false;
    }
    (void)report_contact(site, machine, CONTACT_REPLY, advertised(site, other), &to);
    probe(site, machine, advertised(site, other));
    return true;
}

static void search_lan(struct site *site, unsigned machine) {
    for (enum site_network network = 0; network < NETWORK_VPN; network++) {
        for (unsigned i = 0; i < site->machine_count; i++) {
            struct selkie_inet address;
            if (find_card_address(site, i, network, &address)) {
                (void)ask(site, machine, address);
            }
        }
    }
}

static void probe_seeds(struct site *site, unsigned machine) {
    for (unsigned i = 0; i < count_seeds(site, machine); i++) {
        (void)ask(site, machine, site_address(site, i, site->seed_network));
    }
    if (site->searches_lan) {
        search_lan(site, machine);
    }
}

static void check(struct site *site, unsigned machine) {
    struct site_machine *self = &site->machines[machine];
    struct gathered gathered;
    const struct address_facts *facts = &gathered.facts;
    gather(site, machine, &gathered);
    choose(site, machine, facts);
    const struct address_choice choice = self->choice;
    self->check_at_ms = site->now_ms + (address_is_assigned(&choice, facts) ? CHECK_MS : CHECK_SOON_MS);
    for (size_t i = 0; i < facts->member_count; i++) {
        if (address_needs_contact(&choice, facts, &facts->members[i])) {
            self->check_at_ms = site->now_ms + CHECK_SOON_MS;
            (void)ask(site, machine, facts->members[i].to);
        }
    }
    if (address_is_testing_home(&choice, facts)) {
        self->check_at_ms = site->now_ms + CHECK_SOON_MS;
        probe_seeds(site, machine);
    }
}

void site_start(struct site *site, unsigned machine) {
    struct site_machine *self = &site->machines[machine];
    const struct selkie_inet *former = selkie_inet_port(&self->former) != 0 ? &self->former : NULL;
    struct gathered gathered;
    self->is_running = true;
    self->started_ms = self->check_at_ms = site->now_ms;
    self->choice = (struct address_choice){.reason = ADDRESS_NONE};
    gather_machine(site, machine, &gathered);
    self->choice = address_choose(&self->choice, &gathered.facts);
    self->choice.home = home_note_read(self->note, former);
    gather_machine(site, machine, &gathered);
    gathered.facts.former = former;
    choose(site, machine, &gathered.facts);
}

void site_crash(struct site *site, unsigned machine) {
    struct site_machine *self = &site->machines[machine];
    self->is_running = false;
    for (unsigned i = 0; i < site->machine_count; i++) {
        self->peers[i].heard_ms = 0;
        self->has_seed_answered[i] = false;
    }
    if (!site->has_snapshots) {
        memset(self->peers, 0, sizeof self->peers);
        memset(&self->former, 0, sizeof self->former);
    }
}

/* ---- The node ---- */

static void ask_seeds(struct site *site, unsigned machine) {
    for (unsigned i = 0; i < count_seeds(site, machine); i++) {
        if (!describe_seed(site, machine, i).is_member) {
            const bool has_answered = ask(site, machine, site_address(site, i, site->seed_network));
            site->machines[machine].has_seed_answered[i] = has_answered;
        }
    }
}

static void run_node(struct site *site, unsigned machine) {
    struct site_machine *self = &site->machines[machine];
    const uint64_t age_s = (site->now_ms - self->started_ms) / 1000;
    const bool is_joining = age_s % ASK_SEEDS_S == 0 && is_alone(site, machine);
    if (age_s % ASK_SEEDS_S == 0) {
        ask_seeds(site, machine);
    }
    if (site->searches_lan && (is_joining || age_s % SEARCH_LAN_S == 0)) {
        search_lan(site, machine);
    }
    for (unsigned i = 0; i < site->machine_count; i++) {
        const struct peer peer = self->peers[i];
        if (is_active(site, &peer)) {
            probe(site, machine, &peer.address);
        } else if (is_joining || (peer.heard_ms != 0 && age_s % ASK_FAILED_S == 0)) {
            (void)ask(site, machine, peer.address);
        }
    }
}

void site_step(struct site *site) {
    for (unsigned i = 0; i < site->machine_count; i++) {
        const struct site_machine *machine = &site->machines[i];
        if (machine->is_running && site->now_ms >= machine->check_at_ms) {
            check(site, i);
        }
        if (machine->is_running && machine->choice.reason != ADDRESS_NONE) {
            run_node(site, i);
        }
    }
    site->now_ms += 1000;
}
