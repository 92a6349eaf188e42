#include "agent/dns/dns.h"

#include "agent/agent_state.h"
#include "agent/base/address_text.h"
#include "agent/base/local_address.h"
#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/catalog/member_records.h"
#include "agent/dns/overflow.h"
#include "agent/dns/tcp.h"
#include "agent/dns/udp.h"
#include "agent/http/acceptor.h"
#include "agent/http/tcp_socket.h"
#include "agent/settings/options.h"
#include "cli/error.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    WARNING_INTERVAL_MS = 60000, /* the interval between two warnings of one kind */
    INTERFACES_MS = 10000,       /* how long the addresses of this machine are cached */
    FAILED_MS = 1000,            /* the interval at which failed members are read again */
    OUTDATED_MS = 50,            /* the shortest interval at which changed records are read again */
    RECORDS_MS = 3000,           /* how long joining waits for records after the last member has appeared */
    JOINING_MS = 15000,          /* how long the seeds may be silent before the agent answers as a cluster of one */
    SETTLING_MS = 150            /* joining is over when no further member has appeared for this long */
};

struct dns {
    struct agent *agent;
    struct dns_responder responder;
    struct dns_reply reply;
    struct selkie_inet self; /* the address of this member when the cache was filled */
    uint64_t interfaces_read_at_ms, failed_read_at_ms, outdated_read_at_ms;
    uint64_t member_added_at_ms;  /* 0: no other member has appeared yet */
    uint64_t warned_of_cap_at_ms; /* see is_warning_due */
    struct list listeners;
    struct dns_tcp tcp;
    uint64_t queries[DNS_RESULTS];
};

/* ---- Members ---- */

static bool find_member(const void *node, const struct selkie_inet *address, struct selkie_node_member *member) {
    return selkie_node_find((const selkie_node *)node, address, member);
}

/* The node is asked each time, because a lease can end without any change of a member. */
static const struct listing *find_leader(const struct directory *directory, const char *name) {
    const selkie_node *node = directory->context;
    struct selkie_node_election election;
    bool has_leader = selkie_node_election(node, name, &election) && election.term != 0;
    return has_leader ? directory_find_listing(directory, &election.leader, election.service) : NULL;
}

static void expire_failed(struct dns *dns) {
    uint64_t keep_ms = dns->responder.settings->keep_failed_us / 1000;
    directory_expire(&dns->responder.directory, uv_now(&dns->agent->loop), keep_ms);
}

static void follow_failed(struct dns *dns) {
    uint64_t now = uv_now(&dns->agent->loop);
    expire_failed(dns);
    if (now - dns->failed_read_at_ms >= FAILED_MS) {
        directory_follow_failed(&dns->responder.directory);
        dns->failed_read_at_ms = now;
    }
}

static void on_records_changed(struct agent *agent, const struct selkie_inet *address) {
    directory_mark_outdated(&agent->dns->responder.directory, address);
}

static void follow_records(struct dns *dns) {
    uint64_t now = uv_now(&dns->agent->loop);
    if (!list_is_empty(&dns->responder.directory.outdated) &&
        (dns->responder.is_joining || now - dns->outdated_read_at_ms >= OUTDATED_MS)) {
        directory_follow_outdated(&dns->responder.directory);
        dns->outdated_read_at_ms = now;
    }
}

/* The node does not report changes of the local member. */
static void follow_self(struct dns *dns) {
    struct dns_responder *responder = &dns->responder;
    struct selkie_node_member self = own_member(dns->agent->member.node);
    uint64_t now = uv_now(&dns->agent->loop);
    bool has_moved = !selkie_inet_same_address(&self.address, &dns->self);
    if (has_moved) {
        directory_follow(&responder->directory, &dns->self);
        dns->self = self.address;
    }
    directory_follow(&responder->directory, &self.address);
    if (has_moved || now - dns->interfaces_read_at_ms >= INTERFACES_MS) {
        responder->local_address = local_address_find(&self.address);
        networks_refresh(&responder->networks);
        dns->interfaces_read_at_ms = now;
    }
}

