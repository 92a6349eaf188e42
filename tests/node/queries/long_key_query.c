/* The key query: a change reaches all nodes and their hosts, and the answer lists absentees. */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/queries/builtin/key_query.h"
#include "node/queries/builtin/key_request.h"
#include "selkie/key_file.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

enum { MEMBERS_MOST = 40 };

static unsigned char keys[2][SELKIE_KEY_SIZE];
static char fingerprints[2][SELKIE_FINGERPRINT_SIZE];

/* What the hosts stored. */
static struct stored {
    unsigned changes;
    unsigned char first[SELKIE_KEY_SIZE], removed[SELKIE_KEY_SIZE]; /* zeros: none */
    size_t count;
    struct selkie_inet sender;
} stored[MEMBERS_MOST];

static const char *refusal; /* of member 1 */

static const char *store(void *ctx, const struct selkie_node_key_change *change) {
    size_t number = (size_t)((struct member *)ctx - network.members);
    struct stored *to = &stored[number];
    if (number == 1 && refusal != NULL) {
        return refusal;
    }
    to->changes++;
    memset(to->removed, 0, sizeof to->removed);
    if (change->removed != NULL) {
        memcpy(to->removed, change->removed, sizeof to->removed);
    }
    memcpy(to->first, change->keys, sizeof to->first);
    to->count = change->key_count;
    to->sender = change->sender;
    return NULL;
}

/* ---- Members ---- */

static void start(unsigned member) {
    static char name[20];
    snprintf(name, sizeof name, "node%u", member);
    network.options.name = name;
    network_date(&network, member);
    network_start(&network, member, "10.0.0.1,10.0.0.2");
    node_of(member)->host.store_keys = store;
}

static void must_not_be_asked(struct member *member, const struct selkie_node_incoming_query *question) {
    (void)member;
    fail_msg("a program was asked \"%s\"", question->name);
}

static void begin(unsigned count, uint64_t seed) {
    for (unsigned i = 0; i < 2; i++) {
        memset(keys[i], (int)(i + 1), SELKIE_KEY_SIZE);
        selkie_key_fingerprint(keys[i], fingerprints[i]);
    }
    memset(stored, 0, sizeof stored);
    refusal = NULL;
    network_init(&network, count, seed);
    network.on_question = must_not_be_asked;
    network.options.trusted_network = false;
    network.options.keys = keys[0];
    network.options.key_count = 1;
    for (unsigned i = 0; i < count; i++) {
        start(i);
    }
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
    network_run(&network, SELKIE_S(5));
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(6));
    network_crash(&network, member);
}

/* ---- Queries ---- */

static char answers[MEMBERS_MOST][10000]; /* the last answer of each member */

static void note(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    for (unsigned i = 0; i < network.count && reply->kind == SELKIE_REPLY_ANSWER; i++) {
        if (selkie_inet_same_address(&network.members[i].address, &reply->member)) {
            snprintf(answers[i], sizeof answers[i], "%.*s", (int)reply->answer_size, (const char *)reply->answer);
        }
    }
}

static void ask(unsigned member, const char *payload) {
    const struct selkie_node_query query = {
        .struct_size = sizeof query, .name = KEY_QUERY, .payload = payload, .payload_size = strlen(payload)};
    uint64_t number;
    memset(answers, 0, sizeof answers);
    network.on_reply = note;
    assert_int_equal(selkie_node_send_query(node_of(member), &query, &number), 0);
    network_run(&network, SELKIE_S(2));
}

static void install(unsigned member, unsigned key) {
    char payload[200];
    int size = snprintf(payload, sizeof payload, "{\"do\":\"install\",\"key\":\"");
    for (unsigned i = 0; i < SELKIE_KEY_SIZE; i++) {
        size += snprintf(payload + size, sizeof payload - (size_t)size, "%02x", keys[key][i]);
    }
    snprintf(payload + size, sizeof payload - (size_t)size, "\"}");
    ask(member, payload);
}

static void change(unsigned member, const char *what, unsigned key) {
    char payload[200];
    snprintf(payload, sizeof payload, "{\"do\":\"%s\",\"key\":\"%s\"}", what, fingerprints[key]);
    ask(member, payload);
}

static void must_answer(unsigned member, const char *format, ...) {
    char expected[1100];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(expected, sizeof expected, format, arguments);
    va_end(arguments);
    assert_string_equal(answers[member], expected);
}

/* ---- Changes ---- */

static void must_have_stored(unsigned member, unsigned first, size_t count, const unsigned char *removed) {
    assert_memory_equal(stored[member].removed, removed, SELKIE_KEY_SIZE);
    assert_memory_equal(stored[member].first, keys[first], SELKIE_KEY_SIZE);
    assert_int_equal(stored[member].count, count);
    assert_true(selkie_inet_same_address(&stored[member].sender, &network.members[2].address));
}

