/* Credentials with threads, and so also the files that the libuv host keeps for them. */
#define _XOPEN_SOURCE 700
#include "nodes.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/authority.h"
#include "selkie/uv.h"

static char directory[] = "/tmp/selkie_credentials_XXXXXX";
static char credential_file[100], revocations_file[100], default_file[120];

/* Replaces the C library's function, and plays an editor that empties the file while the disk is busy. */
static atomic_bool next_sync_empties_file;
static atomic_bool is_disk_stalled;

int fsync(int file) { /* NOLINT(readability-inconsistent-declaration-parameter-name) */
    while (is_disk_stalled) {
        (void)poll(NULL, 0, 10);
    }
    return atomic_exchange(&next_sync_empties_file, false) ? ftruncate(file, 0) : 0;
}

/* ---- Helpers ---- */

static void append(const char *path, const char *bytes, size_t size) {
    FILE *file = fopen(path, "a");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

static void write_credential(const char *text) {
    (void)unlink(credential_file);
    (void)unlink(default_file);
    append(credential_file, text, strlen(text));
}

static struct selkie_thread_options options_of(const char *name, const char *rights) {
    struct selkie_thread_options options = options_with(NULL);
    write_credential(authority_credential(1, name, rights, 10));
    options.credential_file = credential_file;
    return options;
}

static void assert_refused(const struct selkie_thread_options *options, int error, const char *text) {
    char errmsg[SELKIE_ERRMSG_SIZE];
    selkie_thread *thread;
    assert_int_equal(selkie_thread_new(&thread, options, errmsg), error);
    if (strstr(errmsg, text) == NULL) {
        assert_string_equal(errmsg, text);
    }
}

static void await_certified_member(selkie_thread *thread, const char *name) {
    for (bool is_found = false; !is_found;) {
        struct selkie_thread_notification *item = await(thread, SELKIE_THREAD_NOTIFY_MEMBER);
        is_found = item->member->certified_name != NULL && strcmp(item->member->certified_name, name) == 0;
        selkie_thread_notification_free(item);
    }
}

static void assert_next_revocation(selkie_thread *thread, const char *name) {
    struct selkie_thread_notification *item = await(thread, SELKIE_THREAD_NOTIFY_REVOKED);
    assert_string_equal(item->revocation->line, authority_revocation(1, name, 11));
    selkie_thread_notification_free(item);
}

/* In either order, which depends on the speed of the disk. */
static void await_revocation_and_log(selkie_thread *thread, const char *name, const char *text) {
    bool is_revoked = false, is_logged = false;
    while (!is_revoked || !is_logged) {
        struct selkie_thread_notification *item = selkie_thread_wait(thread, DEADLINE);
        assert_non_null(item);
        if (item->kind == SELKIE_THREAD_NOTIFY_REVOKED) {
            assert_false(is_revoked);
            assert_string_equal(item->revocation->line, authority_revocation(1, name, 11));
            is_revoked = true;
        } else if (item->kind == SELKIE_THREAD_NOTIFY_LOG && strstr(item->text, text) != NULL) {
            is_logged = true;
        }
        selkie_thread_notification_free(item);
    }
}

static void revoke_name(selkie_thread *thread, const char *name) {
    assert_int_equal(selkie_thread_revoke(thread, authority_revocation(1, name, 11)), 0);
    assert_next_revocation(thread, name);
}

static bool starts_revoked(const char *name) {
    struct selkie_credential_info info;
    struct selkie_thread_options options = options_of(name, "all");
    options.revocations_path = revocations_file;
    selkie_thread *thread = start_with(&options);
    assert_true(selkie_thread_find_credential(thread, NULL, &info));
    selkie_thread_stop(thread, ENOUGH);
    return info.is_revoked;
}

/* ---- Starting ---- */

TEST(errors_name_the_file_and_the_line) {
    struct selkie_node_options node = {.struct_size = sizeof node, .credential = "x", .revocations = ""};
    struct selkie_thread_options options = options_of("web-1", "all");
    append(credential_file, "\0", 1);
    assert_refused(&options, SELKIE_NODE_E_BAD_CREDENTIAL, "/credential: it has zero bytes");
    write_credential("\nsecret 1\n");
    assert_refused(&options, SELKIE_NODE_E_BAD_CREDENTIAL, "/credential:2: secret: expected 128");
    assert_int_equal(unlink(credential_file), 0);
    assert_refused(&options, SELKIE_NODE_E_BAD_CREDENTIAL, "/credential: no such file");
    options = options_of("web-1", "all");
    options.revocations_path = directory;
    assert_refused(&options, SELKIE_NODE_E_BAD_CREDENTIAL, "revocations /tmp/");
    options.node = &node;
    assert_refused(&options, SELKIE_NODE_E_INVALID, "credential_file: `node` has a credential, too");
    options.credential_file = NULL;
    assert_refused(&options, SELKIE_NODE_E_INVALID, "revocations_path: `node` has revocations, too");
    options.revocations_path = NULL;
    assert_refused(&options, SELKIE_NODE_E_BAD_CREDENTIAL, "credential: expected a line that begins with");
}

TEST(options_must_not_exceed_the_credential) {
    struct selkie_thread_options options = options_of("web-1", "tag:zone=*");
    options.name = "db-1";
    assert_refused(&options, SELKIE_NODE_E_NOT_ALLOWED, "name: expected the name in the certificate");
    options.name = NULL;
    options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    assert_refused(&options, SELKIE_NODE_E_NOT_ALLOWED, "lacks the right store-read");
    options.kv_size = 0;
    options.tags = "zone=a\0role=db\0";
    assert_refused(&options, SELKIE_NODE_E_NOT_ALLOWED,
                   "tags: \"role=db\": the credential lacks the right tag:role=db");
}

/* No machine has this address, so a start that gets as far as binding fails too. */
TEST(only_a_certificate_allows_a_public_address) {
    struct selkie_thread_options options = options_of("web-1", "all");
    options.bind = "192.0.2.1:0";
    assert_refused(&options, SELKIE_NODE_E_SYSTEM, "address not available");
    write_credential(authority_line(1));
    assert_refused(&options, SELKIE_NODE_E_INSECURE, "others can reach");
}

TEST(a_member_of_a_group_is_named_after_its_machine) {
    char host[256] = "", name[300];
    struct selkie_thread_options options = options_of("*.web", "all");
    assert_int_equal(gethostname(host, sizeof host - 1), 0);
    snprintf(name, sizeof name, "%.*s.web", (int)strcspn(host, "."), host);
    selkie_thread *thread = start_with(&options);
    const struct selkie_members *members = selkie_thread_members(thread);
    assert_int_equal(strcasecmp(members->list[0].name, name), 0);
    selkie_members_free(members);
    selkie_thread_stop(thread, ENOUGH);
}

/* ---- Rights and names ---- */

static void *send_event(void *thread) {
    const bool is_refused = selkie_thread_send_event(thread, "deploy", "", 0) == SELKIE_NODE_E_NOT_ALLOWED;
    return is_refused && strcmp(selkie_thread_missing_right(), "event:deploy") == 0 ? thread : NULL;
}

TEST(each_thread_has_its_own_missing_right) {
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "flag", .value = ""};
    struct selkie_thread_options options = options_of("web-1", "store-read");
    char errmsg[SELKIE_ERRMSG_SIZE];
    pthread_t other;
    void *result;
    options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    selkie_thread *thread = start_with(&options);
    assert_int_equal(selkie_thread_kv_set(thread, &entry, errmsg), SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(errmsg, "the credential lacks the right store:flag");
    assert_int_equal(pthread_create(&other, NULL, send_event, thread), 0);
    assert_int_equal(pthread_join(other, &result), 0);
    assert_ptr_equal(result, thread);
    assert_string_equal(selkie_thread_missing_right(), "store:flag");
    selkie_thread_stop(thread, ENOUGH);
}

static struct selkie_kv_entry *await_entry(selkie_thread *thread, selkie_kv_watch *watch) {
    struct selkie_kv_entry *change;
    while (selkie_thread_kv_next_change(thread, watch, &change) == 0 && change == NULL) {
        selkie_thread_notification_free(await(thread, SELKIE_THREAD_NOTIFY_KV_CHANGED));
    }
    assert_non_null(change);
    return change;
}

/* The sender is gone before the names are read, so they must not point into its member data or its session. */
TEST(certified_names_outlive_their_sender) {
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "flag", .value = ""};
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "load"};
    const struct selkie_node_message message = message_with("greeting", "");
    struct selkie_thread_options options = options_of("db-1", "all");
    char seed[SELKIE_INET_TEXT_SIZE];
    selkie_kv_watch *watch;
    uint64_t number;
    options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    selkie_thread *receiver = start_with(&options);
    write_credential(authority_credential(1, "ops-1", "all", 10));
    options.seeds = address_of(receiver, seed);
    selkie_thread *sender = start_with(&options);
    await_certified_member(receiver, "ops-1");
    await_certified_member(sender, "db-1");

    assert_int_equal(selkie_thread_send_event(sender, "deploy", "v2", 2), 0);
    struct selkie_thread_notification *event = await(receiver, SELKIE_THREAD_NOTIFY_EVENT);
    assert_int_equal(selkie_thread_send_query(sender, &query, &number), 0);
    struct selkie_thread_notification *incoming = await(receiver, SELKIE_THREAD_NOTIFY_QUERY);
    send_to(sender, receiver, &message);
    struct selkie_thread_notification *greeting = await(receiver, SELKIE_THREAD_NOTIFY_MESSAGE);
    assert_int_equal(selkie_thread_kv_watch(receiver, "flag", &watch), 0);
    assert_int_equal(selkie_thread_kv_set(sender, &entry, NULL), 0);
    struct selkie_kv_entry *written = await_entry(receiver, watch);
    assert_int_equal(selkie_thread_kv_delete(sender, "flag", false), 0);
    struct selkie_kv_entry *deleted = await_entry(receiver, watch);
    revoke_name(receiver, "ops-1");
    selkie_thread_stop(sender, 0);

    assert_string_equal(event->event->certified_name, "ops-1");
    assert_string_equal(event->event->payload, "v2");
    assert_string_equal(incoming->query->certified_name, "ops-1");
    assert_string_equal(greeting->message->certified_name, "ops-1");
    selkie_thread_notification_free(event);
    selkie_thread_notification_free(incoming);
    selkie_thread_notification_free(greeting);
    selkie_thread_stop(receiver, 0);
    assert_string_equal(written->author, "ops-1");
    assert_string_equal(deleted->author, "ops-1");
    selkie_kv_entry_free(written);
    selkie_kv_entry_free(deleted);
}

