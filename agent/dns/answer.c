#include "agent/dns/answer.h"

#include "agent/dns/names.h"
#include "base/fnv.h"

#include <stdio.h>
#include <string.h>

enum {
    UDP_LOCAL_MAX = 8192, /* some clients, such as haproxy, do not retry over TCP */
    UDP_MAX = 1232,       /* avoids IP fragmentation on any network */
    UDP_TIMES = 4,        /* the highest amplification factor for a spoofed source address */
    IPV4_AT = 12,         /* the offset in an IPv4-mapped IPv6 address */
    SRV_SIZE = 6,         /* without the target */
    STRING_MAX = 255,
    TXT_CAPACITY = 2 * SELKIE_DATA_MAX,
    SEEN = 4096, /* a power of two, above the number of records that are compared */
    /* Query types for zone transfers. */
    TRANSFERS = 251,
    TRANSFERS_END = 254
};

const char *const dns_result_names[] = {"answered", "empty", "no-such-name", "refused", "invalid"};

/* The state of building one response. */
struct task {
    struct dns_responder *responder;
    const struct dns_client *client;
    const struct dns_question *question;
    struct dns_answer answer;
    uint8_t *bytes;      /* of the response */
    bool is_partial;     /* not all members fit */
    uint64_t seen[SEEN]; /* hashes of records, because several members may share an address */
};

static bool asks_for(const struct task *task, enum dns_type type) {
    return task->question->type == type || task->question->type == DNS_ANY;
}

/* Returns false if a record of this type with the same data was already added. */
static bool is_new(struct task *task, enum dns_type type, const void *data, size_t size) {
    uint64_t hash = fnv64_add(fnv64_add(FNV64_INIT, &type, sizeof type), data, size);
    size_t at = (size_t)(hash >> 32) % SEEN;
    while (task->seen[at] != 0 && task->seen[at] != hash) {
        at = (at + 1) % SEEN;
    }
    bool known = task->seen[at] == hash;
    task->seen[at] = hash;
    return !known;
}

/* ---- Addresses ---- */

/* Finds the address at which this client reaches a member. A loopback address is useless to a remote client. */
static struct selkie_inet find_client_address(const struct task *task, const struct host *host) {
    const struct dns_client *client = task->client;
    bool is_unreachable = selkie_inet_is_loopback(&host->address) || selkie_inet_is_placeholder(&host->address);
    if (client->is_local) {
        return host->is_self ? task->responder->local_address : host->address;
    }
    return is_unreachable ? client->at : host->address;
}

static void add_address(struct task *task, enum dns_section section, size_t owner, const struct selkie_inet *address) {
    bool is_v4 = selkie_inet_is_v4(address);
    size_t first = is_v4 ? IPV4_AT : 0;
    (void)dns_add(&task->answer, section, owner, is_v4 ? DNS_A : DNS_AAAA, address->ip + first,
                  sizeof address->ip - first);
}

static void answer_address(struct task *task, const struct selkie_inet *address) {
    enum dns_type type = selkie_inet_is_v4(address) ? DNS_A : DNS_AAAA;
    if (asks_for(task, type) && is_new(task, type, address->ip, sizeof address->ip)) {
        add_address(task, DNS_ANSWER, DNS_QUESTION_AT, address);
    }
}

/* ---- Names ---- */

static size_t write_host(const struct host *host, uint8_t bytes[DNS_NAME_SIZE]) {
    char name[DNS_NAME_SIZE + sizeof "." DNS_DOMAIN];
    snprintf(name, sizeof name, "%s." DNS_DOMAIN, host->name);
    return dns_write_name(bytes, name);
}

static void answer_name(struct task *task, const struct host *host) {
    uint8_t data[DNS_NAME_SIZE];
    size_t size = write_host(host, data);
    if (is_new(task, DNS_PTR, data, size)) {
        (void)dns_add(&task->answer, DNS_ANSWER, DNS_QUESTION_AT, DNS_PTR, data, size);
    }
}

/* ---- Services ---- */

/* The priority makes clients prefer nearby members. Returns the offset of the member's name, or 0 if no record was
 * added. */
static size_t answer_service(struct task *task, const struct host *host) {
    uint8_t data[SRV_SIZE + DNS_NAME_SIZE] = {0, (uint8_t)(1 + host->distance), 0,
                                              1, (uint8_t)(host->port >> 8),    (uint8_t)host->port};
    size_t size = SRV_SIZE + write_host(host, data + SRV_SIZE);
    if (host->port == 0 || !is_new(task, DNS_SRV, data + 2, size - 2)) {
        return 0;
    }
    size_t at = dns_add(&task->answer, DNS_ANSWER, DNS_QUESTION_AT, DNS_SRV, data, size);
    return at != 0 ? at + SRV_SIZE : 0;
}