NETWORK_TEST(a_change_reaches_all_nodes_and_their_hosts) {
    static const unsigned char none[SELKIE_KEY_SIZE] = {0};
    begin(4, 1);
    install(2, 1);
    for (unsigned i = 0; i < 4; i++) {
        must_answer(i, "{\"keys\":[\"%s\",\"%s\"]}", fingerprints[0], fingerprints[1]);
        must_have_stored(i, 0, 2, none);
    }
    change(2, "use", 1);
    must_have_stored(0, 1, 2, none);
    change(2, "remove", 0);
    for (unsigned i = 0; i < 4; i++) {
        must_answer(i, "{\"keys\":[\"%s\"]}", fingerprints[1]);
        must_have_stored(i, 1, 1, keys[0]);
        assert_int_equal(stored[i].changes, 3);
    }
    change(2, "remove", 0); /* it is gone already */
    assert_int_equal(stored[0].changes, 3);
    char line[200];
    snprintf(line, sizeof line, "installed the key %s, which node2 10.0.0.3:7946 asked for", fingerprints[1]);
    assert_int_equal(network_logged(&network, 0, line), 1);
}

/* Rules: P31.14 */
NETWORK_TEST(a_node_keeps_its_keys_if_they_are_not_stored) {
    begin(3, 2);
    refusal = "/etc/\"key\": disk full\n";
    node_of(0)->host.store_keys = NULL;
    install(2, 1);
    must_answer(0, "{\"error\":\"it cannot store keys, and would be locked out after a restart\"}");
    must_answer(1, "{\"error\":\"/etc/\\\"key\\\": disk full?\"}");
    must_answer(2, "{\"keys\":[\"%s\",\"%s\"]}", fingerprints[0], fingerprints[1]);
    assert_int_equal(node_of(0)->keys.count, 1);
    assert_int_equal(node_of(1)->keys.count, 1);
}

/* Rules: P31.14 */
NETWORK_TEST(a_pending_change_waits_for_the_host_until_the_query_ends) {
    begin(3, 2);
    refusal = SELKIE_KEYS_PENDING;
    install(2, 1);
    assert_string_equal(answers[1], "");
    assert_int_equal(node_of(1)->keys.count, 1);
    refusal = NULL;
    network_run(&network, SELKIE_MS(200));
    must_answer(1, "{\"keys\":[\"%s\",\"%s\"]}", fingerprints[0], fingerprints[1]);
    assert_int_equal(network_logged(&network, 1, "cannot install"), 0);

    refusal = SELKIE_KEYS_PENDING;
    change(2, "use", 1);
    network_run(&network, SELKIE_S(4));
    refusal = NULL;
    network_run(&network, SELKIE_S(1));
    assert_int_equal(stored[1].changes, 1);
}

static const char *end_node(void *ctx, const struct selkie_node_key_change *change) {
    struct member *member = ctx;
    (void)change;
    selkie_node_free(member->node);
    member->node = NULL;
    return NULL;
}

NETWORK_TEST(a_host_may_free_its_node_when_it_gets_keys) {
    begin(2, 4);
    node_of(0)->host.store_keys = end_node;
    install(1, 1);
    assert_null(node_of(0));
    must_answer(1, "{\"keys\":[\"%s\",\"%s\"]}", fingerprints[0], fingerprints[1]);
}

NETWORK_TEST(invalid_requests_get_an_error) {
    begin(1, 3);
    change(0, "use", 1);
    must_answer(0, "{\"error\":\"it does not have this key\"}");
    change(0, "remove", 0);
    must_answer(0, "{\"error\":\"it encrypts with this key\"}");
    change(0, "install", 0);
    must_answer(0, "{\"error\":\"this is not a key\"}");
    ask(0, "{\"do\":\"dance\"}");
    must_answer(0, "{\"error\":\"its version of selkie does not know this request\"}");
    node_of(0)->keys.count = 0;
    ask(0, "{\"do\":\"list\"}");
    must_answer(0, "{\"error\":\"it runs without a key: start it with --key\"}");
}

NETWORK_TEST(requests_are_flat_objects_of_strings) {
    static const char *const good[] = {"{\"do\":\"use\",\"key\":\"12\"}",
                                       " { \"key\" : \"12\" ,\n\"x\": \"\", \"do\":\"use\" } "};
    static const char *const bad[] = {"",
                                      "{}",
                                      "{\"do\":\"use\"",
                                      "{\"do\":\"use\"}}",
                                      "{\"do\":\"use\",}",
                                      "{\"do\":7}",
                                      "{\"do\":[\"use\"]}",
                                      "{\"do\":\"u\\u0073e\"}",
                                      "{\"do\":\"0123456789abcdef\"}",
                                      "{\"key\":\"12\"}",
                                      "[\"do\"]",
                                      "\"do\""};
    struct key_request request;
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        assert_true(key_request_read(&request, good[i], strlen(good[i])));
        assert_string_equal(request.what, "use");
        assert_string_equal(request.key, "12");
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_false(key_request_read(&request, bad[i], strlen(bad[i])));
    }
}

/* Rules: P32.33 */
NETWORK_TEST(reserved_names_are_not_for_programs) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "selkie:other"};
    uint64_t number;
    begin(2, 4);
    assert_int_equal(selkie_node_send_query(node_of(0), &query, &number), SELKIE_NODE_E_INVALID);
}