/* ---- Revocations ---- */

TEST(revocations_survive_restarts_and_a_damaged_file) {
    static const char damage[] = "\0\0\0revocation db-";
    struct selkie_thread_options options = options_of("ops-1", "all");
    options.revocations_path = revocations_file;
    selkie_thread *thread = start_with(&options);
    assert_int_not_equal(access(revocations_file, F_OK), 0);
    revoke_name(thread, "web-1");
    append(revocations_file, damage, sizeof damage - 1);
    revoke_name(thread, "web-2");
    selkie_thread_stop(thread, ENOUGH);
    assert_true(starts_revoked("web-1"));
    assert_true(starts_revoked("web-2"));
    assert_false(starts_revoked("web-3"));
    assert_int_equal(unlink(revocations_file), 0);
}

/* A node that starts with the shared key trusts no authority yet, so it drops the lines of its file. */
static selkie_thread *start_with_shared_key(void) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    const struct selkie_node_options node = {.struct_size = sizeof node, .keys = key, .key_count = 1};
    struct selkie_thread_options options = options_with(NULL);
    options.node = &node;
    options.name = "ops-1";
    options.revocations_path = revocations_file;
    return start_with(&options);
}

static int count_revocations(selkie_node *node, void *ctx) {
    struct selkie_revocation revocation;
    int count = 0;
    (void)ctx;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_revocation(node, &cursor, &revocation);) {
        count++;
    }
    return count;
}

