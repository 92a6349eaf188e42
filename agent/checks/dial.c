#include "agent/checks/dial.h"

#include "agent/base/background.h"
#include "agent/base/handle.h"
#include "agent/base/local_address.h"
#include "agent/checks/budget.h"
#include "agent/programs/program.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { ADDRESSES_MAX = 8, DELAY_MIN_MS = 10, DELAY_MAX_MS = 250 /* until the next address is tried */ };

/* The addresses of a host, as the resolver thread returns them. */
struct found {
    int failed;   /* an error of getaddrinfo */
    int shortage; /* the libuv error if the agent lacked resources for it; otherwise 0 */
    unsigned count;
    struct sockaddr_storage addresses[ADDRESSES_MAX];
};

/* A socket that is connecting. */
struct candidate {
    uv_tcp_t tcp; /* first, so that freeing the socket frees the candidate */
    uv_connect_t connect;
    unsigned index; /* of its address */
};

struct dial {
    const struct target *target;
    dial_ended *ended;
    void *context;
    struct found found;
    struct candidate *candidates[ADDRESSES_MAX]; /* by address, or NULL */
    unsigned candidate_count;                    /* all but one are taken from the budget here */
    unsigned next;                               /* of the addresses */
    uv_timer_t timer;
    bool is_resolving, is_stopped;
    bool is_redirect, has_found_machine;
    struct sockaddr_storage machine; /* of a redirect */
    struct dial_result result;
};

/* ---- Closing ---- */

void dial_close_socket(uv_tcp_t *tcp) {
    uv_close((uv_handle_t *)tcp, free_handle);
}

static uv_tcp_t *take_candidate(struct dial *dial, unsigned index) {
    struct candidate *candidate = dial->candidates[index];
    dial->candidates[index] = NULL;
    if (--dial->candidate_count > 0) {
        check_budget_return(1);
    }
    return &candidate->tcp;
}

bool dial_is_elsewhere(const struct dial *dial) {
    return dial->is_redirect && !dial->has_found_machine;
}

static void on_closed(uv_handle_t *timer) {
    struct dial *dial = timer->data;
    dial->result.is_elsewhere = dial_is_elsewhere(dial);
    dial->ended(dial->context, &dial->result);
    free(dial);
}

static void finish_dial(struct dial *dial) {
    for (unsigned i = 0; i < dial->next; i++) {
        if (dial->candidates[i] != NULL) {
            dial_close_socket(take_candidate(dial, i));
        }
    }
    if (!uv_is_closing((uv_handle_t *)&dial->timer)) {
        uv_close((uv_handle_t *)&dial->timer, on_closed);
    }
}

/* With several addresses, the first error is reported: a machine may have no IPv6 at all. */
static void note_failure(struct dial *dial, const char *failure) {
    if (dial->result.failure == NULL) {
        dial->result.failure = failure;
    }
}

static void note_error(struct dial *dial, int error) {
    if (is_shortage(error)) {
        dial->result = (struct dial_result){.is_shortage = true};
    }
    note_failure(dial, uv_strerror(error));
}

void dial_stop(struct dial *dial) {
    if (dial->result.tcp != NULL) {
        dial_close_socket(dial->result.tcp);
    }
    dial->result = (struct dial_result){.failure = uv_strerror(UV_ECANCELED)};
    dial->is_stopped = true;
    if (!dial->is_resolving) {
        finish_dial(dial);
    }
}

/* ---- Connecting ---- */

static void try_next_address(struct dial *dial);

/* A TCP self-connect: if nothing listens on a port in the ephemeral range, a client can get connected to itself. */
static bool is_self_connect(const uv_tcp_t *tcp) {
    struct sockaddr_storage ours, theirs;
    int our_size = sizeof ours, their_size = sizeof theirs;
    memset(&ours, 0, sizeof ours);
    memset(&theirs, 0, sizeof theirs);
    return uv_tcp_getsockname(tcp, (struct sockaddr *)&ours, &our_size) == 0 &&
           uv_tcp_getpeername(tcp, (struct sockaddr *)&theirs, &their_size) == 0 && our_size == their_size &&
           memcmp(&ours, &theirs, (size_t)our_size) == 0;
}

