/* selkie/credential.h, signed records, and the standard names of the node, in a simulated cluster. Members 0 and 1 have
 * all rights, member 2 has few, and member 3 belongs to a group. */
#define SELKIE_NO_DEPRECATED
#include "cluster.h"

#define IS(text, expected) ((text) != NULL && strcmp((text), (expected)) == 0)

enum { WEB = 2, WORKER = 3, SERIAL = 4 * SELKIE_SERIAL_STEP };

static const unsigned char authority[SELKIE_AUTHORITY_SIZE] = {1};
static const char *const names[MEMBERS] = {"db-1", "db-2", "web-1", "*.worker"};
static char credentials[MEMBERS][SELKIE_CREDENTIAL_SIZE];
static unsigned events, queries, truncated, messages, revocations, lookups, pings, snapshots, waits;
static int wait_error;

static void on_event(void *ctx, const struct selkie_node_event *event) {
    (void)ctx;
    events += IS(event->certified_name, "web-1");
}

static void on_query(void *ctx, const struct selkie_node_incoming_query *query) {
    static const char answer[1 << 17];
    if (member_of(ctx) != 0)
        return;
    queries += IS(query->certified_name, "web-1");
    CHECK(selkie_node_answer_truncated(nodes[0], query->query, answer, sizeof answer) == 0);
}

static void on_reply(void *ctx, const struct selkie_node_reply *reply) {
    truncated += member_of(ctx) == WEB && reply->is_truncated;
}

static void on_message(void *ctx, const struct selkie_node_message *message) {
    messages += member_of(ctx) == 0 && IS(message->certified_name, "web-1");
}

static bool on_revoked(void *ctx, const struct selkie_revocation *revocation) {
    revocations += member_of(ctx) == 1 && IS(revocation->name, "web-1") && !revocation->is_repeat;
    return true;
}

static void on_resolve(void *ctx, uint32_t lookup, const char *name) {
    lookups++;
    if (IS(name, "seed.example"))
        selkie_node_resolved(nodes[member_of(ctx)], lookup, address_of(1), 1);
    else
        selkie_node_resolve_failed(nodes[member_of(ctx)], lookup, "there is no such name");
}

static void on_ping_reply(void *ctx, const struct selkie_inet *address, uint64_t round_trip_us) {
    (void)ctx, (void)address, (void)round_trip_us;
    pings++;
}

static void on_snapshot(void *ctx, const void *snapshot, size_t size) {
    (void)ctx, (void)snapshot;
    snapshots += size > 0;
}

static void on_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    CHECK(member_of(ctx) == 0 && result->disks == 0);
    wait_error = result->error;
    waits++;
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    options->credential = credentials[member];
    options->name = member == WORKER ? "a.worker" : NULL;
    options->kv_size = SELKIE_KV_SIZE_DEFAULT;
    options->plaintext = SELKIE_PLAINTEXT_REFUSE;
    options->runs_jobs = member == 1;
    host->event = on_event;
    host->query = on_query;
    host->replied = on_reply;
    host->message = member == 1 ? NULL : on_message;
    host->revoked = on_revoked;
    host->resolve = on_resolve;
    host->ping_reply = on_ping_reply;
    host->write_snapshot = on_snapshot;
    host->kv_waited = on_waited;
}