TEST(a_new_credential_gets_the_revocations_of_the_file) {
    const char *line = authority_revocation(1, "web-1", 11);
    append(revocations_file, line, strlen(line));
    selkie_thread *thread = start_with_shared_key();
    assert_int_equal(selkie_thread_set_credential(thread, authority_credential(1, "ops-1", "all", 10)), 0);
    const int count = selkie_thread_call(thread, count_revocations, NULL);
    selkie_thread_stop(thread, ENOUGH);
    assert_int_equal(unlink(revocations_file), 0);
    assert_int_equal(count, 1);
}

TEST(a_new_credential_applies_even_if_the_revocations_cannot_be_read) {
    selkie_thread *thread = start_with_shared_key();
    assert_int_equal(mkdir(revocations_file, 0700), 0);
    assert_int_equal(selkie_thread_set_credential(thread, authority_credential(1, "ops-1", "all", 10)), 0);
    assert_int_equal(rmdir(revocations_file), 0);
    await_log(thread, "cannot read the revocations in");
    selkie_thread_stop(thread, ENOUGH);
}

TEST(a_change_during_the_sync_of_the_file_loses_no_revocation) {
    struct selkie_thread_options options = options_of("ops-1", "all");
    options.revocations_path = revocations_file;
    selkie_thread *thread = start_with(&options);
    revoke_name(thread, "web-1");
    revoke_name(thread, "web-2");
    next_sync_empties_file = true;
    revoke_name(thread, "web-3");
    selkie_thread_stop(thread, ENOUGH);
    assert_false(next_sync_empties_file);
    assert_true(starts_revoked("web-1"));
    assert_true(starts_revoked("web-3"));
    assert_int_equal(unlink(revocations_file), 0);
}