static void on_connected(uv_connect_t *connect, int status) {
    const struct candidate *candidate = connect->data;
    if (uv_is_closing((const uv_handle_t *)&candidate->tcp)) { /* the dial may have been freed */
        return;
    }
    struct dial *dial = candidate->tcp.data;
    uv_tcp_t *tcp = take_candidate(dial, candidate->index);
    if (status == 0 && is_self_connect(tcp)) {
        status = UV_ECONNREFUSED;
    }
    if (status != 0) {
        dial_close_socket(tcp);
        note_error(dial, status);
        try_next_address(dial);
        return;
    }
    dial->result = (struct dial_result){.tcp = tcp, .address = dial->found.addresses[candidate->index]};
    finish_dial(dial);
}

static bool is_same_machine(const struct sockaddr_storage *one, const struct sockaddr_storage *other) {
    struct selkie_inet a, b;
    if (!selkie_inet_from_sockaddr(&a, (const struct sockaddr *)one, sizeof *one) ||
        !selkie_inet_from_sockaddr(&b, (const struct sockaddr *)other, sizeof *other)) {
        return false;
    }
    return memcmp(a.ip, b.ip, sizeof a.ip) == 0 || (local_address_is_local(&a) && local_address_is_local(&b));
}

static bool start_candidate(struct dial *dial, unsigned index) {
    const struct sockaddr_storage *address = &dial->found.addresses[index];
    if (dial->is_redirect && !is_same_machine(&dial->machine, address)) {
        return false;
    }
    dial->has_found_machine = true;
    if (dial->target->is_restricted && target_refuses_address(address)) {
        note_failure(dial, TARGET_REFUSAL);
        return false;
    }
    struct candidate *candidate = memory_zeroed(1, sizeof *candidate);
    (void)uv_tcp_init(dial->timer.loop, &candidate->tcp);
    candidate->tcp.data = dial;
    candidate->connect.data = candidate;
    candidate->index = index;
    const int failed =
        uv_tcp_connect(&candidate->connect, &candidate->tcp, (const struct sockaddr *)address, on_connected);
    if (failed != 0) {
        dial_close_socket(&candidate->tcp);
        note_error(dial, failed);
        return false;
    }
    dial->candidates[index] = candidate;
    if (dial->candidate_count++ > 0) {
        check_budget_take(1);
    }
    return true;
}

static void on_delay_over(uv_timer_t *timer) {
    try_next_address(timer->data);
}

/* Even the last address has half of the timeout. */
static uint64_t delay_ms(const struct dial *dial) {
    const uint64_t share_ms = dial->target->options.timeout_ms / 2 / dial->found.count;
    return max_u64(DELAY_MIN_MS, min_u64(share_ms, DELAY_MAX_MS));
}

static void try_next_address(struct dial *dial) {
    const bool has_descriptor = dial->candidate_count == 0 || check_budget_allows(1);
    bool has_started = false;
    while (has_descriptor && !has_started && dial->next < dial->found.count) {
        has_started = start_candidate(dial, dial->next++);
    }
    if (dial->candidate_count == 0) {
        finish_dial(dial);
    } else if (dial->next < dial->found.count) {
        (void)uv_timer_start(&dial->timer, on_delay_over, delay_ms(dial), 0);
    }
}

/* ---- Addresses ---- */

/* Keeps the first address of a family, if the list has one. Returns the rest of the list. */
static const struct addrinfo *keep_next_of_family(struct found *found, const struct addrinfo *list, int family) {
    while (list != NULL && list->ai_family != family) {
        list = list->ai_next;
    }
    if (list == NULL || found->count == ADDRESSES_MAX) {
        return NULL;
    }
    memcpy(&found->addresses[found->count++], list->ai_addr, list->ai_addrlen);
    return list->ai_next;
}