static void issue(void) {
    const char *const rights[MEMBERS] = {"all", "all", "event:deploy,store:web/*", "store-read"};
    char text[SELKIE_CREDENTIAL_SIZE], message[SELKIE_ERRMSG_SIZE];
    struct selkie_credential_info info;
    for (unsigned i = 0; i < MEMBERS; i++) {
        const unsigned char secret[64] = {(unsigned char)(i + 1), [32] = (unsigned char)(i + 1)};
        CHECK(selkie_rights_validate(rights[i], message) == NULL);
        CHECK(selkie_credential_issue(credentials[i], authority, names[i], rights[i], SERIAL, secret) == NULL);
    }
    CHECK(selkie_rights_validate("everything", message) == message);
    CHECK(selkie_rights_allow("service:web-*", "service:web-1") && !selkie_rights_allow("none", "store-read"));
    CHECK(selkie_authority_public(text, authority) == NULL && strstr(credentials[0], text) != NULL);
    CHECK(selkie_credential_read(&info, credentials[WEB], NULL) == NULL && info.serial == SERIAL && !info.is_revoked);
    CHECK(IS(&info.name[0], "web-1") && strcmp(info.rights, rights[WEB]) == 0);
    CHECK(info.trusted_count == 1 && strcmp(info.trusted[0], info.authority) == 0);
    CHECK(strlen(info.authority) == SELKIE_FINGERPRINT_SIZE - 1 && SELKIE_AUTHORITIES_MAX >= 4);
    CHECK(selkie_credential_read(&info, "# a comment\nnonsense\n", NULL) != NULL && info.line == 2);
}

static void check_names_and_rights(void) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "deploy"};
    const struct selkie_node_message message = {.struct_size = sizeof message, .name = "hello"};
    const struct selkie_node_options empty = {.struct_size = sizeof empty};
    struct selkie_credential_info info;
    struct selkie_node_member member;
    uint64_t id;
    CHECK(selkie_node_options_validate(&empty) != NULL);
    CHECK(selkie_node_find(nodes[1], address_of(WORKER), &member) && IS(member.certified_name, "*.worker"));
    CHECK(!selkie_node_can_own_jobs(nodes[1], &member, NULL));
    CHECK(selkie_node_find(nodes[0], address_of(1), &member) && selkie_node_can_own_jobs(nodes[0], &member, NULL));
    CHECK(selkie_node_find_credential(nodes[0], address_of(WEB), &info) && IS(&info.name[0], "web-1"));
    CHECK(!info.trusts_key && selkie_node_set_plaintext(nodes[0], SELKIE_PLAINTEXT_REFUSE) == 0);

    CHECK(selkie_node_send_event(nodes[WEB], "reboot", "", 0) == SELKIE_NODE_E_NOT_ALLOWED);
    CHECK(IS(selkie_node_missing_right(nodes[WEB]), "event:reboot"));
    CHECK(selkie_node_set_credential(nodes[WEB], "nonsense") == SELKIE_NODE_E_BAD_CREDENTIAL);
    CHECK(selkie_node_set_credential(nodes[WEB], credentials[WEB]) == 0);
    CHECK(selkie_node_send_event(nodes[WEB], "deploy", "", 0) == 0 &&
          selkie_node_send_query(nodes[WEB], &query, &id) == 0);
    CHECK(selkie_node_send(nodes[WEB], address_of(0), &message) == 0);
    CHECK(selkie_node_join(nodes[0], "seed.example,missing.example") == 0 &&
          selkie_node_ping(nodes[0], address_of(1)) == 0);
    settle();
    CHECK(events == MEMBERS && queries == 1 && truncated == 1 && messages == 1);
    CHECK(lookups >= 2 && pings == 1 && snapshots > 0);
}

static void check_signed_records(void) {
    struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "web/a", .value = "1", .value_size = 1};
    char text[SELKIE_ERRMSG_SIZE];
    CHECK(selkie_node_kv_validate(nodes[WEB], &entry, text) == NULL && selkie_node_kv_set(nodes[WEB], &entry) == 0);
    CHECK(selkie_node_kv_set(nodes[WORKER], &entry) == SELKIE_NODE_E_NOT_ALLOWED);
    entry.key = "presence";
    entry.is_ephemeral = true;
    CHECK(selkie_node_kv_set(nodes[0], &entry) == 0 && selkie_node_kv_wait_disks(nodes[0], 1, 0, NULL) == 0);
    settle();
    CHECK(waits == 1 && wait_error == SELKIE_NODE_E_KV_TOO_FEW_DISKS);
    CHECK(selkie_node_kv_exists(nodes[1], "presence") && !selkie_node_kv_exists(nodes[1], "absent"));
    CHECK(selkie_node_kv_get(nodes[0], "web/a", &entry) && IS(entry.author, "web-1") && entry.endorser == NULL);
    CHECK(!selkie_node_kv_is_outdated_at(nodes[0], address_of(1)));
}

