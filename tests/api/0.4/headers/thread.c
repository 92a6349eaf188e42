/* What selkie/thread.h, selkie/uv.h and selkie/file.h have gained, with real sockets, and the credentials of state/. */
#define _POSIX_C_SOURCE 200809L
#define SELKIE_NO_DEPRECATED
#include "selkie/thread.h"
#include "selkie/file.h"
#include "selkie/uv.h"

#include "check.h"

#include <pthread.h>
#include <string.h>
#include <unistd.h>

#define IS(text, expected) (strcmp((text), (expected)) == 0)
#define LONG_US SELKIE_S(100) /* far more than anything here takes */

static const struct selkie_node_options patient = {
    .struct_size = sizeof patient, .failed_after_us = LONG_US, .kv_size = SELKIE_KV_SIZE_DEFAULT};
static const char *const samples[] = {"db-1.credential", "web-1.credential", "keyed.kv", "agent.snapshot.revocations"};
static struct sample {
    char bytes[1 << 14];
    size_t size;
} files[4];
static selkie_thread *db, *web;
static struct selkie_inet db_address;

/* Returns the next notification of this kind, and drops others. */
static struct selkie_thread_notification *next(selkie_thread *thread, enum selkie_thread_notification_kind kind) {
    for (struct selkie_thread_notification *found;; selkie_thread_notification_free(found)) {
        CHECK((found = selkie_thread_wait(thread, LONG_US)) != NULL);
        if (found->kind == kind)
            return found;
    }
}

static void copy_samples(char *directory) {
    char path[64];
    bool is_in_place;
    for (unsigned i = 0; i < 4; i++) {
        snprintf(path, sizeof path, "state/%s", samples[i]);
        FILE *file = fopen(path, "rb");
        CHECK(file != NULL && (files[i].size = fread(files[i].bytes, 1, sizeof files[i].bytes, file)) > 0);
        fclose(file);
    }
    CHECK(mkdtemp(directory) != NULL && chdir(directory) == 0);
    for (unsigned i = 0; i < 3; i++)
        CHECK(selkie_file_save(samples[i], files[i].bytes, files[i].size, &is_in_place) == 0 && !is_in_place);
}

static void start_both(void) {
    char message[SELKIE_ERRMSG_SIZE] = "", seed[SELKIE_INET_TEXT_SIZE];
    struct selkie_credential_info info;
    struct selkie_thread_options options = {.struct_size = sizeof options,
                                            .bind = "127.0.0.1:0",
                                            .node = &patient,
                                            .credential_file = "missing",
                                            .revocations_path = "revoked",
                                            .kv_path = "kv"};
    CHECK(selkie_thread_new(&db, &options, message) == SELKIE_NODE_E_BAD_CREDENTIAL && message[0] != '\0');
    options.credential_file = "db-1.credential";
    CHECK(selkie_thread_new(&db, &options, NULL) == 0);
    const struct selkie_members *members = selkie_thread_members(db);
    db_address = selkie_members_find_name(members, "db-1")->address;
    selkie_members_free(members);
    snprintf(seed, sizeof seed, "127.0.0.1:%u", (unsigned)selkie_inet_port(&db_address));
    options = (struct selkie_thread_options){.struct_size = sizeof options,
                                             .bind = "127.0.0.1:0",
                                             .node = &patient,
                                             .credential_file = "web-1.credential",
                                             .seeds = seed};
    CHECK(selkie_thread_new(&web, &options, NULL) == 0);
    selkie_thread_notification_free(next(db, SELKIE_THREAD_NOTIFY_KV_SYNCED));
    selkie_thread_notification_free(next(web, SELKIE_THREAD_NOTIFY_KV_SYNCED));
    CHECK(selkie_thread_find_credential(db, NULL, &info) && IS(info.name, "db-1") && IS(info.rights, "all"));
    CHECK(selkie_thread_set_credential(db, files[0].bytes) == 0);
    CHECK(selkie_thread_remove_key(db, (const unsigned char[SELKIE_KEY_SIZE]){0}) == SELKIE_NODE_E_UNKNOWN_KEY);
    CHECK(selkie_thread_set_tag(web, "zone", "a") == SELKIE_NODE_E_NOT_ALLOWED);
    CHECK(IS(selkie_thread_missing_right(), "tag:zone=a"));
}

static void *respond_and_reject(void *unused) {
    struct selkie_thread_notification *request = next(db, SELKIE_THREAD_NOTIFY_REQUEST);
    CHECK(IS(request->message->certified_name, "web-1") && selkie_thread_notification_respond(request, "yes", 3) == 0);
    selkie_thread_notification_reject(next(db, SELKIE_THREAD_NOTIFY_REQUEST), "no");
    selkie_thread_notification_acknowledge(next(db, SELKIE_THREAD_NOTIFY_MESSAGE));
    return unused;
}

static void check_requests(void) {
    const struct selkie_node_message get = {.struct_size = sizeof get, .name = "get"};
    struct selkie_thread_notification *response;
    pthread_t server;
    CHECK(pthread_create(&server, NULL, respond_and_reject, NULL) == 0);
    CHECK(selkie_thread_request_sync(web, &db_address, &get, LONG_US, &response) == 0);
    CHECK(response->kind == SELKIE_THREAD_NOTIFY_RESPONSE && IS(response->response->payload, "yes"));
    selkie_thread_notification_free(response);
    CHECK(selkie_thread_request_owner_sync(web, "key", 3, NULL, &get, LONG_US, NULL) == SELKIE_NODE_E_REJECTED);
    CHECK(selkie_thread_send(web, &db_address, &get) == 0 && pthread_join(server, NULL) == 0);
    CHECK(selkie_thread_interrupt(db) == 0);
    selkie_thread_notification_free(next(db, SELKIE_THREAD_NOTIFY_INTERRUPTED));
}