/* Additional address records save clients a query for each member. Returns how many members fit. */
static size_t answer_services(struct task *task) {
    const struct host_list *list = &task->responder->hosts;
    size_t names[HOSTS_MAX];
    for (size_t i = 0; i < list->count; i++) {
        names[i] = answer_service(task, &list->hosts[i]);
        if (task->answer.is_cut) {
            return i;
        }
    }
    for (size_t i = 0; i < list->count && !task->is_partial; i++) {
        struct selkie_inet address = find_client_address(task, &list->hosts[i]);
        const uint8_t *name = task->answer.bytes + names[i];
        if (names[i] != 0 && is_new(task, DNS_A, name, strlen((const char *)name))) {
            add_address(task, DNS_ADDITIONAL, names[i], &address);
        }
    }
    return list->count;
}

/* ---- Tags ---- */

/* A record for each tag. A long one continues in further strings. */
static void answer_tags(struct task *task, const struct selkie_inet *address) {
    struct selkie_node_member member;
    const char *tag = directory_get_member(&task->responder->directory, address, &member) ? member.tags : "";
    for (; *tag != '\0'; tag++) {
        uint8_t data[TXT_CAPACITY];
        size_t size = 0;
        do {
            size_t length = strnlen(tag, STRING_MAX);
            data[size++] = (uint8_t)length;
            memcpy(data + size, tag, length);
            size += length;
            tag += length;
        } while (*tag != '\0');
        (void)dns_add(&task->answer, DNS_ANSWER, DNS_QUESTION_AT, DNS_TXT, data, size);
    }
}

/* ---- The domain ---- */

static size_t domain_at(const struct task *task) {
    return task->question->end - 4 - sizeof "." DNS_DOMAIN;
}

/* The SOA record gives resolvers the negative caching TTL: 0 seconds. */
static void add_authority(struct task *task, enum dns_section section, size_t owner) {
    static const uint8_t times[] = {0, 0, 0, 1, 0, 0, 14, 16, 0, 0, 2, 88, 0, 1, 81, 128, 0, 0, 0, 0};
    uint8_t data[2 * DNS_NAME_SIZE];
    size_t size = dns_write_name(data, "ns." DNS_DOMAIN);
    size += dns_write_name(data + size, "hostmaster." DNS_DOMAIN);
    memcpy(data + size, times, sizeof times);
    (void)dns_add(&task->answer, section, owner, DNS_SOA, data, size + sizeof times);
}

static void answer_domain(struct task *task) {
    uint8_t data[DNS_NAME_SIZE];
    if (asks_for(task, DNS_SOA)) {
        add_authority(task, DNS_ANSWER, DNS_QUESTION_AT);
    }
    if (asks_for(task, DNS_NS)) {
        size_t size = dns_write_name(data, "ns." DNS_DOMAIN);
        size_t at = dns_add(&task->answer, DNS_ANSWER, DNS_QUESTION_AT, DNS_NS, data, size);
        add_address(task, DNS_ADDITIONAL, at, &task->client->at);
    }
}

/* ---- Queries ---- */

static void answer_host(struct task *task, enum name_kind kind, const struct host *host) {
    struct selkie_inet address = find_client_address(task, host);
    if (kind == NAME_ADDRESS) {
        if (asks_for(task, DNS_PTR)) {
            answer_name(task, host);
        }
        return;
    }
    answer_address(task, &address);
    if (kind == NAME_MEMBER && asks_for(task, DNS_TXT)) {
        answer_tags(task, &host->address);
    }
}

static size_t room_for(const struct dns_client *client, const struct dns_question *question) {
    size_t max = client->is_local ? UDP_LOCAL_MAX : UDP_MAX;
    if (client->uses_tcp) {
        return DNS_ANSWER_MAX;
    }
    max = !client->is_local && max > UDP_TIMES * question->size ? UDP_TIMES * question->size : max;
    return question->udp_size < max ? question->udp_size : max;
}

/* Returns how many members fit. */
static size_t answer_hosts(struct task *task, enum name_kind kind) {
    const struct host_list *list = &task->responder->hosts;
    for (size_t i = 0; i < list->count; i++) {
        answer_host(task, kind, &list->hosts[i]);
        if (task->answer.is_cut) {
            return i;
        }
    }
    return kind == NAME_SERVICE && asks_for(task, DNS_SRV) ? answer_services(task) : list->count;
}