TEST(a_failed_write_is_repeated_and_each_revocation_is_reported_once) {
    struct selkie_thread_options options = options_of("ops-1", "all");
    struct stat info;
    options.revocations_path = revocations_file;
    selkie_thread *thread = start_with(&options);
    assert_int_equal(mkdir(revocations_file, 0700), 0);
    assert_int_equal(selkie_thread_revoke(thread, authority_revocation(1, "web-1", 11)), 0);
    await_revocation_and_log(thread, "web-1", "cannot write the revocations to");
    revoke_name(thread, "web-2");
    assert_int_equal(rmdir(revocations_file), 0);
    await_log(thread, "the revocations are written");
    revoke_name(thread, "web-3");
    selkie_thread_stop(thread, ENOUGH);
    assert_int_equal(stat(revocations_file, &info), 0);
    assert_int_equal(info.st_size, 3 * strlen(authority_revocation(1, "web-1", 11)));
    assert_true(starts_revoked("web-1"));
    assert_int_equal(unlink(revocations_file), 0);
}

/* Sends an event to the member itself, and returns how many revocations are reported before the event. */
static int count_revocations_before_event(selkie_thread *thread) {
    int count = 0;
    assert_int_equal(selkie_thread_send_event(thread, "deploy", "", 0), 0);
    for (bool has_event = false; !has_event;) {
        struct selkie_thread_notification *item = selkie_thread_wait(thread, DEADLINE);
        assert_non_null(item);
        count += item->kind == SELKIE_THREAD_NOTIFY_REVOKED;
        has_event = item->kind == SELKIE_THREAD_NOTIFY_EVENT;
        selkie_thread_notification_free(item);
    }
    return count;
}

/* A program may read or copy the file as soon as it gets the notification. */
TEST(a_stalled_disk_delays_only_the_notifications_of_revocations) {
    struct selkie_thread_options options = options_of("ops-1", "all");
    struct stat info;
    options.revocations_path = revocations_file;
    selkie_thread *thread = start_with(&options);
    is_disk_stalled = true;
    assert_int_equal(selkie_thread_revoke(thread, authority_revocation(1, "web-1", 11)), 0);
    assert_int_equal(selkie_thread_revoke(thread, authority_revocation(1, "web-2", 11)), 0);
    const int reported_early = count_revocations_before_event(thread);
    const int applied = selkie_thread_call(thread, count_revocations, NULL);
    is_disk_stalled = false;
    assert_int_equal(reported_early, 0);
    assert_int_equal(applied, 2);

    assert_next_revocation(thread, "web-1");
    assert_next_revocation(thread, "web-2");
    assert_int_equal(stat(revocations_file, &info), 0);
    assert_int_equal(info.st_size, 2 * strlen(authority_revocation(1, "web-1", 11)));
    selkie_thread_stop(thread, ENOUGH);
    assert_int_equal(unlink(revocations_file), 0);
}

TEST(a_disk_that_hangs_does_not_hide_a_revocation) {
    struct selkie_thread_options options = options_of("ops-1", "all");
    options.revocations_path = revocations_file;
    selkie_thread *thread = start_with(&options);
    is_disk_stalled = true;
    assert_int_equal(selkie_thread_revoke(thread, authority_revocation(1, "web-1", 11)), 0);
    assert_next_revocation(thread, "web-1");
    is_disk_stalled = false;
    selkie_thread_stop(thread, ENOUGH);
    assert_int_equal(unlink(revocations_file), 0);
}

/* Nothing stores the revocation, so the node reports it again after a second. No state shows that it has done so. */
TEST(without_a_file_each_revocation_is_reported_once) {
    const struct selkie_node_options node = {.struct_size = sizeof node, .revocations = ""};
    struct selkie_thread_options options = options_of("ops-1", "all");
    options.node = &node;
    selkie_thread *thread = start_with(&options);
    revoke_name(thread, "web-1");
    assert_int_equal(poll(NULL, 0, 1500), 0);
    revoke_name(thread, "web-2");
    selkie_thread_stop(thread, ENOUGH);
    assert_int_not_equal(access(default_file, F_OK), 0);
}

