#include "fuzz/host.h"

#include <string.h>

#include "fuzz/input.h"

/* ---- Memory ---- */

static void *resize(void *ctx, void *old, size_t old_size, size_t new_size) {
    struct host *host = (struct host *)ctx;
    host->memory -= old_size;
    if (new_size == 0) {
        free(old);
        return NULL;
    }
    if (host->allocations_until_failure > 0 && --host->allocations_until_failure == 0) {
        return NULL;
    }
    host->memory += new_size;
    FUZZ_MUST(host->memory <= HOST_MEMORY_MOST);
    return malloc(new_size);
}

/* ---- What a node asks for ---- */

static uint64_t now(void *ctx) {
    return ((struct host *)ctx)->now;
}

static void random_bytes(void *ctx, void *bytes, size_t size) {
    struct host *host = (struct host *)ctx;
    for (size_t i = 0; i < size; i++) {
        host->random = host->random * 6364136223846793005u + 1442695040888963407u;
        ((unsigned char *)bytes)[i] = (unsigned char)(host->random >> 56);
    }
}

static int send_to(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct host *host = (struct host *)ctx;
    FUZZ_MUST(size > 0 && size <= HOST_DATAGRAM_MOST);
    if (host->sent) {
        host->sent(host, to, bytes, size);
        return 0;
    }
    return (int)(size % 2);
}

static int search(void *ctx, const void *bytes, size_t size) {
    const struct selkie_inet nobody = host_address(0);
    return send_to(ctx, &nobody, bytes, size);
}

static void look_up(void *ctx, uint32_t lookup, const char *name) {
    FUZZ_MUST(strlen(name) > 0);
    ((struct host *)ctx)->lookup = lookup;
}

static void store(void *ctx, const void *snapshot, size_t size) {
    struct host *host = (struct host *)ctx;
    FUZZ_MUST(size > 16);
    if (host->stored) {
        host->stored(host, snapshot, size);
    }
}

static const char *store_keys(void *ctx, const struct selkie_node_key_change *change) {
    (void)ctx;
    FUZZ_MUST(change->key_count > 0 && change->key_count <= SELKIE_KEYS_MAX);
    return NULL;
}

/* ---- What it tells ---- */

/* All that comes from others can be shown as it is. */
static void must_be_plain(const char *text) {
    for (; *text != '\0'; text++) {
        FUZZ_MUST((unsigned char)*text >= ' ' && *text != 0x7f);
    }
}

static void must_be_member(const struct selkie_node_member *member) {
    FUZZ_MUST(selkie_inet_member_validate(&member->address) == NULL);
    FUZZ_MUST(strlen(member->name) <= 255);
    must_be_plain(member->name);
    for (const char *tag = member->tags; *tag != '\0'; tag += strlen(tag) + 1) {
        must_be_plain(tag);
        FUZZ_MUST(tag[0] != '=' && strchr(tag, '='));
    }
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    while (selkie_node_next_instance(member, &cursor, &instance)) {
        FUZZ_MUST(strlen(instance.service) > 0 && strlen(instance.service) <= 63 &&
                  instance.state <= SELKIE_SERVICE_DRAINING);
        must_be_plain(instance.service);
    }
}

static void changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    struct host *host = (struct host *)ctx;
    FUZZ_MUST(change < SELKIE_NODE_CHANGE_COUNT);
    must_be_member(member);
    if (host->changed) {
        host->changed(host, change, member);
    }
}

static void hear(void *ctx, const struct selkie_node_event *event) {
    struct host *host = (struct host *)ctx;
    FUZZ_MUST(strlen(event->name) > 0 && strlen(event->name) + event->payload_size <= 1024);
    FUZZ_MUST(((const char *)event->payload)[event->payload_size] == '\0');
    must_be_plain(event->name);
    if (host->heard) {
        host->heard(host, event);
    }
}

/* A number that nobody asked for is refused. */
static void answer(void *ctx, const struct selkie_node_incoming_query *question) {
    const struct host *host = (const struct host *)ctx;
    FUZZ_MUST(strlen(question->name) > 0 && question->payload_size <= 1024 && question->timeout_us > 0);
    must_be_plain(question->name);
    (void)!selkie_node_answer(host->node, question->query, question->payload, question->payload_size);
}

static void hear_reply(void *ctx, const struct selkie_node_reply *reply) {
    struct host *host = (struct host *)ctx;
    FUZZ_MUST(reply->kind <= SELKIE_REPLY_END);
    if (host->replied) {
        host->replied(host, reply);
    }
}

/* Its program confirms messages. */
static void receive(void *ctx, const struct selkie_node_message *message) {
    struct host *host = (struct host *)ctx;
    must_be_plain(message->name);
    host->received(host, message);
}