/* The first machine of a cluster often has itself as its only seed. */
static bool is_own_seed(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    size_t own = 0, others = 0;
    while (selkie_node_next_seed(node, &cursor, &seed)) {
        ++*(seed.is_self ? &own : &others);
    }
    return own > 0 && others == 0;
}

static bool lacks_records(const struct agent *agent) {
    struct selkie_node_member member;
    for (struct selkie_cursor cursor = {0}; selkie_node_next(agent->member.node, &cursor, &member);) {
        if (member.status == SELKIE_MEMBER_ALIVE && !member_records_are_complete(agent, &member)) {
            return kv_is_on(&agent->kv);
        }
    }
    return false;
}

/* One NXDOMAIN makes a load balancer drop all servers, so we are more careful than the node: that calls itself alone
 * after a few seconds, and joined when it may have only the first part of a long member list. An agent that is cut off
 * later has seen the others fail, so it never returns to this state. */
static bool is_still_joining(const struct dns *dns) {
    const selkie_node *node = dns->agent->member.node;
    uint64_t now = uv_now(&dns->agent->loop);
    if (!dns->responder.is_joining || now - dns->agent->context.start_ms >= JOINING_MS) {
        return false;
    }
    if (dns->member_added_at_ms != 0 && selkie_node_get_state(node) != SELKIE_NODE_STATE_JOINING) {
        const uint64_t quiet_ms = now - dns->member_added_at_ms;
        return quiet_ms < SETTLING_MS || (quiet_ms < RECORDS_MS && lacks_records(dns->agent));
    }
    return selkie_node_get_state(node) != SELKIE_NODE_STATE_ALONE || !is_own_seed(node);
}

void dns_follow(struct dns *dns, const struct selkie_node_member *member) {
    if (dns == NULL) {
        return;
    }
    expire_failed(dns);
    dns->responder.is_joining = is_still_joining(dns);
    if (directory_follow(&dns->responder.directory, &member->address) && !member->is_self) {
        dns->member_added_at_ms = uv_now(&dns->agent->loop);
    }
    directory_follow(&dns->responder.directory, &member->former);
}

/* ---- Queries ---- */

/* `*warned_at_ms` is 0 before the first warning. */
static bool is_warning_due(const struct dns *dns, uint64_t *warned_at_ms) {
    uint64_t now = uv_now(&dns->agent->loop) + WARNING_INTERVAL_MS; /* so that it is never 0 */
    bool is_due = now - *warned_at_ms >= WARNING_INTERVAL_MS;
    *warned_at_ms = is_due ? now : *warned_at_ms;
    return is_due;
}

static void warn_all_failing(const struct dns *dns, struct directory_entry *service) {
    if (is_warning_due(dns, &service->warned_at_ms)) {
        log_write(&dns->agent->options.log, SELKIE_LOG_WARNING,
                  "all instances of the service %.*s are failing their health checks, so DNS returns all of them",
                  (int)strcspn(service->key, "."), service->key);
    }
}

static void warn_of_kept(const struct dns *dns, struct directory_entry *service) {
    if (is_warning_due(dns, &service->warned_at_ms)) {
        log_write(&dns->agent->options.log, SELKIE_LOG_WARNING,
                  "the service %.*s has no passing instance, but several members are suspect or failed, so gossip may "
                  "be cut: DNS keeps the instances of the failed members",
                  (int)strcspn(service->key, "."), service->key);
    }
}

static void warn_of_cap(struct dns *dns, const struct dns_client *client) {
    char text[SELKIE_INET_TEXT_SIZE];
    if (is_warning_due(dns, &dns->warned_of_cap_at_ms)) {
        log_write(&dns->agent->options.log, SELKIE_LOG_WARNING,
                  "truncated a DNS response to %s: over UDP, a public address gets at most four times the size of its "
                  "query. Have the client use TCP, or a private address",
                  selkie_inet_format(&client->from, text));
    }
}

