/* The configuration of an engine, and its presets. selkie/selkie.h includes this file, and defines the terms. */
#ifndef SELKIE_CONFIG_H
#define SELKIE_CONFIG_H

#include <stdbool.h>

#include "selkie/basics.h"

#ifdef __cplusplus
extern "C" {
#endif

/* A periodic task. This struct never changes. */
struct selkie_periodic {
    uint64_t every_us; /* 0: off */
    uint32_t members;  /* fan-out: the number of random members per round; at least 1 if on */
};

/* The bits of selkie_config.observe. Each enables an optional notification. */
enum selkie_observe {
    SELKIE_OBSERVE_DATA_RECEIVED = 1u,
    SELKIE_OBSERVE_DATA_SENT = 2u,
    SELKIE_OBSERVE_PROBE_FAILED = 4u,
    SELKIE_OBSERVE_MEMBER_SUSPECT = 8u,
    SELKIE_OBSERVE_MEMBER_REFUTED = 16u,
    SELKIE_OBSERVE_MEMBER_REMOVED = 32u,
    SELKIE_OBSERVE_MEMBER_ACCUSED = 64u,
    SELKIE_OBSERVE_MEMBER_ADDED_DOWN = 128u,
    SELKIE_OBSERVE_MEMBER_MARKED_LEFT = 256u
};

#define SELKIE_CONFIRMATIONS_MAX 15u /* the limit of suspicion_confirmations */

/* Start from a preset, and change what you need. The fields have no defaults: selkie_new rejects a zero where a number
 * is needed. docs/engine.md lists the fields that are worth changing. If you turn notify_down_members off, lower
 * remove_down_after_us: a member that was wrongly declared down may return only after it was removed. */
struct selkie_config {
    size_t struct_size;
    uint64_t probe_period_us;                 /* interval between two probes by this member */
    uint64_t probe_rtt_us;                    /* timeout of the Ack, after which helpers probe; less than the period */
    uint64_t suspect_to_down_after_us;        /* minimum timeout of a suspicion (but see confirmed_down_after_us) */
    uint64_t remove_down_after_us;            /* how long down members stay in the table, so that partitions can heal */
    uint32_t max_packet_size;                 /* largest packet to send, in bytes. Up to 1,400 are always accepted */
    uint8_t num_indirect_probes;              /* helpers per probe; also the fan-out of selkie_gossip */
    uint8_t max_transmissions;                /* how many times each update is sent; not for member data */
    bool notify_down_members;                 /* notify members that we consider down, so that they can rejoin */
    struct selkie_periodic periodic_announce; /* request members that gossip missed */
    struct selkie_periodic periodic_announce_to_down_members; /* check whether down members are back */
    struct selkie_periodic periodic_gossip;                   /* send queued updates, and pace member data */
    uint32_t observe;                                         /* of enum selkie_observe: optional notifications */

    /* Lifeguard (Dadgar, Phillips, Currey 2017) avoids false failures: a member that is slow itself waits longer before
     * it accuses others, and a suspicion lasts longer unless others confirm it. 0 turns each part off.
     *   awareness_max            the maximum of selkie_awareness. Probe periods and timeouts grow to at most
     *                            awareness_max + 1 times their configured length. The paper uses 8
     *   suspicion_max_factor     a suspicion with a single accuser lasts this many times as long as
     *                            suspect_to_down_after_us. The paper uses 6
     *   suspicion_confirmations  the number of further accusers that shorten a suspicion to suspect_to_down_after_us;
     *                            at most SELKIE_CONFIRMATIONS_MAX. The paper uses 3. With fewer than
     *                            suspicion_confirmations + 2 other active members, every suspicion lasts for
     *                            suspect_to_down_after_us
     *   suspects_hear_first      a Ping to a suspect carries the suspicion, so that the suspect can refute it
     * Confirmations need packets that are large enough for an accuser: see "Small links" in docs/firmware.md.
     *
     * With awareness_max and without refutable_down, the engine asks its helpers for nacks. The plain build sends none,
     * so beside such members the engine would blame its own network, and probe more slowly. */
    uint8_t awareness_max;
    uint8_t suspicion_max_factor;
    uint8_t suspicion_confirmations;
    bool suspects_hear_first;

    uint8_t broadcast_share_percent; /* space reserved in each packet for queued broadcasts; 0 to 100 */
    bool announce_while_idle;        /* keep announcing to down members while no active member is known */
    bool reconnect_at_once;          /* ACTIVE follows REJOIN immediately if active members are known */

    /* Unless this is 0, the engine adapts max_transmissions and suspect_to_down_after_us to the number of active
     * members, with the formulas of the presets below. The value replaces the factor 4 or 6 in the formula of
     * suspect_to_down_after. Adaptation stops when selkie_set_config changes either of the two fields. */
    uint8_t adapt_multiplier;

    /* Both need a codec with SELKIE_CAN_SYNC and do nothing without it. They cannot change while the engine runs. Turn
     * them off only to share a cluster with foca. Without `repair`, a new member can need 20 minutes or more to learn
     * of 1,000 others, instead of under a second (`selkie sim --members 1001 --join 1@10s --set repair=no --duration
     * 30m`). With `repair`, each broadcast is sent at least 20 times, whatever max_transmissions is. */
    bool refutable_down; /* a live member that was declared down can refute it: partitions heal by themselves */
    bool repair;         /* members compare digests, and exchange what gossip missed */

    /* Faster detection of crashes, within seconds. It needs refutable_down, suspicion_confirmations, and a codec with
     * SELKIE_CAN_ACCUSER.
     *   confirmed_down_after_us  a suspicion with all its confirmations expires early, after this time, unless the
     *                            suspect shows a sign of life. So it is also how long a member may be silent, whatever
     *                            the other timeouts are. 0: off
     *   confirmed_most_percent   no suspicion expires early while more than this percentage of the members are suspect
     *                            or have just failed, because the network may be at fault; 0 to 100
     *   neighbour_probes         this many probes in a row go to a fixed neighbour, and then one to another member.
     *                            With early expiry, that neighbour also gets new updates first. 0: off
     *   refusal_checks           this many members check a new suspect immediately: see selkie_unreachable. 0: off */
    uint64_t confirmed_down_after_us;
    uint8_t confirmed_most_percent;
    uint8_t neighbour_probes;
    uint8_t refusal_checks;
};

/* Fill *config with a preset: `lan` for a local network, `wan` for slower ones, `simple` for clusters with foca.
 * `expected_members` is n in the table. With adapt_multiplier, it sets only the initial values. With SELKIE_PLAIN, the
 * fields from awareness_max on are off in all presets, and an engine without a configuration expects 100 members.
 *
 *   field                              simple  lan(n)                         wan(n)
 *   probe_period                       1.5 s   1 s                            2 s
 *   probe_rtt                          500 ms  500 ms                         1 s
 *   num_indirect_probes                3       5                              5
 *   max_transmissions                  10      floor(4 log10(n+1)), min. 6    the same
 *   suspect_to_down_after              3 s     4 max(1, log10 n) periods      6 max(1, log10 n) periods
 *   remove_down_after                  24 h    24 h                           24 h
 *   max_packet_size                    1400    1400                           1232
 *   notify_down_members                no      yes                            yes
 *   periodic_announce                  off     30 s, 1 member                 60 s, 2
 *   periodic_announce_to_down_members  off     65 s, 2                        125 s, 3
 *   periodic_gossip                    off     200 ms, 3                      500 ms, 4
 *   awareness_max                      off     8                              8
 *   suspicion_max_factor               off     6                              6
 *   suspicion_confirmations            off     3                              3
 *   suspects_hear_first                no      yes                            yes
 *   broadcast_share_percent            0       25                             25
 *   announce_while_idle                no      yes                            yes
 *   reconnect_at_once                  no      yes                            yes
 *   adapt_multiplier                   off     4                              6
 *   refutable_down                     no      yes                            yes
 *   repair                             no      yes                            yes
 *   confirmed_down_after               off     5 s                            10 s
 *   confirmed_most_percent             0       2                              2
 *   neighbour_probes                   off     1                              1
 *   refusal_checks                     off     12                             12 */
#define selkie_config_simple(config) selkie_config_simple_((config), sizeof *(config))
#define selkie_config_lan(config, expected_members) selkie_config_lan_((config), sizeof *(config), (expected_members))
#define selkie_config_wan(config, expected_members) selkie_config_wan_((config), sizeof *(config), (expected_members))
SELKIE_API void selkie_config_simple_(struct selkie_config *config, size_t struct_size);
SELKIE_API void selkie_config_lan_(struct selkie_config *config, size_t struct_size, uint32_t expected_members);
SELKIE_API void selkie_config_wan_(struct selkie_config *config, size_t struct_size, uint32_t expected_members);

/* Returns NULL if `config` is valid, or a static error message: the first bad field and its limits. */
SELKIE_API const char *selkie_config_validate(const struct selkie_config *config);

#ifdef __cplusplus
}
#endif
#endif
