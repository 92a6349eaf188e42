#include "node/kv/certified.h"

#include "node/call.h"
#include "node/kv/signing.h"

static const unsigned char shared_key[SELKIE_KEY_SIZE] = {1};

struct captured captured;

static const char *name_of(unsigned member) {
    static char name[16];
    snprintf(name, sizeof name, "m%u", member);
    return name;
}

void certified_init(const char *const *rights, uint64_t limit) {
    unsigned count = 0;
    while (rights[count] != NULL) {
        count++;
    }
    stores_init(count, limit);
    for (unsigned i = 0; i < count; i++) {
        if (rights[i][0] != '\0') {
            certified_issue(i, 0, rights[i], 1);
        }
    }
}

void certified_form(const char *const *rights, uint64_t limit) {
    certified_init(rights, limit);
    for (unsigned i = 0; i < stores.network.count; i++) {
        certified_start(i, 0);
        stores_run(SELKIE_MS(1));
    }
    stores_until_equal(SELKIE_S(20));
    stores_run(SELKIE_MS(100));
}

void certified_start(unsigned member, int64_t clock_error_s) {
    stores.network.options.name = name_of(member);
    stores_start(member, clock_error_s);
}

void certified_restart(unsigned member) {
    stores.network.options.name = name_of(member);
    stores_restart(member, 0);
}

void certified_set_credential(unsigned member, const char *credential) {
    char *stored = stores.network.members[member].credential;
    snprintf(stored, sizeof stores.network.members[member].credential, "%s", credential != NULL ? credential : "");
    if (stores_node(member) != NULL) {
        assert_int_equal(selkie_node_set_credential(stores_node(member), credential), 0);
    }
}

void certified_issue(unsigned member, unsigned authority, const char *rights, uint64_t serial) {
    certified_set_credential(member, authority_credential(authority, name_of(member), rights, serial));
}

void certified_set_key(bool has_key) {
    stores.network.options.keys = has_key ? shared_key : NULL;
    stores.network.options.key_count = has_key;
    for (unsigned i = 0; i < stores.network.count; i++) {
        if (stores_node(i) != NULL) {
            assert_int_equal((has_key ? selkie_node_add_key : selkie_node_remove_key)(stores_node(i), shared_key), 0);
        }
    }
}

void certified_revoke(unsigned through, unsigned member) {
    assert_int_equal(selkie_node_revoke(stores_node(through), authority_revocation(0, name_of(member), 2)), 0);
}

unsigned certified_endorse(unsigned member) {
    struct selkie_kv_record record;
    char key[SELKIE_KV_KEY_MAX + 1] = "";
    unsigned count = 0;
    while (selkie_node_kv_next_record(stores_node(member), key, &record)) {
        snprintf(key, sizeof key, "%s", record.key);
        if (record.needs_endorsement && record.may_endorse) {
            assert_int_equal(selkie_node_kv_endorse(stores_node(member), key), 0);
            count++;
        }
    }
    return count;
}

/* ---- Hostile members ---- */

void certified_disable_own_checks(unsigned member) {
    stores_node(member)->trust->own.rights = "all";
}

void certified_capture(unsigned member, const char *key) {
    const selkie_node *node = stores_node(member);
    const struct kv_entry *entry = kv_entries_find(node, &(struct kv_name){key, strlen(key), NULL});
    entry = entry != NULL ? entry : kv_entries_find(node, &(struct kv_name){key, strlen(key), node_self(node)});
    assert_non_null(entry);
    struct kv_record record = {.type = KV_UPDATE, .update = kv_entry_to_update(node, entry)};
    struct selkie_writer out = {captured.bytes, sizeof captured.bytes, false};
    captured.certificate = certificate_copy(&record.update.signature.signer->certificate, captured.certificate_bytes);
    kv_record_write(&out, &record, 0);
    assert_true(kv_record_read(&(struct selkie_reader){captured.bytes, sizeof captured.bytes, false}, &record));
    captured.update = record.update;
}

void certified_replay(unsigned member) {
    selkie_node *node = call_begin(stores_node(member));
    struct kv_update update = captured.update;
    if (update.signature.bytes != NULL) {
        update.signature.signer = kv_signers_add(node, &captured.certificate);
        update.signature.signer->validity = CERTIFICATE_VALID;
    }
    assert_non_null(kv_entries_put(node, kv_entries_find_for(node, &update), &update, KV_ALL_LINKS));
    call_end(node, 0);
    stores_run(SELKIE_MS(100));
}

int certified_merge(unsigned member, unsigned sender) {
    selkie_node *node = call_begin(stores_node(member));
    struct kv_link *link = stores_link(member, sender);
    struct kv_update update = captured.update;
    assert_true(kv_signers_receive(node, &captured.certificate, kv_link_bit(link)));
    assert_true(kv_signers_resolve(node, &update.signature));
    return call_end(node, kv_merge(node, update, link));
}

void certified_forge(unsigned member, struct kv_update update) {
    selkie_node *node = call_begin(stores_node(member));
    update.key_size = strlen(update.key);
    update.value_size = strlen(update.value);
    update.tag = update.is_ephemeral ? kv_ephemeral_tag(&update.member, 1) : 1;
    assert_non_null(kv_put_signed(node, kv_entries_find_for(node, &update), update));
    call_end(node, 0);
    stores_run(SELKIE_MS(100));
}