static void lose(void *ctx, const struct selkie_inet *receiver, int why, const struct selkie_node_message *message) {
    (void)ctx;
    FUZZ_MUST(selkie_inet_port(receiver) != 0 && why < 0);
    must_be_plain(message->name);
}

static void must_be_entry(const struct selkie_kv_entry *entry) {
    FUZZ_MUST(strlen(entry->key) > 0 && strlen(entry->key) <= SELKIE_KV_KEY_MAX);
    FUZZ_MUST(entry->value_size <= SELKIE_KV_VALUE_MAX && entry->ttl_us <= SELKIE_KV_TTL_MAX);
    FUZZ_MUST(entry->value == NULL || ((const char *)entry->value)[entry->value_size] == '\0');
    FUZZ_MUST(!entry->is_ephemeral || selkie_inet_member_validate(&entry->member) == NULL);
    must_be_plain(entry->key);
}

static void kv_changed(void *ctx, const struct selkie_kv_entry *entry) {
    (void)ctx;
    must_be_entry(entry);
}

static void kv_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    (void)ctx;
    FUZZ_MUST(result->wait != 0 && result->error <= 0 && result->missing_count <= result->missing_total);
}

static void kv_write(void *ctx, const struct selkie_kv_write *write) {
    struct host *host = (struct host *)ctx;
    host->kv_write(host, write);
}

static void write_log(void *ctx, enum selkie_log_level level, const char *line) {
    (void)ctx;
    (void)level;
    must_be_plain(line);
}

/* ---- The node ---- */

struct selkie_inet host_address(unsigned last_byte) {
    struct selkie_inet address = {.ip = {[10] = 0xff, 0xff, 10, 0, 0, (uint8_t)last_byte}, .port = {0x1f, 0x0a}};
    return address;
}

void host_start(struct host *host, struct selkie_node_options *options) {
    struct selkie_host given;
    struct selkie_allocator allocator;
    SELKIE_INIT(&given);
    SELKIE_INIT(&allocator);
    given.ctx = allocator.ctx = host;
    given.now = now;
    given.send = send_to;
    given.resolve = look_up;
    given.discover = search;
    given.changed = changed;
    given.event = hear;
    given.query = answer;
    given.replied = hear_reply;
    given.write_snapshot = store;
    given.store_keys = store_keys;
    given.log = write_log;
    given.random = random_bytes;
    given.message = host->received != NULL ? receive : NULL;
    given.request = host->requested;
    given.response = host->responded;
    given.lost = lose;
    given.kv_changed = kv_changed;
    given.kv_waited = kv_waited;
    given.kv_write = host->kv_write != NULL ? kv_write : NULL;
    given.confirms_messages = true;
    allocator.resize = resize;
    options->host = &given;
    options->allocator = &allocator;
    FUZZ_MUST(selkie_node_new(&host->node, options) == 0);
}

static void look_at_elections(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_election election;
    struct selkie_node_instance instance;
    while (selkie_node_next_election(node, &cursor, &election)) {
        FUZZ_MUST(election.name[strspn(election.name, "abcdefghijklmnopqrstuvwxyz0123456789-")] == '\0');
        FUZZ_MUST(election.term <= SELKIE_NODE_TERM_MAX && election.candidates <= election.voters);
        FUZZ_MUST(!selkie_node_leader_instance(node, election.name, &instance) || election.service[0] != '\0');
    }
}

static void look_at_entries(const selkie_node *node) {
    char previous[SELKIE_KV_KEY_MAX + 1] = "";
    struct selkie_kv_entry entry;
    for (bool has = selkie_node_kv_next(node, NULL, NULL, &entry); has;
         has = selkie_node_kv_next(node, NULL, &entry, &entry)) {
        must_be_entry(&entry);
        FUZZ_MUST(strcmp(previous, entry.key) < (entry.is_ephemeral ? 1 : 0));
        memcpy(previous, entry.key, strlen(entry.key) + 1);
    }
}

void host_look(const struct host *host) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    unsigned count = 0;
    while (selkie_node_next(host->node, &cursor, &member)) {
        must_be_member(&member);
        FUZZ_MUST(member.is_self == (count++ == 0));
    }
    FUZZ_MUST(count <= 51);
    look_at_elections(host->node);
    look_at_entries(host->node);
    FUZZ_MUST(selkie_node_wait_ms(host->node) >= -1);
    FUZZ_MUST(selkie_node_metrics(host->node, NULL, 0) > 1000);
}

void host_end(struct host *host) {
    selkie_node_free(host->node);
    FUZZ_MUST(host->memory == 0);
}
