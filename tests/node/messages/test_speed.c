/* How fast channels are, on simulated lines with real limits. bench/line measures more cases, and for longer. */
#include "common/line.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const struct line_load one_stream = {.senders = 1, .size = 1024};

/* Two members, and a queue that holds the bandwidth-delay product. */
static struct line_options line_of(unsigned mbit, uint64_t rtt_us) {
    return (struct line_options){.members = 2,
                                 .seed = 1,
                                 .rtt_us = rtt_us,
                                 .mbit = mbit,
                                 .queue_bytes = (unsigned)(mbit * rtt_us / 8),
                                 .is_plaintext = true};
}

/* ---- The start of a channel ---- */

/* Rules: P34.29 */
static void the_first_messages_after_a_join_do_not_stall(void **state) {
    (void)state;
    for (unsigned seed = 1; seed <= 10; seed++) {
        assert_in_range(line_first_messages(1, seed, seed % 2 == 0), 1, SELKIE_MS(20));
    }
    assert_in_range(line_first_messages(20, 1, true), 1, SELKIE_MS(700)); /* gossip must tell the receivers first */
}

/* Rules: P34.23 */
static void a_delayed_ack_is_not_taken_for_a_loss(void **state) {
    struct line_options options = line_of(100, SELKIE_MS(20));
    (void)state;
    options.read_us = SELKIE_MS(4);
    line_init(&options);
    assert_int_equal(line_stream(&one_stream, SELKIE_MS(500)).retransmits, 0);
    line_free();
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_messages_after_a_join_do_not_stall),
        cmocka_unit_test(a_delayed_ack_is_not_taken_for_a_loss),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
