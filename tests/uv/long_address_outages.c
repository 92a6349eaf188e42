/* Random sites of site.h go through random outages, leases and restarts. Once all faults have ended, each member has
 * its former address, lists all others, and has no notice. The model has no routers, no IPv6 and no members of earlier
 * versions.
 *
 *     long_address_outages [--seed NUMBER [COUNT]]    a single seed prints its history */
#include "site.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/seed.h"
#include "common/test.h"

enum {
    FORMING_S = 60,
    FAULTS_S = 240,
    RECOVERY_S = 600, /* `lan` searches twice */
    FAULTS_MAX = 5
};

static uint64_t first_seed = 1, seed_count = 300, random_state;

/* SplitMix64. */
static unsigned draw_below(unsigned bound) {
    uint64_t value = random_state += UINT64_C(0x9e3779b97f4a7c15);
    value = (value ^ value >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    value = (value ^ value >> 27) * UINT64_C(0x94d049bb133111eb);
    return (unsigned)((value ^ value >> 31) % bound);
}

static bool one_in(unsigned count) {
    return draw_below(count) == 0;
}

/* ---- Sites ---- */

static enum site_network draw_network(const struct site *site) {
    enum site_network network;
    do {
        network = draw_below(NETWORK_COUNT);
    } while (!site->has_network[network]);
    return network;
}

static bool do_seeds_leave_choice(const struct site *site) {
    /* For the only seed, its own address without a subnet may be a floating one. */
    const bool may_float = site->seed_count == 1 && site->seed_network == NETWORK_VPN;
    return site->seed_count == 0 || site->has_one_name || site->has_first_no_seeds || may_float;
}

static void draw_site(struct site *site) {
    *site = (struct site){.now_ms = 1000, .has_network[NETWORK_PUBLIC] = true, .prints_moves = seed_count == 1};
    site->machine_count = 3 + draw_below(SITE_MACHINES_MAX - 2);
    site->has_network[NETWORK_PRIVATE] = !one_in(4);
    site->has_network[NETWORK_VPN] = one_in(3);
    site->seed_network = draw_network(site);
    site->seed_count = draw_below(3);
    site->is_public_shared = site->seed_count == 0 || site->seed_network == NETWORK_PUBLIC || !one_in(3);
    site->searches_lan = site->seed_count == 0 || one_in(2);
    site->has_one_name = site->seed_count > 1 && one_in(4);
    site->has_first_no_seeds = site->seed_count == 1 && !site->searches_lan && one_in(2);
    /* Where the seeds leave a choice, only the snapshot knows the home. */
    site->has_snapshots = do_seeds_leave_choice(site) || !one_in(4);
    for (unsigned i = 0; i < site->machine_count; i++) {
        for (enum site_network network = 0; network < NETWORK_COUNT; network++) {
            site->machines[i].cards[network].lease = (uint8_t)(1 + i);
        }
    }
    if (site->prints_moves) {
        printf("%u machines, private %d, VPN %d, shared public %d, lan %d, %u seeds on network %d, one name %d, first "
               "without seeds %d, snapshots %d\n",
               site->machine_count, site->has_network[NETWORK_PRIVATE], site->has_network[NETWORK_VPN],
               site->is_public_shared, site->searches_lan, site->seed_count, site->seed_network, site->has_one_name,
               site->has_first_no_seeds, site->has_snapshots);
    }
}

/* ---- Faults ---- */

struct fault {
    bool is_power_cut; /* otherwise it concerns a card */
    enum site_network network;
    enum card_state state;
    bool ends_with_new_lease;
    unsigned from_s[SITE_MACHINES_MAX], until_s[SITE_MACHINES_MAX]; /* equal: it spares the machine */
};

static struct fault draw_fault(const struct site *site, unsigned from_s) {
    struct fault fault = {.is_power_cut = one_in(3)};
    fault.network = draw_network(site);
    const bool has_dhcp = fault.network != NETWORK_VPN;
    fault.state = CARD_DOWN + draw_below(has_dhcp ? CARD_STRAY_LEASE : CARD_DROPS);
    fault.ends_with_new_lease = has_dhcp && !fault.is_power_cut && one_in(4);
    const bool hits_all = one_in(2);
    const unsigned length_s = 1 + draw_below(one_in(2) ? 10 : 90);
    const unsigned spread_s = one_in(2) ? 3 : 40;
    for (unsigned i = 0; i < site->machine_count; i++) {
        if (hits_all || one_in(2)) {
            fault.from_s[i] = from_s;
            fault.until_s[i] = from_s + length_s + draw_below(spread_s);
        }
    }
    return fault;
}

static void print_fault(const struct site *site, const struct fault *fault) {
    static const char *const states[] = {"works", "is down", "drops packets", "is self-assigned", "has a stray lease"};
    if (fault->is_power_cut) {
        printf("power cut:");
    } else {
        printf("network %d %s%s:", fault->network, states[fault->state],
               fault->ends_with_new_lease ? ", new lease" : "");
    }
    for (unsigned i = 0; i < site->machine_count; i++) {
        printf(" %u-%u s", fault->from_s[i], fault->until_s[i]);
    }
    printf("\n");
}

static void apply_faults(struct site *site, unsigned machine, const struct fault *faults, unsigned count) {
    struct site_machine *self = &site->machines[machine];
    const uint64_t now_s = site->now_ms / 1000;
    bool has_power = true;
    for (enum site_network network = 0; network < NETWORK_COUNT; network++) {
        self->cards[network].state = CARD_WORKS;
    }
    for (const struct fault *fault = faults; fault < faults + count; fault++) {
        const bool lasts = now_s >= fault->from_s[machine] && now_s < fault->until_s[machine];
        const bool has_fixed_address = machine < site->seed_count;
        if (lasts && fault->is_power_cut) {
            has_power = false;
        } else if (lasts) {
            self->cards[fault->network].state = fault->state;
        } else if (now_s == fault->until_s[machine] && fault->ends_with_new_lease && !has_fixed_address) {
            self->cards[fault->network].lease += 10;
        }
    }
    if (has_power && !self->is_running) {
        site_start(site, machine);
    } else if (!has_power && self->is_running) {
        site_crash(site, machine);
    }
}

static void run(struct site *site, unsigned seconds, const struct fault *faults, unsigned count) {
    for (unsigned i = 0; site->prints_moves && i < count; i++) {
        print_fault(site, &faults[i]);
    }
    for (unsigned second = 0; second < seconds; second++) {
        for (unsigned i = 0; i < site->machine_count; i++) {
            apply_faults(site, i, faults, count);
        }
        site_step(site);
    }
}

static void run_faults(struct site *site, bool begins_at_once) {
    struct fault faults[FAULTS_MAX];
    const unsigned count = 1 + draw_below(FAULTS_MAX), now_s = (unsigned)(site->now_ms / 1000);
    for (unsigned i = 0; i < count; i++) {
        const unsigned delay_s = i == 0 && begins_at_once ? 0 : draw_below(FAULTS_S / 3);
        faults[i] = draw_fault(site, now_s + delay_s);
    }
    run(site, FAULTS_S + RECOVERY_S, faults, count);
}

/* ---- Checks ---- */

/* Returns NETWORK_COUNT if the machine advertises none of its regular addresses. */
static enum site_network find_advertised_network(const struct site *site, unsigned machine) {
    enum site_network network = 0;
    for (; network < NETWORK_COUNT; network++) {
        const struct selkie_inet address = site_address(site, machine, network);
        if (local_address_has_ip(&site->machines[machine].choice.local, &address)) {
            break;
        }
    }
    return network;
}

/* Returns what is wrong, or NULL. */
static const char *check_members(const struct site *site, enum site_network expected, bool accepts_notice) {
    bool are_all_back = true;
    for (unsigned i = 0; i < site->machine_count; i++) {
        if (find_advertised_network(site, i) == expected) {
            continue;
        }
        if (!site->machines[i].has_notice) {
            return "a member has another address, and no notice";
        }
        are_all_back = false;
    }
    if (!are_all_back) {
        return accepts_notice ? NULL : "a member has another address";
    }
    for (unsigned i = 0; i < site->machine_count; i++) {
        if (!site_lists_all(site, i)) {
            return "a member does not list all others";
        }
        if (site->machines[i].has_notice) {
            return "a member has a needless notice";
        }
    }
    return NULL;
}

static void run_seeds(const char *(*play)(struct site *)) {
    unsigned failures = 0;
    for (uint64_t seed = first_seed; seed < first_seed + seed_count; seed++) {
        struct site site;
        random_state = seed;
        draw_site(&site);
        const char *wrong = play(&site);
        if (wrong != NULL) {
            print_error("--seed %" PRIu64 ": %s\n", seed, wrong);
            failures++;
        }
    }
    assert_int_equal(failures, 0);
}

/* ---- Tests ---- */

/* A member without a home meets the others through `lan`, and gossip lists a seed before the member's VPN is up. That
 * looks like a home that works, and a VPN that hides it, so the member only gets the notice. */
static bool may_start_before_vpn(const struct site *site) {
    return site->seed_network == NETWORK_VPN && site->searches_lan;
}

static const char *play_running_site(struct site *site) {
    run(site, FORMING_S, NULL, 0);
    const enum site_network former = site->seed_count > 0 ? site->seed_network : NETWORK_PUBLIC;
    if (check_members(site, former, false) != NULL) {
        return "the cluster does not form";
    }
    run_faults(site, false);
    return check_members(site, former, !site->has_snapshots && may_start_before_vpn(site));
}

TEST(after_all_faults_each_member_has_its_former_address) {
    run_seeds(play_running_site);
}

static const char *play_first_boot(struct site *site) {
    if (do_seeds_leave_choice(site)) {
        return NULL; /* nothing says which network is meant */
    }
    run_faults(site, true);
    return check_members(site, site->seed_network, may_start_before_vpn(site));
}

TEST(after_faults_at_the_first_boot_each_member_is_on_the_network_of_its_seeds) {
    run_seeds(play_first_boot);
}

int main(int argc, char **argv) {
    first_seed = shifted_seed(first_seed);
    if (argc >= 3 && strcmp(argv[1], "--seed") == 0) {
        first_seed = strtoull(argv[2], NULL, 0);
        seed_count = argc > 3 ? strtoull(argv[3], NULL, 0) : 1;
    }
    (void)setvbuf(stdout, NULL, _IONBF, 0);
    printf("--seed %" PRIu64 " %" PRIu64 "\n", first_seed, seed_count);
    return tests_run(NULL, NULL);
}
