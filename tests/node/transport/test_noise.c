/* The vector of Noise_IX_25519_ChaChaPoly_SHA256 is from cacophony (https://github.com/haskell-cryptography/cacophony),
 * which is in the public domain. */
#include "node/transport/pairwise/noise.h"

#include <sodium.h>
#include <string.h>

#include "common/test.h"

struct bytes {
    unsigned char bytes[128];
    size_t size;
};

static struct bytes from_hex(const char *hex) {
    struct bytes result;
    assert_int_equal(sodium_hex2bin(result.bytes, sizeof result.bytes, hex, strlen(hex), NULL, &result.size, NULL), 0);
    return result;
}

static struct noise_bytes view(const struct bytes *bytes) {
    return (struct noise_bytes){bytes->bytes, bytes->size};
}

static struct side {
    struct bytes static_secret, ephemeral_secret, payload, message;
    unsigned char static_key[NOISE_KEY_SIZE];
    struct noise_party party;
    struct noise_keys keys;
} initiator, responder;

static void init_side(struct side *side, const char *static_secret, const char *ephemeral_secret, const char *payload,
                      const char *message) {
    *side = (struct side){.static_secret = from_hex(static_secret),
                          .ephemeral_secret = from_hex(ephemeral_secret),
                          .payload = from_hex(payload),
                          .message = from_hex(message)};
    crypto_scalarmult_base(side->static_key, side->static_secret.bytes);
    side->party = (struct noise_party){{{(const unsigned char *)"John ", 5}, {(const unsigned char *)"Galt", 4}},
                                       side->static_secret.bytes,
                                       side->static_key,
                                       side->ephemeral_secret.bytes};
}

static int load_vector(void **state) {
    (void)state;
    assert_true(sodium_init() >= 0);
    init_side(&initiator, "e61ef9919cde45dd5f82166404bd08e38bceb5dfdfded0a34c8df7ed542214d1",
              "893e28b9dc6ca8d611ab664754b8ceb7bac5117349a4439a6b0569da977c464a", "4c756477696720766f6e204d69736573",
              "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c79446bc3822a2aa7f4e6981d6538692b3cdf3e6d"
              "f9eea6ed269eb41d93c22757b75a4c756477696720766f6e204d69736573");
    init_side(&responder, "4a3acbfdb163dec651dfa3194dece676d437029c62a408b4c5ea9114246e4893",
              "bbdb4cdbd309f1a1f2e1456967fe288cadd6f712d65dc7b7793d5e63da6b375b", "4d757272617920526f746862617264",
              "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f144808843db451ba0cc81ba55f01e5aeb04e3748f3373"
              "44ed2a494219a3fae8ef756f95054f06f10bbe3e8a27bdf263fc314e16c300bf822646c34d35641d9635ea993c4694966ab7"
              "21281c5093bc5d3831bf0a");
    return 0;
}

static bool responder_answers(struct bytes *second) {
    second->size = NOISE_SECOND_OVERHEAD + responder.payload.size;
    return noise_write_second(&responder.party, view(&initiator.message), view(&responder.payload), second->bytes,
                              &responder.keys);
}

static bool initiator_accepts(const struct bytes *second) {
    unsigned char remote_static[NOISE_KEY_SIZE], payload[sizeof second->bytes];
    if (!noise_read_second(&initiator.party, view(&initiator.message), view(second), remote_static, payload,
                           &initiator.keys)) {
        return false;
    }
    assert_memory_equal(remote_static, responder.static_key, NOISE_KEY_SIZE);
    assert_memory_equal(payload, responder.payload.bytes, responder.payload.size);
    return true;
}

/* The vector's first transport message in one direction, which shows the key of Split. */
static void assert_key_encrypts(const unsigned char *key, const char *plaintext_hex, const char *ciphertext_hex) {
    const struct bytes plaintext = from_hex(plaintext_hex), expected = from_hex(ciphertext_hex);
    const unsigned char nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES] = {0};
    unsigned char ciphertext[sizeof expected.bytes];
    crypto_aead_chacha20poly1305_ietf_encrypt(ciphertext, NULL, plaintext.bytes, plaintext.size, NULL, 0, NULL, nonce,
                                              key);
    assert_memory_equal(ciphertext, expected.bytes, expected.size);
}

/* Rules: P40.1 */
TEST_WITH(both_sides_produce_the_test_vector, load_vector, NULL) {
    struct bytes written;
    noise_write_first(&initiator.party, view(&initiator.payload), written.bytes);
    assert_memory_equal(written.bytes, initiator.message.bytes, initiator.message.size);
    assert_true(responder_answers(&written));
    assert_int_equal(written.size, responder.message.size);
    assert_memory_equal(written.bytes, responder.message.bytes, written.size);
    assert_true(initiator_accepts(&responder.message));
    assert_key_encrypts(initiator.keys.send, "462e20412e20486179656b",
                        "90a3ae2a6f1c0f3c2b7a81c5ddfb3a068376a18b9267745459497b");
    assert_key_encrypts(responder.keys.send, "4361726c204d656e676572",
                        "a54a54e469da6914ec8edeb1f2c1fc7434ab6a4834a0736b34fd9e");
    assert_memory_equal(initiator.keys.send, responder.keys.receive, NOISE_KEY_SIZE);
    assert_memory_equal(initiator.keys.receive, responder.keys.send, NOISE_KEY_SIZE);
}

TEST_WITH(a_changed_or_cut_second_message_is_refused, load_vector, NULL) {
    for (size_t i = 0; i < responder.message.size; i++) {
        struct bytes changed = responder.message, cut = responder.message;
        changed.bytes[i] ^= 1;
        cut.size = i;
        assert_false(initiator_accepts(&changed));
        assert_false(initiator_accepts(&cut));
    }
    assert_true(initiator_accepts(&responder.message));
}

/* The first message is plaintext, so this is what protects the initiator's address and ID. */
TEST_WITH(the_answer_to_a_changed_first_message_is_refused, load_vector, NULL) {
    struct bytes second;
    for (size_t i = 0; i < initiator.message.size; i++) {
        initiator.message.bytes[i] ^= 1;
        assert_true(responder_answers(&second));
        initiator.message.bytes[i] ^= 1;
        assert_false(initiator_accepts(&second));
    }
}

TEST_WITH(keys_of_low_order_are_refused, load_vector, NULL) {
    const struct bytes order_8 = from_hex("e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800");
    const struct bytes first = initiator.message;
    struct bytes second;
    for (size_t at = 0; at <= NOISE_KEY_SIZE; at += NOISE_KEY_SIZE) {
        memcpy(initiator.message.bytes + at, order_8.bytes, NOISE_KEY_SIZE);
        assert_false(responder_answers(&second));
        initiator.message = first;
    }
    responder.party.static_key = order_8.bytes;
    assert_true(responder_answers(&second));
    assert_false(initiator_accepts(&second));
}