/* Joining usually takes milliseconds. That is worth waiting for, because nginx fails a request at the first SERVFAIL. */
static bool is_answer_imminent(const struct dns *dns) {
    return dns->reply.result == DNS_WAS_NOT_READY && dns->responder.is_joining && !dns->responder.is_revoked &&
           selkie_node_get_state(dns->agent->member.node) != SELKIE_NODE_STATE_ALONE;
}

static const struct dns_reply *on_question(void *context, const struct dns_client *client, const void *bytes,
                                           size_t size) {
    struct dns *dns = context;
    follow_failed(dns);
    follow_self(dns);
    follow_records(dns);
    dns->responder.is_joining = is_still_joining(dns);
    dns->responder.is_revoked = own_is_revoked(dns->agent->member.node);
    dns->responder.hosts.now_ms = uv_now(&dns->agent->loop);
    dns_answer(&dns->responder, client, bytes, size, &dns->reply);
    if (client->can_wait && is_answer_imminent(dns)) {
        return NULL;
    }
    dns->queries[dns->reply.result]++;
    if (dns->reply.failing != NULL) {
        warn_all_failing(dns, dns->reply.failing);
    }
    if (dns->reply.kept != NULL) {
        warn_of_kept(dns, dns->reply.kept);
    }
    if (dns->reply.is_capped) {
        warn_of_cap(dns, client);
    }
    return &dns->reply;
}

struct dns_counts dns_counts(const struct dns *dns) {
    struct dns_counts counts = {.dropped_clients = 0};
    if (dns != NULL) {
        memcpy(counts.queries, dns->queries, sizeof counts.queries);
        counts.dropped_clients = dns->tcp.dropped;
    }
    return counts;
}

/* ---- Listeners ---- */

struct dns_listener {
    struct list_link link;
    struct selkie_inet wanted; /* the configured address */
    struct selkie_inet bound;  /* the same, with the port that the system chose for port 0 */
    struct dns_udp udp;
    struct acceptor clients;
    uv_timer_t end;
};

enum { TRIES = 20 /* to find a port that is free for UDP and TCP */ };

/* ---- Listeners: closing ---- */

static void on_freeable(uv_handle_t *end) {
    free(end->data);
}

/* The other handles close in the same loop iteration, before or after this one, so the next iteration frees them. */
static void on_closed(uv_handle_t *end) {
    (void)uv_timer_init(end->loop, (uv_timer_t *)end);
    uv_close(end, on_freeable);
}

static void free_later(struct dns_listener *listener, uv_loop_t *loop) {
    (void)uv_timer_init(loop, &listener->end);
    listener->end.data = listener;
    uv_close((uv_handle_t *)&listener->end, on_closed);
}

/* Stops listening, and frees the listener. Established TCP connections stay open. */
static void dns_listener_close(struct dns_listener *listener) {
    uv_loop_t *loop = listener->udp.poll.loop;
    dns_udp_stop(&listener->udp);
    acceptor_stop(&listener->clients);
    free_later(listener, loop);
}

/* ---- Listeners: opening ---- */

static void on_client(void *context, int socket) {
    dns_tcp_serve(context, socket);
}

static void forward_accept_error(void *context, int error) {
    const struct dns_tcp *tcp = context;
    tcp->on_error(tcp->context, error);
}

/* Takes ownership of the socket. Returns 0 or a libuv error. */
static int start_listener(struct dns_listener *listener, uv_loop_t *loop, int tcp_socket) {
    int failed = dns_udp_start(&listener->udp, loop, &listener->bound);
    if (failed != 0) {
        close(tcp_socket);
        return failed;
    }
    failed = acceptor_start(&listener->clients, loop, tcp_socket);
    if (failed != 0) {
        dns_udp_stop(&listener->udp);
    }
    return failed;
}

/* UDP and TCP have the same port. Port 0 becomes one that is free for TCP, but another program may have it for UDP. */
static bool try_ports(struct dns_listener *listener, uv_loop_t *loop, const char *address, struct error *error) {
    int failed = UV_EADDRINUSE;
    for (unsigned i = 0; i < TRIES && failed == UV_EADDRINUSE; i++) {
        int socket = tcp_socket_open(address, DNS_PORT, &listener->bound, error);
        if (socket < 0) {
            return false;
        }
        failed = start_listener(listener, loop, socket);
    }
    return failed == 0 || error_set(error, "%s%s", strerror(-failed), tcp_socket_advice(-failed));
}

