/* Where the fields of public structs are. A program and a library of different versions meet in memory, so that no
 * field may ever move: a new one takes the place of a reserved one, or goes to the end of a struct that nothing else
 * holds. Add a line for it then, and change none. */
#include <string.h>

#include "common/test.h"

#include "selkie/codec.h"
#include "selkie/queue.h"
#include "selkie/sim.h"

#include "fixture.h"

/* Pointers are smaller elsewhere, and all follows from that. */
#define ON_64_BITS(holds) _Static_assert(sizeof(void *) != 8 || (holds), #holds)
#define AT(type, field, offset) ON_64_BITS(offsetof(struct type, field) == (offset))
#define SIZE(type, size) ON_64_BITS(sizeof(struct type) == (size))

/* Structs that others hold, or that stand in arrays: their size is fixed. */
AT(selkie_member, identity, 8);
AT(selkie_member, accuser, 16);
AT(selkie_member, incarnation, 24);
AT(selkie_member, state, 26);
AT(selkie_member, flags, 27);
AT(selkie_member, slot, 28);
AT(selkie_member, reserved_pointers, 32);
AT(selkie_member, reserved_numbers, 48);
SIZE(selkie_member, 80);

AT(selkie_periodic, members, 8);
SIZE(selkie_periodic, 16);
SIZE(selkie_timer, 24);
SIZE(selkie_field, 4);

/* Structs that hold them: what comes after stays. */
AT(selkie_notification, probe_number, 12);
AT(selkie_notification, member, 16);
AT(selkie_notification, old_identity, 96);
AT(selkie_notification, header, 104);

AT(selkie_config, periodic_announce, 48);
AT(selkie_config, periodic_announce_to_down_members, 64);
AT(selkie_config, periodic_gossip, 80);
AT(selkie_config, observe, 96);
AT(selkie_config, adapt_multiplier, 107);
AT(selkie_config, repair, 109);
AT(selkie_config, confirmed_down_after_us, 112);
AT(selkie_config, refusal_checks, 122);
AT(selkie_config, reserved_pointers, 128);
SIZE(selkie_config, 192);

AT(selkie_header, peer, 24);
AT(selkie_header, source_incarnation, 32);
AT(selkie_header, flags, 36);

AT(selkie_queue_item, timer, 48);
AT(selkie_queue_item, delay_us, 72);

/* Structs with room for 32 messages and 32 errors. */
#define AFTER_SIZE 8
#define AFTER_MESSAGES (AFTER_SIZE + 32 * 4 * 8)
#define AFTER_ERRORS (AFTER_MESSAGES + 32 * 8)
AT(selkie_stats, ping_sent, AFTER_SIZE);
AT(selkie_stats, nack_received_bytes, AFTER_SIZE + (11 * 4 + 3) * 8);
AT(selkie_stats, error_data_too_big, AFTER_MESSAGES);
AT(selkie_stats, error_unknown_member, AFTER_MESSAGES + 17 * 8);
AT(selkie_stats, packets_not_for_us, AFTER_ERRORS);
AT(selkie_stats, pauses, AFTER_ERRORS + 31 * 8);
AT(selkie_stats, broadcasts_dropped, AFTER_ERRORS + 32 * 8);
AT(selkie_stats, repairs, AFTER_ERRORS + 33 * 8);
AT(selkie_stats, packets_of_other_clusters, AFTER_ERRORS + 34 * 8);
AT(selkie_stats, data_refused, AFTER_ERRORS + 37 * 8);

AT(selkie_sim_counters, sent, 24);
AT(selkie_sim_counters, delivered, 24 + 32 * 8);
AT(selkie_sim_counters, violations, 24 + (32 + 19) * 8);

_Static_assert(SELKIE_MESSAGE_COUNT <= SELKIE_MESSAGES_MAX, "there is room for each message");

static bool is_zero(const void *bytes, size_t size) {
    static const unsigned char zero[1024];
    return size <= sizeof zero && memcmp(bytes, zero, size) == 0;
}

ENGINE_TEST(reserved_fields_are_zero) {
    struct fixture *f = *state;
    struct selkie_member member;
    struct selkie_stats stats;
    know(f, "B1@3 suspect");
    memset(&member, 0xa5, sizeof member);
    memset(&stats, 0xa5, sizeof stats);
    assert_true(selkie_find(f->engine, "B1", &member));
    selkie_get_stats(f->engine, &stats);
    assert_true(is_zero(member.reserved_pointers, sizeof member.reserved_pointers));
    assert_true(is_zero(member.reserved_numbers, sizeof member.reserved_numbers));
    assert_true(is_zero(stats.reserved_for_messages, sizeof stats.reserved_for_messages));
    assert_true(is_zero(stats.reserved_for_errors, sizeof stats.reserved_for_errors));
}
