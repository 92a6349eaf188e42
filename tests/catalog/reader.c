#include "reader.h"
#include "selkie/private/agent.h"
#include "selkie/private/kv.h"
#include "selkie/private/members.h"

struct network network;
struct catalog *catalog;
const struct catalog_view *view;
void (*after_tick)(void);

selkie_node *node_of(unsigned member) {
    return network.members[member].node;
}

static void on_entry(void *context, const struct selkie_kv_entry *entry) {
    (void)context;
    catalog_follow_entry(catalog, entry);
}

static void on_host(struct member *member, struct selkie_host *host) {
    if (member == &network.members[READER]) {
        host->kv_changed = on_entry;
    }
}

void run_ms(unsigned duration_ms) {
    for (unsigned ms = 0; ms < duration_ms; ms += STEP_MS) {
        network_run(&network, SELKIE_MS(STEP_MS));
        (void)catalog_tick(catalog);
        if (after_tick != NULL) {
            after_tick();
        }
    }
}

void start_named(unsigned member, const char *name) {
    network.options.name = name;
    network_date(&network, member);
    network_start(&network, member, "10.0.0.2");
}

void start_numbered(unsigned member) {
    const char name[] = {'m', (char)('0' + member), '\0'};
    start_named(member, name);
}

void start_reader(const char *saved) {
    start_reader_keeping(saved, KEEP_S);
}

void start_reader_keeping(const char *saved, unsigned keep_s) {
    start_named(READER, "reader");
    catalog = catalog_new(
        &(struct catalog_options){.node = node_of(READER), .has_store = true, .keep_failed_us = SELKIE_S(keep_s)});
    selkie_node_follow_rows(node_of(READER), catalog_follow, catalog);
    view = catalog_view(catalog);
    assert_null(saved != NULL ? catalog_load(catalog, saved, strlen(saved)) : NULL);
    catalog_start(catalog);
}

void start_others(void) {
    for (unsigned i = 1; i < MEMBERS; i++) {
        start_numbered(i);
    }
}

void set_up_network_of(unsigned count) {
    network_init(&network, count, 1);
    network.options.kv_size = 1 << 20;
    network.options.runs_jobs = true; /* as agents do */
    network.wants_moves = true;
    network.on_host = on_host;
}

void set_up_network(void) {
    set_up_network_of(MEMBERS);
}

int set_up_alone(void **state) {
    (void)state;
    set_up_network();
    start_reader(NULL);
    return 0;
}

int set_up(void **state) {
    (void)set_up_alone(state);
    start_others();
    run_ms(20000);
    assert_int_equal(view->members.count, MEMBERS);
    return 0;
}

int tear_down(void **state) {
    (void)state;
    catalog_free(catalog);
    network_free(&network);
    return 0;
}

void offer(unsigned member, struct selkie_node_instance instance, bool has_record) {
    instance.struct_size = sizeof instance;
    selkie_inet_set_port(&instance.address, 80);
    assert_int_equal(selkie_node_set_entry(node_of(member), &(struct selkie_node_entry){instance, has_record}), 0);
    run_ms(3000);
}

void store_record(unsigned member, struct instance_record record) {
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    char key[RECORD_KEY_SIZE];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = record_key(record.service, record.id, key),
                                          .value = bytes,
                                          .value_size = record_encode(&record, bytes),
                                          .is_ephemeral = true};
    assert_int_equal(selkie_node_kv_set_reserved(node_of(member), &entry), 0);
}

void publish(unsigned member, struct instance_record record) {
    char key[RECORD_KEY_SIZE];
    record.port = 80;
    store_record(member, record);
    record.host = record.host != NULL ? record.host : "";
    const uint32_t key_digest = record_key_digest(record_key(record.service, record.id, key));
    assert_int_equal(selkie_node_announce_records(node_of(member), key_digest, record_state_digest(&record)), 0);
    run_ms(3000);
}

const struct catalog_member *member_at(unsigned member) {
    return catalog_find_member(catalog, &network.members[member].address);
}

const struct catalog_service *service(const char *name) {
    return catalog_find_service(catalog, name);
}

void crash(unsigned member) {
    network_crash(&network, member);
    RUN_UNTIL(member_at(member) == NULL || member_at(member)->is_failed, 20)
}

void hear_of_suspicion(unsigned member) {
    selkie *engine = (selkie *)selkie_node_engine(node_of(READER));
    const struct selkie_member suspect = {
        .struct_size = sizeof suspect, .identity = &network.members[member].address, .state = SELKIE_SUSPECT};
    assert_int_equal(selkie_apply_many(engine, &suspect, 1, false), 0);
    selkie_node_wake(node_of(READER));
}