/* ---- Absentees ---- */

static void must_name(unsigned asked, unsigned away, const char *its_keys) {
    char name[40], has[40];
    snprintf(name, sizeof name, "{\"name\":\"node%u\"", away);
    snprintf(has, sizeof has, "\"keys\":[%s]}", its_keys);
    const char *found = strstr(answers[asked], name);
    assert_non_null(found);
    assert_non_null(strchr(found, '}'));
    assert_memory_equal(strchr(found, '}') + 1 - strlen(has), has, strlen(has));
}

static void must_name_nobody(unsigned asked) {
    assert_non_null(strstr(answers[asked], "\"keys\""));
    assert_null(strstr(answers[asked], "away"));
}

NETWORK_TEST(absentees_are_listed_with_their_keys) {
    static unsigned char both[2 * SELKIE_KEY_SIZE]; /* as in the file of one that has the new key */
    begin(6, 5);
    memcpy(both, keys[1], SELKIE_KEY_SIZE);
    memcpy(both + SELKIE_KEY_SIZE, keys[0], SELKIE_KEY_SIZE);
    leave(5); /* has the old key */
    install(0, 1);
    leave(4); /* has both, and encrypts with the old one */
    change(0, "use", 1);
    leave(3); /* has both */
    for (unsigned i = 0; i < 2; i++) {
        ask(0, "{\"do\":\"list\"}");
        for (unsigned asked = 0; asked < 3; asked++) {
            must_name(asked, 5, "1");
            must_name(asked, 4, "1,0");
            must_name(asked, 3, "0,1");
        }
        network_run(&network, SELKIE_S(20));
        network_crash(&network, 1); /* it knows them from its snapshot */
        network.options.keys = both;
        network.options.key_count = 2;
        start(1);
        network_run(&network, SELKIE_S(5));
    }
    start(5); /* with both keys: its operator copied the file */
    network_run(&network, SELKIE_S(5));
    ask(0, "{\"do\":\"list\"}");
    assert_null(strstr(answers[0], "node5"));
    assert_null(strstr(answers[1], "node5"));
    network_run(&network, 24 * SELKIE_S(3600));
    ask(0, "{\"do\":\"list\"}");
    must_name_nobody(0);
    must_name_nobody(1);
}

NETWORK_TEST(a_member_that_was_forced_to_leave_is_no_absentee) {
    begin(4, 6);
    network_crash(&network, 3);
    network_run(&network, SELKIE_S(60));
    assert_int_equal(selkie_node_force_leave(node_of(1), &network.members[3].address), 0);
    network_run(&network, SELKIE_S(5));
    ask(0, "{\"do\":\"list\"}");
    for (unsigned i = 0; i < 3; i++) {
        must_name_nobody(i);
    }
}

/* It moved: the address differs, and the name is the same. */
NETWORK_TEST(a_member_that_returned_at_another_address_is_no_absentee) {
    begin(4, 7);
    leave(3);
    network.members[3].address = network_address("10.0.0.9:7946");
    start(3);
    network_run(&network, SELKIE_S(10));
    ask(0, "{\"do\":\"list\"}");
    must_name_nobody(0);
    install(0, 1);
    leave(3); /* only its last departure counts */
    ask(0, "{\"do\":\"list\"}");
    must_name(0, 3, "0,1");
    assert_non_null(strstr(answers[0], "\"away_count\":1}"));
}

NETWORK_TEST(an_answer_lists_the_absentees) {
    begin(MEMBERS_MOST, 8);
    for (unsigned i = 2; i < MEMBERS_MOST; i++) {
        leave(MEMBERS_MOST + 1 - i);
    }
    ask(0, "{\"do\":\"list\"}");
    for (unsigned i = 2; i < MEMBERS_MOST; i++) {
        must_name(1, i, "0");
    }
    assert_non_null(strstr(answers[1], "],\"away_count\":38}"));
}

/* The second key must not be removed, although none of the 64 earliest absentees has it. */
NETWORK_TEST(an_absentee_that_encrypts_with_another_key_is_listed_after_many_others) {
    begin(3, 9);
    leave(2);
    for (unsigned i = 0; i < 70; i++) {
        char name[20];
        snprintf(name, sizeof name, "worker%u", i);
        network.options.name = name;
        selkie_inet_set_port(&network.members[2].address, (uint16_t)(8000 + i));
        network_date(&network, 2);
        network_start(&network, 2, "10.0.0.1");
        network_run(&network, SELKIE_S(1));
        leave(2);
    }
    selkie_inet_set_port(&network.members[2].address, 7946);
    start(2);
    network_run(&network, SELKIE_S(5));
    install(0, 1);
    change(0, "use", 1);
    leave(2);
    change(0, "use", 0);
    ask(0, "{\"do\":\"list\"}");
    assert_non_null(strstr(answers[1], "],\"away_count\":71}"));
    must_name(1, 2, "1,0");
}
