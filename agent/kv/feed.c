#include "agent/kv/feed.h"

#include "agent/agent_state.h"

#include <string.h>

#define BUDGET_MIN (UINT64_C(1) << 20)

void kv_feed_open(struct agent *agent, struct kv_feed *feed) {
    feed->state = KV_FEED_WAITING;
    feed->changes = (struct kv_change_set){.count = 0};
    feed->needs_notification = false;
    feed->next = agent->kv.feeds;
    agent->kv.feeds = feed;
}

void kv_feed_close(struct agent *agent, struct kv_feed *feed) {
    struct kv_feed **at = &agent->kv.feeds;
    while (*at != feed) {
        at = &(*at)->next;
    }
    *at = feed->next;
    kv_change_set_clear(&feed->changes, &agent->loop);
}

void kv_feed_restart(struct agent *agent, struct kv_feed *feed) {
    kv_change_set_clear(&feed->changes, &agent->loop);
    feed->state = KV_FEED_RECORDING;
}

static void lose_changes(struct agent *agent, struct kv_feed *feed) {
    kv_change_set_clear(&feed->changes, &agent->loop);
    feed->state = KV_FEED_LOST;
    feed->needs_notification = true;
}

/* A change takes less than its entry counts, so one reader can fall behind by a whole store that is replaced. */
static void enforce_budget(struct agent *agent) {
    uint64_t size = 0, budget = 2 * agent->options.kv.size;
    struct kv_feed *largest = agent->kv.feeds;
    for (struct kv_feed *feed = agent->kv.feeds; feed != NULL; feed = feed->next) {
        size += feed->changes.size;
        largest = feed->changes.size > largest->changes.size ? feed : largest;
    }
    if (largest != NULL && size > budget && size > BUDGET_MIN) {
        lose_changes(agent, largest);
    }
}

static void notify_feeds(const struct agent *agent) {
    for (struct kv_feed *feed = agent->kv.feeds, *next; feed != NULL; feed = next) {
        next = feed->next;
        if (feed->needs_notification) {
            feed->needs_notification = false;
            feed->notify(feed->context);
        }
    }
}

void kv_feeds_record(struct agent *agent, const struct selkie_kv_entry *entry) {
    for (struct kv_feed *feed = agent->kv.feeds; feed != NULL; feed = feed->next) {
        if (feed->state == KV_FEED_RECORDING && strncmp(entry->key, feed->prefix, strlen(feed->prefix)) == 0) {
            feed->needs_notification = true;
            if (!kv_change_set_add(&feed->changes, entry->key, entry->is_ephemeral ? &entry->member : NULL)) {
                lose_changes(agent, feed);
            }
        }
    }
    enforce_budget(agent);
    notify_feeds(agent);
}

void kv_feeds_notify_synced(struct agent *agent) {
    for (struct kv_feed *feed = agent->kv.feeds; feed != NULL; feed = feed->next) {
        feed->needs_notification = true;
    }
    notify_feeds(agent);
}
