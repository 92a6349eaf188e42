/* Datagrams that a member with a credential sent in version 0.4. The recording never changes.
 *
 * web-1 joined db-1, revoked old-1, and sent an event. All random bytes of db-1 were 7, so a new db-1 derives the same
 * session from the Hello, in whichever order it draws them. */
#include "selkie/node.h"

#include <sodium.h>
#include <string.h>

#include "common/test.h"

static const char *const recording[] = {
    "04b4c72df6e4b3ab090dbe3d446dc3a21dbb324aea9b9fd475cd4ffc93900c920a416bbb58b92fc23f2f70423579eeaa33ff2289872c2a03"
    "c1e9c724b5dbbba159dfd372f3f4c2355572dca122da36193d31a9f51843f93d6916f27d16a205b581556d58a7ad100ecc85c779e0c5ca63"
    "f00055ae20ec5697c22f3233f8f54844c0f4bee37b2b3b438209eeb06ff46ff5f4cbe9cba90cde0252f261532d13398a58cf296a4229505d"
    "ecc68de0de9b89ac219e111333ea440f066bdc28724a0807151fbe22de97d6a91297e5f840c52f104665e1a74b9a0b58367fcc241378eda2"
    "ffd27338dd40b0c23b0ded26c45e1339c32d6688c60f6a7a72a5c4059ac493b3f0e0049a81fc3c7f29e6f78b27b5c6333d4e9f239e7c79c4"
    "8f991ab108e3621827a8936b18810323a1ac1825a11540c028cf8fb97ca4c952e7f475e8e77359a8f5db719560ca772035a11d544411d5a1"
    "2f6be054989ee507ae2636987815405f0fe76e06de2a22",
    "050707070720957f4c060000000000000032f8c4715e181633360386de779ea1a742c1e8f6175c0f49cf22c5c6b785e7c4cdf56cdcfe5801"
    "e0998cfdadc5ad8ced516ed4143ec83396455a890cee0b24ecabb5c6dcc765d8d6eda042f38d0c1490c6f4df39ca6279134981cd7d61dc91"
    "ac554df9aa414f4f47e36992e7c37074d25655be",
    "050707070720957f4c0c00000000000000e054dd91e3315b081e66e911eebd72f79fe312ecc2eda0a88863ae1345a827ebdfd346d9a4df81"
    "14ef99e6fbcc77502076d0b63ff3e4038e6981912c78a6bc07a72a64a35157502065e884de1c9739264f42065ebf094dc9612496d0a45489"
    "00807015857655cb538666ffcb574f05d5b2622c4a029f18e6c91ba2c731604855cc49c4418a5ba8e4d1e512f847d22b75077ec96bbf23a4"
    "eb2477103c23812c544e66f8e398ec25e9db3ba2c83510944b2912bdd14598fced0371859a0e848970b62411b2607edc274f57dcbd4bdfc5"
    "76e1548e9a78015c6f06605da0d2c32711d887508765d7c997dfba723a662cb6231a043d34975b6b2702f3b3477d8b846e43fd67d0ba9a6c"
    "20e0279552c4564238bdf79c4a2fa668dbe0474b6ccdbc5ea105f6f0b28a9db1284aa0ab5e5fa72997e38946a344a8e42d618396c3562ec2"
    "6b1a",
    "050707070720957f4c160000000000000048ef3dfa709211bcec2b22941425d631f86f40fe467dc0a52910a44cdac4066568cec1ab083591"
    "22e9dcf777fdd7d1941e1580fcb6aef41f7af65d40660c9d88102402c684caa0cbf3a180406bfedff0b568644bcce94487cac1a3095bb533"
    "73f0632333c2ba1e991a33f15e8e3751a0c1f681e066761bd60cf1b3ae66f61d172949f444bb92330e2ae0cf4df3a5c3e87339e14c212b82"
    "08ad4a667d67c2a5fccecb604526fc30c7ebf516be5282c8800905e86376dbcc48564b7640eda2065f036566839736d9deb9a433c9011bfd"
    "6997841ee100b387af068121263871399171ef6c1f21ba3e17b8b3126c172550f3b4aef6f986ffdbba0c60d969277c9e00901125f12cb955"
    "59dbd129715ab28ec1f65f4c3aaba8951a67ec2b2491c4af47f15e6c1c6851901c012c916d88168024359a3e9a451dc253020b1a843bc1b8"
    "d75c409fceb8f237b360a9858cf58741e88cc847c642f38d949a1adfa1e8ae44",
};

static uint64_t now_us = SELKIE_S(1);
static unsigned events;

static uint64_t read_clock(void *ctx) {
    (void)ctx;
    return now_us;
}

static int drop_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)ctx, (void)to, (void)bytes, (void)size;
    return 0;
}

static void ignore_wake_time(void *ctx, uint64_t time_us) {
    (void)ctx, (void)time_us;
}

static void fill_with_sevens(void *ctx, void *bytes, size_t size) {
    (void)ctx;
    memset(bytes, 7, size);
}

static void count_event(void *ctx, const struct selkie_node_event *event) {
    (void)ctx;
    assert_string_equal(event->name, "deploy");
    assert_string_equal(event->payload, "v2");
    assert_string_equal(event->certified_name, "web-1");
    events++;
}

static selkie_node *start_receiver(void) {
    const unsigned char authority[SELKIE_AUTHORITY_SIZE] = {1};
    unsigned char secret[64];
    char credential[SELKIE_CREDENTIAL_SIZE];
    memset(secret, 1, sizeof secret);
    assert_null(selkie_credential_issue(credential, authority, "db-1", "all", 1024, secret));
    const struct selkie_host host = {.struct_size = sizeof host,
                                     .now = read_clock,
                                     .send = drop_datagram,
                                     .wake_at = ignore_wake_time,
                                     .random = fill_with_sevens,
                                     .event = count_event};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host, .credential = credential};
    assert_true(selkie_inet_parse(&options.address, "10.0.0.1:7946"));
    selkie_inet_set_generation(&options.address, UINT64_C(1800000000000));
    selkie_node *node;
    assert_int_equal(selkie_node_new(&node, &options), 0);
    return node;
}

TEST(sessions_signed_data_events_and_revocations_of_version_0_4_are_accepted) {
    selkie_node *node = start_receiver();
    struct selkie_inet sender;
    assert_true(selkie_inet_parse(&sender, "10.0.0.2:7946"));
    for (size_t i = 0; i < sizeof recording / sizeof *recording; i++) {
        unsigned char bytes[1500];
        size_t size;
        assert_int_equal(sodium_hex2bin(bytes, sizeof bytes, recording[i], strlen(recording[i]), NULL, &size, NULL), 0);
        selkie_node_receive(node, &sender, bytes, size);
        now_us += SELKIE_MS(10);
        selkie_node_wake(node);
    }

    struct selkie_node_member member;
    assert_true(selkie_node_find(node, &sender, &member));
    assert_non_null(member.certified_name);
    assert_string_equal(member.certified_name, "web-1");
    assert_string_equal(selkie_node_tag(&member, "zone"), "a");
    struct selkie_cursor cursor = {0};
    struct selkie_revocation revocation;
    assert_true(selkie_node_next_revocation(node, &cursor, &revocation));
    assert_string_equal(revocation.name, "old-1");
    assert_int_equal(revocation.before, 2048);
    now_us += SELKIE_S(2); /* a recording does not answer the request for the base of events */
    selkie_node_wake(node);
    assert_int_equal(events, 1);
    selkie_node_free(node);
}