/* ---- The default file ---- */

static int count_damaged_lines(selkie_node *node, void *ctx) {
    struct selkie_node_stats stats;
    (void)ctx;
    selkie_node_get_stats(node, &stats);
    return (int)stats.revocations_ignored;
}

static int count_revocations_at_start(const struct selkie_thread_options *options) {
    selkie_thread *thread = start_with(options);
    assert_int_equal(selkie_thread_call(thread, count_damaged_lines, NULL), 0);
    const int count = selkie_thread_call(thread, count_revocations, NULL);
    selkie_thread_stop(thread, ENOUGH);
    return count;
}

TEST(workers_share_the_file_beside_their_credential) {
    const struct selkie_thread_options options = options_of("ops-1", "all");
    selkie_thread *first = start_with(&options), *second = start_with(&options);
    revoke_name(first, "web-1");
    revoke_name(second, "web-2");
    revoke_name(second, "web-1");
    revoke_name(first, "web-3");
    selkie_thread_stop(first, ENOUGH);
    selkie_thread_stop(second, ENOUGH);
    assert_int_equal(access(default_file, F_OK), 0);
    assert_int_equal(count_revocations_at_start(&options), 3);
}

TEST(the_default_file_stays_beside_the_credential_if_the_program_changes_its_directory) {
    struct selkie_thread_options options = options_of("ops-1", "all");
    char before[4096];
    assert_non_null(getcwd(before, sizeof before));
    assert_int_equal(chdir(directory), 0);
    options.credential_file = "credential";
    selkie_thread *thread = start_with(&options);
    assert_int_equal(chdir(before), 0);
    revoke_name(thread, "web-1");
    selkie_thread_stop(thread, ENOUGH);
    options.credential_file = credential_file;
    assert_int_equal(count_revocations_at_start(&options), 1);
}

TEST(a_default_file_that_cannot_be_read_only_warns) {
    const struct selkie_thread_options options = options_of("ops-1", "all");
    assert_int_equal(mkdir(default_file, 0700), 0);
    selkie_thread *thread = start_with(&options);
    await_log(thread, "cannot keep revocations in");
    revoke_name(thread, "web-1");
    selkie_thread_stop(thread, ENOUGH);
    assert_int_equal(rmdir(default_file), 0);
}

TEST(a_directory_that_cannot_be_written_only_warns) {
    const struct selkie_thread_options options = options_of("ops-1", "all");
    const uid_t user = geteuid();
    assert_int_equal(chmod(credential_file, 0644), 0);
    assert_int_equal(chmod(directory, 0555), 0);
    if (user == 0 && setreuid(1, (uid_t)-1) != 0) { /* root can write anywhere, and access asks for the real user */
        skip();
    }
    selkie_thread *thread = start_with(&options);
    assert_int_equal(setreuid(user, (uid_t)-1), 0);
    assert_int_equal(chmod(directory, 0700), 0);
    await_log(thread, "cannot keep revocations in");
    await_log(thread, "all users of this machine can read");
    selkie_thread_stop(thread, ENOUGH);
}

TEST(a_path_that_is_loaded_later_replaces_the_default) {
    const struct selkie_uv_options options = {.struct_size = sizeof options,
                                              .bind = "127.0.0.1:0",
                                              .credential_file = options_of("ops-1", "all").credential_file};
    uv_loop_t loop;
    selkie_uv member;
    assert_int_equal(chmod(credential_file, 0600), 0);
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(selkie_uv_init(&loop, &member), 0);
    assert_int_equal(selkie_uv_start(&member, &options), 0);
    assert_int_equal(selkie_node_revoke(member.node, authority_revocation(1, "web-1", 11)), 0);
    assert_int_equal(selkie_uv_revocations_load(&member, revocations_file), 0);
    selkie_uv_close(&member, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_true(starts_revoked("web-1"));
    assert_int_equal(unlink(revocations_file), 0);
}

static int make_directory(void **state) {
    (void)state;
    const bool is_made = mkdtemp(directory) != NULL;
    snprintf(credential_file, sizeof credential_file, "%s/credential", directory);
    snprintf(revocations_file, sizeof revocations_file, "%s/revocations", directory);
    snprintf(default_file, sizeof default_file, "%s.revocations", credential_file);
    return is_made ? 0 : -1;
}

static int remove_directory(void **state) {
    (void)state;
    (void)unlink(credential_file);
    (void)unlink(default_file);
    return rmdir(directory);
}

int main(void) {
    return tests_run(make_directory, remove_directory);
}
