#include "uv/lookup.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host_port.h"
#include "base/list.h"
#include "base/minmax.h"
#include "platform/threads.h"
#include "uv/address.h"
#include "uv/background.h"
#include "uv/inner.h"
#include "uv/interfaces.h"
#include "uv/srv.h"

#define SRV "srv:"

/* Of a long list, each member resolves a different sample, so the cluster forms with few queries and packets. If the
 * first sample has no member, a lookup in the first seconds is *thorough*: it resolves as many hosts as it has time
 * for, and the node asks them in turns. */
enum { SAMPLE_HOSTS = 32, THOROUGH_AFTER_MS = 1000, THOROUGH_UNTIL_MS = 30000, THOROUGH_LIMIT_MS = 2000 };

enum { ADDRESSES_MAX = 1024, JOINED_ADDRESSES_MAX = 128 /* more than a node contacts */, REASON_SIZE = 400 };

struct lookup {
    struct lookups *lookups;
    struct list_link link; /* in the list of finished lookups */
    uint32_t number;
    int family;
    struct selkie_inet addresses[ADDRESSES_MAX];
    size_t count;
    const char *error; /* why no address was found */
    char reason[REASON_SIZE];
    bool is_thorough;
    bool is_list; /* `hosts` is a program's output, so errors must name the host */
    char hosts[]; /* input for hosts_read, or srv:NAME */
};

/* Reference-counted state that is shared by the handle and the resolver threads. */
struct lookups {
    pthread_mutex_t lock;
    unsigned references;
    struct selkie_uv_inner *inner; /* NULL once the handle is closing */
    struct list done;
    uint64_t opened_us;
};

/* Drops a reference. The caller holds the lock, and this function releases it. */
static void unref_and_unlock(struct lookups *lookups) {
    bool is_last = --lookups->references == 0;
    pthread_mutex_unlock(&lookups->lock);
    if (is_last) {
        pthread_mutex_destroy(&lookups->lock);
        free(lookups);
    }
}

/* ---- On a resolver thread ---- */

/* Skips link-local addresses, which are unusable without an interface index. */
static void keep_addresses(struct lookup *lookup, const struct addrinfo *found, uint16_t port) {
    for (; found != NULL && lookup->count < ADDRESSES_MAX; found = found->ai_next) {
        struct selkie_inet *address = &lookup->addresses[lookup->count];
        if (selkie_inet_from_sockaddr(address, found->ai_addr, (socklen_t)found->ai_addrlen) &&
            !address_is_link_local(address)) {
            selkie_inet_set_port(address, port);
            lookup->count++;
        }
    }
}

static void resolve_host(struct lookup *lookup, const struct host *host) {
    struct addrinfo hints = {.ai_family = lookup->family, .ai_socktype = SOCK_DGRAM}, *found = NULL;
    const bool is_mistyped = host_port_is_mistyped_ip(host->name, strlen(host->name));
    const int error = is_mistyped ? EAI_NONAME : getaddrinfo(host->name, NULL, &hints, &found);
    if (error == 0) {
        keep_addresses(lookup, found, host->port);
        freeaddrinfo(found);
    } else if (lookup->error == NULL) {
        const char *why = is_mistyped ? "an IP address has four numbers without leading zeros" : gai_strerror(error);
        if (lookup->is_list) {
            snprintf(lookup->reason, sizeof lookup->reason, "%s: %s", host->name, why);
        } else {
            snprintf(lookup->reason, sizeof lookup->reason, "%s", why);
        }
        lookup->error = lookup->reason;
    }
}

/* A name may have addresses of a family that this machine cannot reach. AI_ADDRCONFIG would remove those too, but it
 * also removes `localhost` on a machine without a network. If no address has a route, all are kept: the network may be
 * about to come up. */
static void drop_unroutable(struct lookup *lookup) {
    size_t kept = 0;
    for (size_t i = 0; i < lookup->count; i++) {
        struct selkie_inet to = lookup->addresses[i], source;
        selkie_inet_set_port(&to, 1); /* the seed may have no port yet */
        if (interfaces_source(&to, &source)) {
            lookup->addresses[kept++] = lookup->addresses[i];
        }
    }
    lookup->count = kept > 0 ? kept : lookup->count;
}

static void resolve_hosts(struct lookup *lookup, struct hosts *hosts) {
    const uint64_t end_us = selkie_clock_us() + SELKIE_MS(THOROUGH_LIMIT_MS);
    if (hosts->count > SAMPLE_HOSTS) {
        hosts_shuffle(hosts);
    }
    for (uint32_t i = 0; i < hosts->count && lookup->count < ADDRESSES_MAX; i++) {
        if (i >= SAMPLE_HOSTS && (!lookup->is_thorough || selkie_clock_us() >= end_us)) {
            return;
        }
        resolve_host(lookup, &hosts->list[i]);
    }
}