/* Listens on an address, written as for --bind. `tcp` serves the TCP clients, and its callback also answers UDP
 * queries. Returns NULL on error. */
static struct dns_listener *dns_listener_open(struct dns_tcp *tcp, const char *address, struct error *error) {
    struct dns_listener *listener = memory_zeroed(1, sizeof *listener);
    listener->udp = (struct dns_udp){.asked = tcp->asked, .context = tcp->context};
    listener->clients = (struct acceptor){.accepted = on_client, .on_error = forward_accept_error, .context = tcp};
    if (address_text_read(address, DNS_PORT, &listener->wanted, error) &&
        try_ports(listener, tcp->loop, address, error)) {
        return listener;
    }
    free_later(listener, tcp->loop);
    return NULL;
}

/* ---- Addresses ---- */

static void on_accept_error(void *context, int error) {
    const struct dns *dns = context;
    log_write(&dns->agent->options.log, SELKIE_LOG_ERROR, "cannot accept a --dns connection for now: %s",
              uv_strerror(error));
}

const struct selkie_inet *dns_next_address(const struct dns *dns, const struct selkie_inet *last) {
    if (dns == NULL) {
        return NULL;
    }
    const struct dns_listener *previous = CONTAINER_OF(last, struct dns_listener, bound);
    const struct dns_listener *listener = previous != NULL ? LIST_AFTER(previous, struct dns_listener, link)
                                                           : LIST_FRONT(&dns->listeners, struct dns_listener, link);
    return listener != NULL ? &listener->bound : NULL;
}

/* Parses the next address of a list that was validated with the settings. */
static bool next_wanted(const char **rest, char text[ADDRESS_SIZE], struct selkie_inet *wanted) {
    struct error ignored;
    size_t length;
    const char *start = address_text_next(rest, &length);
    snprintf(text, ADDRESS_SIZE, "%.*s", start != NULL ? (int)length : 0, start != NULL ? start : "");
    return start != NULL && address_text_read(text, DNS_PORT, wanted, &ignored);
}

static bool is_wanted(const char *addresses, const struct dns_listener *listener) {
    char text[ADDRESS_SIZE];
    struct selkie_inet wanted;
    bool found = false;
    while (!found && next_wanted(&addresses, text, &wanted)) {
        found = selkie_inet_same_address(&wanted, &listener->wanted);
    }
    return found;
}

static bool is_open(const struct dns *dns, const struct selkie_inet *wanted) {
    LIST_EACH (listener, &dns->listeners, const struct dns_listener, link) {
        if (selkie_inet_same_address(&listener->wanted, wanted)) {
            return true;
        }
    }
    return false;
}

/* The wildcard address and a specific address cannot share a port. Returns the conflicting listener, or NULL. */
static const struct dns_listener *find_overlap(const struct dns *dns, const struct selkie_inet *wanted) {
    LIST_EACH (listener, &dns->listeners, const struct dns_listener, link) {
        if (selkie_inet_port(&listener->bound) == selkie_inet_port(wanted) &&
            (selkie_inet_is_unspecified(&listener->bound) || selkie_inet_is_unspecified(wanted))) {
            return listener;
        }
    }
    return NULL;
}

static bool addresses_overlap(const struct selkie_inet *a, const struct selkie_inet *b) {
    return tcp_socket_covers(a, b) || tcp_socket_covers(b, a);
}

/* Returns the other setting for which this agent listens at the address, or NULL. */
static const char *find_other_use(const struct agent *agent, const struct selkie_inet *wanted) {
    const struct selkie_inet member = selkie_uv_bound(&agent->member);
    for (size_t i = 0; i < agent->http_listener_count; i++) {
        if (addresses_overlap(&agent->http_listeners[i].address, wanted)) {
            return "http";
        }
    }
    return addresses_overlap(&member, wanted) ? "bind" : NULL;
}