static void check_revocation(void) {
    char line[SELKIE_CREDENTIAL_SIZE];
    struct selkie_credential_info info;
    struct selkie_revocation revocation;
    struct selkie_cursor cursor = {0};
    CHECK(selkie_revocation_issue(line, authority, "web-1", SERIAL + 1) == NULL);
    CHECK(selkie_credential_read(&info, credentials[WEB], line) == NULL && info.is_revoked);
    CHECK(selkie_node_revoke(nodes[0], "nonsense") == SELKIE_NODE_E_BAD_CREDENTIAL &&
          selkie_node_revoke(nodes[0], line) == 0);
    settle();
    CHECK(revocations == 1 && selkie_node_next_revocation(nodes[1], &cursor, &revocation));
    CHECK(revocation.before == SERIAL + 1 && strcmp(revocation.line, line) == 0);
    CHECK(strcmp(revocation.authority, info.authority) == 0 &&
          !selkie_node_next_revocation(nodes[1], &cursor, &revocation));
    CHECK(selkie_node_send_event(nodes[WEB], "deploy", "", 0) == SELKIE_NODE_E_REVOKED);
}

static void check_endorsement(void) {
    struct selkie_kv_record record;
    struct selkie_kv_status status;
    struct selkie_kv_entry entry;
    selkie_node_kv_get_status(nodes[0], &status);
    CHECK(status.orphans == 1 && status.unendorsed_records == 1 && status.unsigned_records == 0);
    CHECK(status.has_met_member && !status.is_incomplete && !status.is_file_aside && status.backup_suffix == NULL);
    CHECK(status.outdated_members == 0 && status.file_aside_members == 0 && status.other_limit_links == 0);
    CHECK(selkie_node_kv_next_record(nodes[0], NULL, &record) && IS(record.key, "web/a") && record.serial == SERIAL);
    CHECK(IS(record.author, "web-1") && IS(record.signer, "web-1") && !record.is_delete);
    CHECK(record.is_orphan && record.needs_endorsement && record.may_endorse);
    CHECK(selkie_node_kv_get(nodes[1], "web/a", &entry) && entry.is_orphan == 1);
    CHECK(selkie_node_kv_endorse(nodes[0], "web/a") == 0);
    settle();
    CHECK(selkie_node_kv_get(nodes[1], "web/a", &entry) && entry.is_orphan == 0);
    CHECK(IS(entry.author, "web-1") && IS(entry.endorser, "db-1"));
}

static void check_merge(void) {
    static char bytes[1 << 16];
    enum selkie_kv_file state;
    FILE *file = fopen("state/keyed.kv", "rb");
    CHECK(file != NULL);
    const size_t size = fread(bytes, 1, sizeof bytes, file);
    fclose(file);
    CHECK(selkie_node_kv_merge(nodes[0], bytes, size, false, &state) == 0 && state == SELKIE_KV_FILE_OTHER_CLUSTER);
    CHECK(!selkie_node_kv_exists(nodes[0], "flags/checkout"));
    CHECK(selkie_node_kv_merge(nodes[0], bytes, size, true, &state) == 0 &&
          selkie_node_kv_exists(nodes[0], "flags/checkout"));
    selkie_node_kv_set_aside(nodes[0], false);
}

int main(void) {
    issue();
    form_cluster();
    check_names_and_rights();
    check_signed_records();
    check_revocation();
    check_endorsement();
    check_merge();
    selkie_sim_free(sim);
    return 0;
}
