/* The options of selkie_thread_new, and its error messages. */
#define _POSIX_C_SOURCE 200809L
#include "nodes.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n"

static char folder[] = "/tmp/selkie_thread_XXXXXX", path[sizeof folder + 10];

static void write_file(const char *text) {
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void assert_complains(const struct selkie_thread_options *options, const char *text) {
    char errmsg[SELKIE_ERRMSG_SIZE];
    selkie_thread *thread;
    assert_int_not_equal(selkie_thread_new(&thread, options, errmsg), 0);
    assert_string_equal(errmsg, text);
    assert_int_not_equal(selkie_thread_new(&thread, options, NULL), 0);
}

static bool warns_of_its_port(const char *bind) {
    const struct selkie_node_election_options election = {.struct_size = sizeof election, .name = "db", .quorum = 1};
    struct selkie_thread_options options = options_with(NULL);
    options.bind = bind;
    selkie_thread *thread = start_with(&options);
    assert_int_equal(selkie_thread_join_election(thread, &election), 0);
    bool has_warned = false;
    for (bool is_over = false; !is_over;) {
        struct selkie_thread_notification *notification = selkie_thread_wait(thread, DEADLINE);
        assert_non_null(notification);
        if (notification->level == SELKIE_LOG_WARNING && strstr(notification->text, "free port") != NULL) {
            has_warned = true;
        }
        is_over = notification->kind == SELKIE_THREAD_NOTIFY_ELECTION;
        selkie_thread_notification_free(notification);
    }
    (void)selkie_thread_stop(thread, ENOUGH);
    return has_warned;
}

TEST(a_voter_warns_if_it_is_on_a_free_port) {
    char address[SELKIE_INET_TEXT_SIZE];
    assert_true(warns_of_its_port("127.0.0.1:0"));

    /* The port is taken on 127.0.0.1, so no other test can get it for all addresses. */
    selkie_thread *holder = start(NULL);
    const struct selkie_inet held = inet_of(holder);
    snprintf(address, sizeof address, "127.0.91.1:%u", (unsigned)selkie_inet_port(&held));
    assert_false(warns_of_its_port(address));
    (void)selkie_thread_stop(holder, ENOUGH);
}

TEST(errors_name_the_option) {
    struct selkie_node_options node = {.struct_size = sizeof node, .failed_after_us = 1};
    struct selkie_thread_options options = options_with(NULL);
    options.bind = "nowhere";
    assert_complains(&options, "bind: \"nowhere\" is not an address: expected one such as 10.0.0.5, 10.0.0.5:7946 or "
                               "[2001:db8::5]:7946");
    options = options_with(NULL);
    options.seeds = "host1:port";
    assert_complains(&options, "seeds: \"host1:port\": a seed is not host, host:port, ADDRESS:PORT, [IPv6]:PORT or "
                               "srv:NAME");
    options = options_with(NULL);
    options.tags = "role=cache\0port\0";
    assert_complains(&options, "tags: \"port\": expected key=value, in UTF-8 without control characters");
    options.tags = "a=\n\0";
    assert_complains(&options, "tags: \"a=\n\": expected key=value, in UTF-8 without control characters");
    options = options_with(NULL);
    options.node = &node;
    assert_complains(&options, "failed_after_us: expected probe_period_us (1 s by default) to an hour, or 0");
    node.struct_size = 0;
    assert_complains(&options, "node: struct_size is not set, or a field that this version does not know is set");
    options.struct_size = 0;
    assert_complains(&options, "options: struct_size is not set, or a field that this version does not know is set");
}

TEST(errors_in_key_files_name_the_line) {
    unsigned char key[SELKIE_KEY_SIZE] = {1};
    struct selkie_node_options node = {.struct_size = sizeof node, .keys = key, .key_count = 1};
    struct selkie_thread_options options = options_with(NULL);
    char text[SELKIE_ERRMSG_SIZE];
    options.key_file = path;
    unlink(path);
    snprintf(text, sizeof text, "key_file: %s: no such file or directory", path);
    assert_complains(&options, text);
    write_file("# only a comment\n");
    snprintf(text, sizeof text, "key_file: %s: there is no key in it: `selkie keygen` makes one", path);
    assert_complains(&options, text);
    write_file("\nthirty-two bytes that are no key\n");
    snprintf(text, sizeof text,
             "key_file: %s:2: this is not a key: 64 hexadecimal digits are expected, as `selkie keygen` prints them",
             path);
    assert_complains(&options, text);
    FILE *utf_16 = fopen(path, "wb");
    assert_int_equal(fwrite("\xff\xfe"
                            "a\0b\0",
                            1, 6, utf_16),
                     6);
    assert_int_equal(fclose(utf_16), 0);
    snprintf(text, sizeof text, "key_file: %s: it has zero bytes, as UTF-16 does: save it as UTF-8", path);
    assert_complains(&options, text);
    write_file(KEY);
    options.node = &node;
    assert_complains(&options, "key_file: `node` has keys, too: give one of them");
}

static void assert_fails(const struct selkie_thread_options *options, int error) {
    selkie_thread *thread;
    assert_int_equal(selkie_thread_new(&thread, options, NULL), error);
    assert_null(thread);
}

#define OPTIONS(...) (&(struct selkie_thread_options){.struct_size = sizeof(struct selkie_thread_options), __VA_ARGS__})

TEST(starting_returns_an_error_code) {
    char taken[SELKIE_INET_TEXT_SIZE];
    selkie_thread *thread = start(NULL);
    assert_fails(OPTIONS(.bind = address_of(thread, taken)), SELKIE_NODE_E_ADDRESS_IN_USE);
    assert_fails(OPTIONS(.bind = "0.0.0.0:0"), SELKIE_NODE_E_INSECURE);
    assert_fails(OPTIONS(.bind = "nowhere"), SELKIE_NODE_E_INVALID);
    assert_fails(OPTIONS(.bind = "127.0.0.1:0", .key_file = folder), SELKIE_NODE_E_BAD_KEY_FILE);
    assert_fails(OPTIONS(.bind = "127.0.0.1:0", .snapshot_path = folder), SELKIE_NODE_E_SYSTEM);
    assert_fails(OPTIONS(.bind = "127.0.0.1:0", .seeds = "a:b"), SELKIE_NODE_E_BAD_SEED);
    assert_fails(OPTIONS(.bind = "127.0.0.1:0", .tag_list = {"a=b", [15] = "c"}), SELKIE_NODE_E_INVALID);
    selkie_thread_stop(thread, ENOUGH);
}

static void assert_gives_reason(const struct selkie_thread_options *options, const char *reason) {
    char message[SELKIE_ERRMSG_SIZE];
    selkie_thread *thread;
    assert_int_not_equal(selkie_thread_new(&thread, options, message), 0);
    assert_non_null(strstr(message, reason));
}

TEST(the_error_about_a_long_option_keeps_its_reason) {
    char text[1100];
    snprintf(text, sizeof text, "settings=%01050d", 0);
    struct selkie_thread_options options = options_with(NULL);
    options.tag_list[0] = text;
    assert_gives_reason(&options, "bytes");
    options = options_with(text);
    assert_gives_reason(&options, "a seed is not");
    options.bind = text;
    assert_gives_reason(&options, "is not an address");
}

TEST(nodes_with_the_same_key_file_meet) {
    char seed[SELKIE_INET_TEXT_SIZE];
    struct selkie_thread_options options = options_with(NULL);
    write_file(KEY);
    options.key_file = path;
    selkie_thread *first = start_with(&options);
    options.seeds = address_of(first, seed);
    selkie_thread *second = start_with(&options);
    await_change(second, SELKIE_NODE_JOINED);
    selkie_thread_stop(second, ENOUGH);
    selkie_thread_stop(first, ENOUGH);
}

static void *feed_pipe(void *unused) {
    (void)unused;
    write_file(KEY);
    return NULL;
}

TEST(a_member_that_has_its_key_from_a_named_pipe_refuses_a_key_change) {
    static const char install[] =
        "{\"do\":\"install\",\"key\":\"1111111111111111111111111111111111111111111111111111111111111111\"}";
    const struct selkie_node_query query = {
        .struct_size = sizeof query, .name = "selkie:keys", .payload = install, .payload_size = strlen(install)};
    struct selkie_thread_options options = options_with(NULL);
    pthread_t feeder;
    uint64_t id;
    (void)unlink(path);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_int_equal(pthread_create(&feeder, NULL, feed_pipe, NULL), 0);
    options.key_file = path;
    selkie_thread *thread = start_with(&options);
    assert_int_equal(pthread_join(feeder, NULL), 0);
    assert_int_equal(selkie_thread_send_query(thread, &query, &id), 0);
    await_log(thread, "its key file is not a regular file");
    selkie_thread_stop(thread, ENOUGH);
    assert_int_equal(unlink(path), 0);
}

TEST(nothing_is_required) {
    selkie_thread_stop(start(NULL), ENOUGH);
    selkie_thread_stop(NULL, 0);
    selkie_thread_notification_free(NULL);
    selkie_members_free(NULL);
}

static int make_folder(void **state) {
    (void)state;
    if (mkdtemp(folder) == NULL) {
        return -1;
    }
    snprintf(path, sizeof path, "%s/key", folder);
    return 0;
}

static int remove_folder(void **state) {
    (void)state;
    unlink(path);
    return rmdir(folder);
}

int main(void) {
    return tests_run(make_folder, remove_folder);
}