static void begin(struct task *task) {
    dns_begin(&task->answer, task->question, task->bytes, room_for(task->client, task->question));
    memset(task->seen, 0, sizeof task->seen);
}

/* Not all members fit, so pick a stable subset. Some programs, such as haproxy, do not retry over TCP, and would
 * replace their servers whenever the subset changed. This does not help remote clients: see UDP_TIMES. */
static void answer_some(struct task *task, enum name_kind kind) {
    struct host_list *list = &task->responder->hosts;
    hosts_order(list);
    begin(task);
    hosts_keep(list, answer_hosts(task, kind));
    begin(task);
    task->is_partial = true;
    (void)answer_hosts(task, kind);
    task->answer.is_cut = true;
}

/* Returns false if no member has this name. */
static bool answer_members(struct task *task, enum name_kind kind, const char *key, struct dns_reply *reply) {
    struct host_list *list = &task->responder->hosts;
    struct directory_entry *entry = directory_find(&task->responder->directory, key);
    if (entry == NULL) {
        return false;
    }
    hosts_list(list, &task->responder->directory, entry);
    reply->failing = list->all_fail ? entry : NULL;
    if (answer_hosts(task, kind) < list->count && task->client->is_local) {
        answer_some(task, kind);
    }
    return list->count > 0;
}

/* Returns the result that applies if no record shows that the name exists. */
static enum dns_result answer_question(struct task *task, struct dns_reply *reply) {
    char key[DNS_NAME_SIZE];
    enum name_kind kind = names_read(task->question->name, key);
    switch (kind) {
    case NAME_DOMAIN:
        answer_domain(task);
        return DNS_WAS_EMPTY;
    case NAME_SERVER:
        answer_address(task, &task->client->at);
        return DNS_WAS_EMPTY;
    case NAME_EMPTY_NONTERMINAL:
        return DNS_WAS_EMPTY;
    case NAME_MEMBER:
    case NAME_SERVICE:
        return answer_members(task, kind, key, reply) ? DNS_WAS_EMPTY : DNS_WAS_MISSING;
    case NAME_ADDRESS:
        return answer_members(task, kind, key, reply) ? DNS_WAS_EMPTY : DNS_WAS_REFUSED;
    case NAME_MISSING:
        return DNS_WAS_MISSING;
    case NAME_FOREIGN:
    default:
        return DNS_WAS_REFUSED;
    }
}

static bool runs_here(const struct dns_question *question) {
    bool is_transfer = question->type >= TRANSFERS && question->type <= TRANSFERS_END;
    return !is_transfer && (question->class == DNS_CLASS_IN || question->class == DNS_CLASS_ANY);
}

static enum dns_code conclude(struct task *task, struct dns_reply *reply) {
    static const enum dns_code codes[] = {[DNS_WAS_ANSWERED] = DNS_NO_ERROR,
                                          [DNS_WAS_EMPTY] = DNS_NO_ERROR,
                                          [DNS_WAS_MISSING] = DNS_NO_SUCH_NAME,
                                          [DNS_WAS_REFUSED] = DNS_REFUSED};
    reply->result = runs_here(task->question) ? answer_question(task, reply) : DNS_WAS_REFUSED;
    if (task->answer.counts[DNS_ANSWER] > 0 || task->answer.is_cut) {
        reply->result = DNS_WAS_ANSWERED;
    } else if (reply->result != DNS_WAS_REFUSED) {
        bool is_reverse = strstr(task->question->name, ".arpa") != NULL;
        add_authority(task, DNS_AUTHORITY, is_reverse ? DNS_QUESTION_AT : domain_at(task));
    }
    return codes[reply->result];
}

bool dns_is_local(const struct selkie_inet *from, const struct selkie_inet *at) {
    return selkie_inet_is_loopback(from) || memcmp(from->ip, at->ip, sizeof from->ip) == 0;
}

void dns_answer(struct dns_responder *responder, const struct dns_client *client, const void *bytes, size_t size,
                struct dns_reply *reply) {
    struct dns_question question;
    struct task task;
    enum dns_code code = dns_read(&question, bytes, size);
    reply->size = 0;
    reply->result = DNS_WAS_INVALID;
    reply->failing = NULL;
    if (code == DNS_SILENCE) {
        return;
    }
    task.responder = responder;
    task.client = client;
    task.question = &question;
    task.bytes = reply->bytes;
    task.is_partial = false;
    begin(&task);
    if (code == DNS_NO_ERROR) {
        code = conclude(&task, reply);
    }
    reply->size = dns_end(&task.answer, code);
}
