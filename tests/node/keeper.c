#include "keeper.h"

#include <string.h>

#include "common/test.h"

unsigned keeper_owner_changes[LEDGER_MEMBERS];

static void (*add_exchange_callbacks)(struct member *member, struct selkie_host *host);

static void count_owner_change(void *ctx) {
    keeper_owner_changes[(struct member *)ctx - ledger.network.members]++;
}

static void add_callbacks(struct member *member, struct selkie_host *host) {
    add_exchange_callbacks(member, host);
    host->owners_changed = count_owner_change;
}

void keeper_init(unsigned members, const char *among) {
    exchange_init(members);
    memset(keeper_owner_changes, 0, sizeof keeper_owner_changes);
    add_exchange_callbacks = ledger.network.on_host;
    ledger.network.on_host = add_callbacks;
    ledger.network.options.owns_among = among;
    ledger.network.options.never_impaired = true;
}

void keeper_form(unsigned members) {
    keeper_init(members, "");
    ledger_start();
}

uint64_t keeper_tenure(unsigned member, uint32_t key) {
    return selkie_node_tenure(ledger_node(member), &key, sizeof key);
}

bool keeper_owns(unsigned member, uint32_t key) {
    struct selkie_inet owner;
    return selkie_node_owners(ledger_node(member), &key, sizeof key, NULL, &owner, 1) == 1 &&
           selkie_inet_same_address(&owner, &ledger.network.members[member].address);
}

void keeper_set_tag(unsigned member, const char *key, const char *value) {
    assert_int_equal(selkie_node_set_tag(ledger_node(member), key, value), 0);
    ledger_run(SELKIE_S(2));
}

uint64_t keeper_time_request(uint32_t key) {
    const uint64_t asked_at = ledger.network.now;
    assert_int_equal(exchange_ask_owner(key, SELKIE_S(20)), 0);
    while (exchange.requests[exchange.count].error == STILL_OPEN) {
        ledger_run(SELKIE_MS(5));
    }
    assert_int_equal(exchange.requests[exchange.count].error, 0);
    return ledger.network.now - asked_at;
}