/* Appends the listener, to keep the order of the settings. */
static bool open_one(struct dns *dns, const char *domain, const char *address, const struct selkie_inet *wanted,
                     struct error *error) {
    char text[SELKIE_INET_TEXT_SIZE];
    struct dns_listener *listener = dns_listener_open(&dns->tcp, address, error);
    const struct dns_listener *overlap = listener == NULL ? find_overlap(dns, wanted) : NULL;
    const char *setting = listener == NULL ? find_other_use(dns->agent, wanted) : NULL;
    if (setting != NULL) {
        error_set(error, "--%s already uses this port", setting);
    } else if (overlap != NULL) {
        error_set(error, "this agent already uses the port at %s: restart it without that address",
                  selkie_inet_format(&overlap->bound, text));
    }
    if (listener == NULL) {
        error_prefix(error, "--dns %s: ", address);
        return false;
    }
    list_append(&dns->listeners, &listener->link);
    log_write(&dns->agent->options.log, SELKIE_LOG_INFO, "serving DNS for the domain %s at %s", domain,
              selkie_inet_format(&listener->bound, text));
    return true;
}

/* ---- Life cycle ---- */

static void start_server(struct agent *agent) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    struct dns *dns = agent->dns = memory_zeroed(1, sizeof *dns);
    dns->agent = agent;
    dns->responder.settings = &agent->options.dns_settings;
    dns->responder.find_leader = find_leader;
    dns->responder.is_joining = selkie_node_get_state(agent->member.node) == SELKIE_NODE_STATE_JOINING;
    dns->responder.directory = (struct directory){.find = find_member,
                                                  .context = agent->member.node,
                                                  .list_overflow = overflow_list,
                                                  .overflow_context = agent,
                                                  .seed = uv_hrtime()};
    member_records_subscribe(agent, READER_DNS, on_records_changed);
    dns->responder.hosts.random = uv_hrtime();
    dns->tcp =
        (struct dns_tcp){.asked = on_question, .on_error = on_accept_error, .context = dns, .loop = &agent->loop};
    while (selkie_node_next(agent->member.node, &cursor, &member)) {
        directory_follow(&dns->responder.directory, &member.address);
    }
}

bool dns_open(struct agent *agent, const struct agent_options *options, struct error *error) {
    const struct dns_settings *settings = &options->dns_settings;
    const char *addresses = options->dns;
    char text[ADDRESS_SIZE];
    struct selkie_inet wanted;
    bool good = true;
    bool has_defaults = settings->ttl_s == 0 && strcmp(settings->domain, DNS_DEFAULT_DOMAIN) == 0 &&
                        settings->keep_failed_us == DNS_DEFAULT_KEEP_FAILED_US;
    if (addresses[0] == '\0' && !has_defaults) {
        log_write(&options->log, SELKIE_LOG_WARNING,
                  "--dns-domain, --dns-ttl and --dns-keep-failed have no effect without --dns");
    }
    while (good && next_wanted(&addresses, text, &wanted)) {
        if (agent->dns == NULL) {
            start_server(agent);
        }
        good = is_open(agent->dns, &wanted) || open_one(agent->dns, settings->domain, text, &wanted, error);
    }
    return good;
}

static void close_all_but(struct dns *dns, const char *addresses) {
    LIST_EACH_SAFE (listener, &dns->listeners, struct dns_listener, link) {
        if (!is_wanted(addresses, listener)) {
            list_remove(&dns->listeners, &listener->link);
            dns_listener_close(listener);
        }
    }
}

void dns_close_others(struct agent *agent) {
    if (agent->dns != NULL) {
        close_all_but(agent->dns, agent->options.dns);
    }
}

/* The rest is released when the process exits, because clients are still being disconnected. */
void dns_stop(struct agent *agent) {
    if (agent->dns != NULL) {
        close_all_but(agent->dns, "");
        dns_tcp_stop(&agent->dns->tcp);
        directory_clear(&agent->dns->responder.directory);
        networks_free(&agent->dns->responder.networks);
    }
}