static void check_instances_and_elections(void) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = "db", .service = "db"};
    struct selkie_node_instance instance = {
        .struct_size = sizeof instance, .service = "db", .health = SELKIE_HEALTH_PASSING};
    struct selkie_node_instance *found = NULL;
    struct selkie_node_election elections[2];
    selkie_inet_set_port(&instance.address, 5432);
    CHECK(selkie_thread_set_instance(db, &instance) == 0 && selkie_thread_join_election(db, &options) == 0);
    while (selkie_thread_leader_instance(db, "db", &found) == 0 && found == NULL)
        selkie_thread_notification_free(next(db, SELKIE_THREAD_NOTIFY_ELECTION));
    CHECK(found != NULL && selkie_inet_port(&found->address) == 5432);
    selkie_instance_free(found);
    CHECK(selkie_thread_elections(db, elections, 2) == 1 && IS(elections[0].name, "db"));
    CHECK(selkie_thread_drain_instance(db, "db", NULL, true) == 0 &&
          selkie_thread_remove_instance(db, "db", NULL) == 0);
    CHECK(selkie_thread_set_maintenance(db, "reboot") == 0 && selkie_thread_set_maintenance(db, NULL) == 0);
    CHECK(selkie_thread_force_leave(db, &db_address) != 0 && selkie_thread_metrics(db, NULL, 0) > 0);
}

static void check_store_and_revocation(void) {
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "a", .value = "1", .value_size = 1};
    bool exists;
    uint64_t id;
    CHECK(selkie_thread_kv_set(db, &entry, NULL) == 0 && selkie_thread_kv_wait_disks(db, 1, LONG_US) == 0);
    CHECK(selkie_thread_kv_exists(web, "a", &exists) == 0 && exists);
    CHECK(selkie_thread_kv_start_wait_disks(db, 2, LONG_US, &id) == 0);
    struct selkie_thread_notification *notification = next(db, SELKIE_THREAD_NOTIFY_KV_WAITED);
    CHECK(notification->kv_wait->error == SELKIE_NODE_E_KV_TOO_FEW_DISKS && notification->kv_wait->disks == 1);
    selkie_thread_notification_free(notification);
    CHECK(selkie_thread_kv_merge(db, "missing", NULL) == SELKIE_NODE_E_BAD_KV_FILE);
    CHECK(selkie_thread_kv_merge(db, "keyed.kv", NULL) == 0 && selkie_thread_kv_exists(db, "replaced", &exists) == 0 &&
          exists);

    CHECK(selkie_thread_revoke(db, files[3].bytes) == 0);
    notification = next(db, SELKIE_THREAD_NOTIFY_REVOKED);
    CHECK(IS(notification->revocation->name, "web-1"));
    selkie_thread_notification_free(notification);
    (void)selkie_thread_stop(web, 0);
    (void)selkie_thread_stop(db, 0);
}

static void check_uv(void) {
    struct selkie_uv_options options = {.struct_size = sizeof options,
                                        .bind = "127.0.0.1:0",
                                        .node = &patient,
                                        .credential_file = "missing",
                                        .revocations_path = "revoked"};
    struct selkie_revocation revocation;
    struct selkie_cursor cursor = {0};
    selkie_uv handle;
    CHECK(selkie_uv_init(uv_default_loop(), &handle) == 0 && selkie_uv_start(&handle, &options) != 0);
    CHECK(selkie_uv_start_cause(&handle) == SELKIE_UV_CAUSE_CREDENTIAL && selkie_uv_errmsg(&handle)[0] != '\0');
    options.credential_file = "db-1.credential";
    CHECK(selkie_uv_start(&handle, &options) == 0 && selkie_uv_revocations_status(&handle) == 0);
    CHECK(selkie_node_next_revocation(handle.node, &cursor, &revocation) && IS(revocation.name, "web-1"));
    CHECK(selkie_uv_kv_merge(&handle, "keyed.kv") == 0 && selkie_node_kv_exists(handle.node, "replaced"));
    selkie_uv_resolved(&handle, 0, ""); /* no lookup is open */
    selkie_uv_close(&handle, NULL);
    CHECK(uv_run(uv_default_loop(), UV_RUN_DEFAULT) == 0);
}

int main(void) {
    char directory[4096];
    snprintf(directory, sizeof directory, "%s/selkie-XXXXXX", getenv("TMPDIR") != NULL ? getenv("TMPDIR") : "/tmp");
    copy_samples(directory);
    start_both();
    check_requests();
    check_instances_and_elections();
    check_store_and_revocation();
    check_uv();
    for (unsigned i = 0; i < 3; i++)
        (void)unlink(samples[i]);
    for (const char *name = "kv\0kv.lock\0revoked\0"; *name != '\0'; name += strlen(name) + 1)
        (void)unlink(name);
    (void)rmdir(directory);
    return 0;
}