/* The families alternate, because a firewall may drop all of one family. */
static void keep_addresses(struct found *found, const struct addrinfo *all) {
    const int family = all->ai_family;
    const struct addrinfo *preferred = all, *others = all;
    while (preferred != NULL || others != NULL) {
        preferred = keep_next_of_family(found, preferred, family);
        others = keep_next_of_family(found, others, family == AF_INET ? AF_INET6 : AF_INET);
    }
}

/* Runs in the background thread. The loop reads `found` only after on_found, also if the check is stopped. */
static void look_up(void *context) {
    static const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct dial *dial = context;
    struct found *found = &dial->found;
    struct addrinfo *all = NULL;
    char port[sizeof "65535"];
    snprintf(port, sizeof port, "%u", dial->target->port);
    errno = 0;
    found->failed = getaddrinfo(dial->target->host, port, &hints, &all);
    if (found->failed == EAI_MEMORY) {
        found->shortage = UV_ENOMEM;
    } else if (found->failed != 0 && (errno == EMFILE || errno == ENFILE)) { /* glibc may call that an unknown name */
        found->shortage = uv_translate_sys_error(errno);
    }
    if (found->failed != 0) {
        return;
    }
    keep_addresses(found, all);
    freeaddrinfo(all);
}

static void on_found(void *context) {
    struct dial *dial = context;
    dial->is_resolving = false;
    if (dial->is_stopped) {
        finish_dial(dial);
        return;
    }
    if (dial->found.shortage != 0) {
        note_error(dial, dial->found.shortage);
    } else if (dial->found.count == 0) {
        note_failure(dial, dial->found.failed != 0 ? gai_strerror(dial->found.failed) : "not found");
    }
    try_next_address(dial);
}

/* Only the names of other machines need the resolver. */
static bool is_known(struct found *found, const struct target *target) {
    struct sockaddr_storage *addresses = found->addresses;
    if (strcasecmp(target->host, "localhost") == 0) {
        (void)uv_ip4_addr("127.0.0.1", target->port, (struct sockaddr_in *)&addresses[0]);
        (void)uv_ip6_addr("::1", target->port, (struct sockaddr_in6 *)&addresses[1]);
        found->count = 2;
    } else if (uv_ip4_addr(target->host, target->port, (struct sockaddr_in *)&addresses[0]) == 0 ||
               uv_ip6_addr(target->host, target->port, (struct sockaddr_in6 *)&addresses[0]) == 0) {
        found->count = 1;
    }
    return found->count > 0;
}

bool dial_needs_resolver(const struct target *target) {
    struct found found = {.count = 0};
    return !is_known(&found, target);
}

static void start_resolver(struct dial *dial) {
    const int failed = background_try(dial->timer.loop, (struct background_job){look_up, on_found, dial});
    dial->is_resolving = failed == 0;
    if (failed != 0) {
        note_error(dial, failed);
        finish_dial(dial);
    }
}

static struct dial *new_dial(uv_loop_t *loop, const struct target *target, dial_ended *ended, void *context) {
    struct dial *dial = memory_zeroed(1, sizeof *dial);
    dial->target = target;
    dial->ended = ended;
    dial->context = context;
    (void)uv_timer_init(loop, &dial->timer);
    dial->timer.data = dial;
    return dial;
}

static void dial_host(struct dial *dial) {
    if (is_known(&dial->found, dial->target)) {
        try_next_address(dial);
    } else {
        start_resolver(dial);
    }
}

struct dial *dial_start(uv_loop_t *loop, const struct target *target, const struct sockaddr_storage *address,
                        dial_ended *ended, void *context) {
    struct dial *dial = new_dial(loop, target, ended, context);
    if (address != NULL) {
        dial->found.addresses[dial->found.count++] = *address;
        try_next_address(dial);
    } else {
        dial_host(dial);
    }
    return dial;
}

struct dial *dial_redirect(uv_loop_t *loop, const struct target *target, const struct sockaddr_storage *machine,
                           dial_ended *ended, void *context) {
    struct dial *dial = new_dial(loop, target, ended, context);
    dial->is_redirect = true;
    dial->machine = *machine;
    dial_host(dial);
    return dial;
}