static void resolve_all(struct lookup *lookup) {
    struct hosts *hosts = malloc(sizeof *hosts);
    if (hosts == NULL) {
        lookup->error = "no memory for the hosts";
        return;
    }
    hosts_init(hosts);
    if (strncmp(lookup->hosts, SRV, strlen(SRV)) == 0) {
        lookup->error = srv_look_up(hosts, lookup->hosts + strlen(SRV));
    } else {
        hosts_read(hosts, lookup->hosts);
    }
    if (hosts->count == 0 && lookup->error == NULL) {
        lookup->error = "no host is named";
    }
    resolve_hosts(lookup, hosts);
    free(hosts);
    drop_unroutable(lookup);
}

static void *run_resolver(void *argument) {
    struct lookup *lookup = argument;
    struct lookups *lookups = lookup->lookups;
    resolve_all(lookup);
    pthread_mutex_lock(&lookups->lock);
    if (lookups->inner != NULL) {
        list_append(&lookups->done, &lookup->link);
        (void)uv_async_send(&lookups->inner->found);
    } else {
        free(lookup);
    }
    unref_and_unlock(lookups);
    return NULL;
}

/* ---- On the loop thread ---- */

/* Returns true if no seed has led to a member, and one has been silent for at least this long. */
static bool are_seeds_silent(const selkie_node *node, uint64_t duration_us) {
    struct selkie_node_seed seed;
    bool is_any_silent = false;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_seed(node, &cursor, &seed);) {
        if (seed.is_member) {
            return false;
        }
        if (seed.silent_for_us >= duration_us) {
            is_any_silent = true;
        }
    }
    return is_any_silent;
}

static bool needs_thorough_lookup(const struct selkie_uv_inner *inner) {
    const selkie_node *node = inner->handle->node;
    const bool has_just_started = selkie_clock_us() - inner->lookups->opened_us < SELKIE_MS(THOROUGH_UNTIL_MS);
    return has_just_started && node != NULL && are_seeds_silent(node, SELKIE_MS(THOROUGH_AFTER_MS));
}

static void on_found(uv_async_t *async) {
    struct selkie_uv_inner *inner = async->data;
    struct list done = {0};
    pthread_mutex_lock(&inner->lookups->lock);
    list_append_all(&done, &inner->lookups->done);
    pthread_mutex_unlock(&inner->lookups->lock);
    LIST_EACH_SAFE (lookup, &done, struct lookup, link) {
        selkie_node *node = inner->handle->node; /* NULL after a start that has failed, and after closing */
        if (node != NULL && lookup->count > 0) {
            const size_t count_max = are_seeds_silent(node, 0) ? ADDRESSES_MAX : JOINED_ADDRESSES_MAX;
            selkie_node_resolved(node, lookup->number, lookup->addresses, min_size(lookup->count, count_max));
        } else if (node != NULL) {
            selkie_node_resolve_failed(node, lookup->number, lookup->error);
        }
        free(lookup);
    }
    if (inner->handle->node != NULL) {
        advertise_check(inner);
    }
}

int lookups_open(struct selkie_uv_inner *inner) {
    struct lookups *lookups = calloc(1, sizeof *lookups);
    if (lookups == NULL) {
        return UV_ENOMEM;
    }
    int error = uv_async_init(inner->handle->loop, &inner->found, on_found);
    if (error != 0) {
        free(lookups);
        return error;
    }
    uv_unref((uv_handle_t *)&inner->found);
    inner->found.data = inner;
    pthread_mutex_init(&lookups->lock, NULL);
    lookups->references = 1;
    lookups->opened_us = selkie_clock_us();
    lookups->inner = inner;
    inner->lookups = lookups;
    return 0;
}

void lookups_close(struct selkie_uv_inner *inner) {
    struct lookups *lookups = inner->lookups;
    pthread_mutex_lock(&lookups->lock);
    LIST_EACH_SAFE (lookup, &lookups->done, struct lookup, link) {
        free(lookup);
    }
    lookups->inner = NULL; /* from now on, threads free their own results */
    unref_and_unlock(lookups);
}

void lookup_start(struct selkie_uv_inner *inner, uint32_t number, const char *hosts, bool is_list) {
    size_t size = strlen(hosts) + 1;
    struct lookup *lookup = malloc(sizeof *lookup + size);
    if (lookup != NULL) {
        *lookup = (struct lookup){.lookups = inner->lookups, .number = number, .is_list = is_list};
        lookup->is_thorough = needs_thorough_lookup(inner);
        lookup->family = inner->family == AF_INET ? AF_INET : AF_UNSPEC;
        memcpy(lookup->hosts, hosts, size);
        pthread_mutex_lock(&inner->lookups->lock);
        inner->lookups->references++;
        pthread_mutex_unlock(&inner->lookups->lock);
        pthread_t thread;
        code_keep_loaded();
        if (background_thread_start(&thread, run_resolver, lookup) == 0) {
            (void)pthread_detach(thread);
            return;
        }
        pthread_mutex_lock(&inner->lookups->lock);
        unref_and_unlock(inner->lookups);
    }
    free(lookup);
    selkie_node_resolve_failed(inner->handle->node, number, "no memory for a thread");
}
