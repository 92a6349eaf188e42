/* The home in the snapshot. Later versions have to read these samples. */
#include "uv/home_note.h"

#include "common/test.h"

#define IP_OF_HOME 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 0, 0, 2

static const struct selkie_inet private_address = {.ip = {IP_OF_HOME}, .port = {0, 1}};
static const struct selkie_inet public_address = {.ip = {[10] = 0xff, 0xff, 198, 51, 100, 2}, .port = {0x1f, 0x0a}};

static void check_written(struct address_choice choice, const uint8_t expected[HOME_NOTE_SIZE]) {
    uint8_t note[HOME_NOTE_SIZE];
    home_note_write(note, &choice);
    assert_memory_equal(note, expected, sizeof note);
}

/* The node was at its public address when it stored the snapshot. */
static void check_read(const uint8_t note[HOME_NOTE_SIZE], const struct selkie_inet *address, enum home_proof proof) {
    const struct home home = home_note_read(note, &public_address);
    assert_true(selkie_inet_same_address(&home.address, address));
    assert_int_equal(home.proof, proof);
}

/* Rules: P33.17 */
TEST(a_home_is_kept_without_its_proof) {
    static const uint8_t note[HOME_NOTE_SIZE] = {2, IP_OF_HOME, 0, 1};
    check_written((struct address_choice){.reason = ADDRESS_TO_SEEDS,
                                          .home = {.address = private_address, .proof = PROOF_BY_SEEDS}},
                  note);
    check_read(note, &private_address, PROOF_NONE);
}

/* Rules: P33.17 */
TEST(a_home_is_kept_with_its_prefix_length) {
    static const uint8_t note[HOME_NOTE_SIZE] = {2, IP_OF_HOME, 0, 1, 120};
    const struct home home = {.address = private_address, .prefix_bits = IPV4_PREFIX_BITS + 24};
    check_written((struct address_choice){.reason = ADDRESS_TO_SEEDS, .home = home}, note);
    assert_int_equal(home_note_read(note, &public_address).prefix_bits, home.prefix_bits);
}

TEST(the_former_address_replaces_a_home_that_was_not_stored_yet) {
    static const uint8_t note[HOME_NOTE_SIZE] = {2};
    check_written((struct address_choice){.reason = ADDRESS_TO_SEEDS}, note);
    check_read(note, &public_address, PROOF_NONE);
}

TEST(the_address_of_an_older_version_is_inherited_across_restarts) {
    static const uint8_t none[HOME_NOTE_SIZE], note[HOME_NOTE_SIZE] = {3, IP_OF_HOME, 0, 1};
    check_read(none, &public_address, PROOF_INHERITED);
    check_written((struct address_choice){.reason = ADDRESS_OF_SNAPSHOT,
                                          .home = {.address = private_address, .proof = PROOF_INHERITED}},
                  note);
    check_read(note, &private_address, PROOF_INHERITED);
}

TEST(a_given_address_is_no_home) {
    static const uint8_t note[HOME_NOTE_SIZE] = {1};
    check_written((struct address_choice){.reason = ADDRESS_GIVEN}, note);
    check_read(note, &(struct selkie_inet){.port = {0}}, PROOF_NONE);
}

TEST(a_node_that_had_no_members_has_no_home) {
    static const uint8_t note[HOME_NOTE_SIZE] = {3, IP_OF_HOME, 0, 1};
    const struct home home = home_note_read(note, NULL);
    assert_int_equal(selkie_inet_port(&home.address), 0);
    assert_int_equal(home.proof, PROOF_NONE);
}
