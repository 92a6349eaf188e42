/* What handlers are told of members. Whoever goes by names, and whoever goes by addresses, ends with the members that are
 * there, whatever happened, and however slowly they work. */
#define _POSIX_C_SOURCE 200809L
#include "agent/events/roster.h"
#include "agent/handlers/queue.h"
#include "common/seed.h"
#include "served.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"
#include "made_up_row.h"

enum { ADDRESSES = 6, NAMES = 4, STEPS = 60, SEEDS = 3000 };

/* The last one is that of members whose name is not known: a list that goes by names has to ignore them. */
static const char *const names[NAMES + 1] = {"web-1", "web-2", "db", "cache", ""};

static struct selkie_node_member member_at(unsigned address, const char *name, const char *tags, uint64_t generation) {
    struct selkie_node_member member = {.struct_size = sizeof member, .name = name, .tags = tags};
    member.address.ip[15] = (uint8_t)(address + 1);
    selkie_inet_set_generation(&member.address, generation);
    return member;
}

/* ---- A catalog on a lone node, with invented reports ---- */

static struct served served;

static int start_node(void **state) {
    (void)state;
    served_init_with_store(&served, 8192);
    return 0;
}

static int stop_node(void **state) {
    (void)state;
    served_free(&served);
    return 0;
}

static void on_changed(void *roster, const struct catalog_change *change) {
    roster_follow(roster, change);
}

/* The first report creates the catalog. */
static void report(struct catalog **catalog, enum selkie_node_change change, struct selkie_node_member member,
                   struct roster roster) {
    struct catalog_observer observer = {.changed = on_changed, .context = &roster};
    roster.node = served.agent.member.node;
    if (*catalog == NULL) {
        *catalog = catalog_new(&(struct catalog_options){.node = roster.node});
    }
    roster.catalog = *catalog;
    if (change == SELKIE_NODE_FAILED || change == SELKIE_NODE_LEFT) {
        member.status = change == SELKIE_NODE_LEFT ? SELKIE_MEMBER_LEFT : SELKIE_MEMBER_FAILED;
    }
    catalog_observe(*catalog, &observer);
    made_up_report(*catalog, change, &member);
    catalog_unobserve(*catalog, &observer);
}

/* ---- Single changes ---- */

/* What was told, as text: "joined 1 web;". */
struct heard {
    struct catalog *catalog;
    char text[400];
};

static void hear(void *context, const struct agent_event *event) {
    const struct selkie_node_member *member = &event->member;
    struct heard *heard = context;
    size_t length = strlen(heard->text);
    if (agent_event_is_about_service(event)) {
        snprintf(heard->text + length, sizeof heard->text - length, "%s %d %s;", event->instance.data.service,
                 member->address.ip[15] - 1, agent_event_service_state(event));
        return;
    }
    snprintf(heard->text + length, sizeof heard->text - length, "%s %d %s;", selkie_node_change_name(event->change),
             member->address.ip[15] - 1, member->name);
}

/* Returns what is told of a change. */
static const char *told(struct heard *heard, enum selkie_node_change change, struct selkie_node_member member) {
    heard->text[0] = '\0';
    report(&heard->catalog, change, member, (struct roster){.deliver = hear, .context = heard});
    return heard->text;
}

TEST(a_moved_member_fails_and_joins_once_more) {
    struct heard heard = {.text = ""};
    struct selkie_node_member moved = member_at(2, "web", "", 2);
    moved.former = member_at(1, "", "", 1).address;
    (void)told(&heard, SELKIE_NODE_JOINED, member_at(1, "web", "a=b\0", 1));
    assert_string_equal(told(&heard, SELKIE_NODE_JOINED, member_at(2, "web", "", 2)), "joined 2 web;");
    assert_string_equal(told(&heard, SELKIE_NODE_MOVED, moved), "failed 1 web;moved 2 web;");
    assert_string_equal(told(&heard, SELKIE_NODE_MOVED, moved), "");
    moved = member_at(3, "web", "", 3);
    moved.former = member_at(2, "", "", 2).address;
    moved.is_self = true;
    assert_string_equal(told(&heard, SELKIE_NODE_MOVED, moved), "failed 2 web;");
    catalog_free(heard.catalog);
}

TEST(an_old_member_that_leaves_does_not_hide_the_new_one) {
    struct heard heard = {.text = ""};
    (void)told(&heard, SELKIE_NODE_JOINED, member_at(1, "web", "", 1));
    (void)told(&heard, SELKIE_NODE_JOINED, member_at(2, "web", "", 2));
    assert_string_equal(told(&heard, SELKIE_NODE_LEFT, member_at(1, "web", "", 1)), "left 1 web;moved 2 web;");
    assert_string_equal(told(&heard, SELKIE_NODE_FORGOTTEN, member_at(1, "web", "", 1)),
                        "forgotten 1 web;moved 2 web;");
    assert_string_equal(told(&heard, SELKIE_NODE_LEFT, member_at(2, "web", "", 2)), "left 2 web;");
    catalog_free(heard.catalog);
}

TEST(another_name_at_the_same_address_is_another_member) {
    struct heard heard = {.text = ""};
    (void)told(&heard, SELKIE_NODE_JOINED, member_at(1, "web", "", 1));
    assert_string_equal(told(&heard, SELKIE_NODE_RESTARTED, member_at(1, "db", "", 2)), "left 1 web;restarted 1 db;");
    assert_string_equal(told(&heard, SELKIE_NODE_RESTARTED, member_at(1, "db", "", 3)), "restarted 1 db;");
    catalog_free(heard.catalog);
}

TEST(members_that_swap_their_addresses_do_not_fail) {
    struct heard heard = {.text = ""};
    (void)told(&heard, SELKIE_NODE_JOINED, member_at(1, "web", "", 1));
    (void)told(&heard, SELKIE_NODE_JOINED, member_at(2, "db", "", 1));
    assert_string_equal(told(&heard, SELKIE_NODE_RESTARTED, member_at(2, "web", "", 2)), "left 2 db;restarted 2 web;");
    assert_string_equal(told(&heard, SELKIE_NODE_RESTARTED, member_at(1, "db", "", 2)),
                        "left 1 web;moved 2 web;restarted 1 db;");
    catalog_free(heard.catalog);
}

TEST(a_name_can_come_late) {
    struct heard heard = {.text = ""};
    assert_string_equal(told(&heard, SELKIE_NODE_JOINED, member_at(1, "", "", 1)), "joined 1 ;");
    assert_string_equal(told(&heard, SELKIE_NODE_UPDATED, member_at(1, "web", "", 1)), "joined 1 web;");
    assert_string_equal(told(&heard, SELKIE_NODE_UPDATED, member_at(1, "web", "", 1)), "");
    assert_string_equal(told(&heard, SELKIE_NODE_RESTARTED, member_at(1, "", "", 2)), "restarted 1 web;");
    assert_string_equal(told(&heard, SELKIE_NODE_FAILED, member_at(1, "", "", 2)), "failed 1 web;");
    assert_string_equal(told(&heard, SELKIE_NODE_FORGOTTEN, member_at(1, "", "", 2)), "forgotten 1 ;");
    (void)told(&heard, SELKIE_NODE_JOINED, member_at(2, "", "", 1));
    assert_string_equal(told(&heard, SELKIE_NODE_FAILED, member_at(2, "db", "", 1)), "failed 2 db;");
    (void)told(&heard, SELKIE_NODE_JOINED, member_at(3, "", "", 1));
    assert_string_equal(told(&heard, SELKIE_NODE_RESTARTED, member_at(3, "db", "", 2)), "restarted 3 db;");
    catalog_free(heard.catalog);
}

TEST(each_change_of_tags_is_delivered_once) {
    struct heard heard = {.text = ""};
    const struct selkie_node_member other = member_at(2, "db", "", 1);
    (void)told(&heard, SELKIE_NODE_JOINED, other);
    assert_int_equal(selkie_node_set_tag(served.agent.member.node, "a", "c"), 0);
    assert_memory_equal(told(&heard, SELKIE_NODE_UPDATED, other), "updated 0 ", 10);
    assert_string_equal(told(&heard, SELKIE_NODE_UPDATED, other), "");
    (void)told(&heard, SELKIE_NODE_JOINED, member_at(1, "web", "", 1));
    assert_string_equal(told(&heard, SELKIE_NODE_UPDATED, member_at(1, "web", "a=b\0", 1)), "updated 1 web;");
    assert_string_equal(told(&heard, SELKIE_NODE_UPDATED, member_at(1, "web", "a=b\0", 1)), "");
    catalog_free(heard.catalog);
}

/* What follows the name "web" in a list of services: the flags and port 80. */
#define PASSING "\0\0\0\120"
#define FAILING "\0\1\0\120"

TEST(changes_of_services_are_delivered) {
    struct heard heard = {.text = ""};
    struct selkie_node_member member = member_at(1, "one", "", 1);
    member.services = "db" PASSING "web" PASSING;
    assert_string_equal(told(&heard, SELKIE_NODE_JOINED, member), "joined 1 one;db 1 passing;web 1 passing;");
    assert_string_equal(told(&heard, SELKIE_NODE_SERVICES, member), "");
    member.services = "WEB" FAILING;
    assert_string_equal(told(&heard, SELKIE_NODE_SERVICES, member), "db 1 removed;WEB 1 failing;");
    member.tags = "zone=a\0";
    member.services = "api" PASSING "WEB" FAILING;
    assert_string_equal(told(&heard, SELKIE_NODE_UPDATED, member), "updated 1 one;api 1 passing;");
    assert_string_equal(told(&heard, SELKIE_NODE_FAILED, member), "failed 1 one;api 1 removed;WEB 1 removed;");
    catalog_free(heard.catalog);
}

TEST(services_of_a_duplicate_name_are_delivered_again) {
    struct heard heard = {.text = ""};
    struct selkie_node_member old = member_at(1, "one", "", 1), new = member_at(2, "one", "", 2);
    old.services = new.services = "web" PASSING;
    (void)told(&heard, SELKIE_NODE_JOINED, old);
    (void)told(&heard, SELKIE_NODE_JOINED, new);
    assert_string_equal(told(&heard, SELKIE_NODE_FAILED, old), "failed 1 one;web 1 removed;moved 2 one;web 2 passing;");
    catalog_free(heard.catalog);
}

/* ---- Serf's handlers ---- */

static void hear_as_serf(void *context, const struct agent_event *event) {
    if (!event->is_hidden_from_serf) {
        hear(context, event);
    }
}

static const char *for_serf(struct heard *heard, enum selkie_node_change change, struct selkie_node_member member) {
    heard->text[0] = '\0';
    report(&heard->catalog, change, member,
           (struct roster){.deliver = hear_as_serf, .deliver_to_serf = hear, .context = heard});
    return heard->text;
}

TEST(for_serf_a_restart_is_at_most_an_update) {
    struct heard heard = {.text = ""};
    (void)for_serf(&heard, SELKIE_NODE_JOINED, member_at(1, "web", "", 1));
    assert_string_equal(for_serf(&heard, SELKIE_NODE_RESTARTED, member_at(1, "web", "", 2)), "");
    assert_string_equal(for_serf(&heard, SELKIE_NODE_RESTARTED, member_at(1, "web", "a=b\0", 3)), "updated 1 web;");
    (void)for_serf(&heard, SELKIE_NODE_JOINED, member_at(2, "", "", 1));
    assert_string_equal(for_serf(&heard, SELKIE_NODE_RESTARTED, member_at(2, "", "", 2)), "");
    assert_string_equal(for_serf(&heard, SELKIE_NODE_RESTARTED, member_at(2, "", "a=b\0", 3)), "updated 2 ;");
    catalog_free(heard.catalog);
}

TEST(for_serf_a_member_joins_after_it_was_gone_or_with_another_name) {
    struct heard heard = {.text = ""};
    (void)for_serf(&heard, SELKIE_NODE_JOINED, member_at(1, "web", "", 1));
    (void)for_serf(&heard, SELKIE_NODE_FAILED, member_at(1, "web", "", 1));
    assert_string_equal(for_serf(&heard, SELKIE_NODE_JOINED, member_at(1, "web", "", 2)), "joined 1 web;");
    (void)for_serf(&heard, SELKIE_NODE_LEFT, member_at(1, "web", "", 2));
    assert_string_equal(for_serf(&heard, SELKIE_NODE_JOINED, member_at(1, "web", "", 3)), "joined 1 web;");
    assert_string_equal(for_serf(&heard, SELKIE_NODE_RESTARTED, member_at(1, "db", "", 4)),
                        "left 1 web;restarted 1 db;");
    catalog_free(heard.catalog);
}

TEST(for_serf_a_member_leaves_without_its_name_when_the_name_arrives) {
    struct heard heard = {.text = ""};
    for (unsigned address = 1; address <= 3; address++) {
        (void)for_serf(&heard, SELKIE_NODE_JOINED, member_at(address, "", "", 1));
    }
    assert_string_equal(for_serf(&heard, SELKIE_NODE_UPDATED, member_at(1, "a", "", 1)), "left 1 ;joined 1 a;");
    assert_string_equal(for_serf(&heard, SELKIE_NODE_RESTARTED, member_at(2, "b", "", 2)), "left 2 ;restarted 2 b;");
    assert_string_equal(for_serf(&heard, SELKIE_NODE_FAILED, member_at(3, "c", "", 1)), "left 3 ;failed 3 c;");
    catalog_free(heard.catalog);
}

TEST(for_serf_a_name_is_not_forgotten_while_it_is_in_use) {
    struct heard heard = {.text = ""};
    const struct selkie_node_member first = member_at(1, "web", "", 1), second = member_at(2, "web", "", 2);
    (void)for_serf(&heard, SELKIE_NODE_JOINED, first);
    (void)for_serf(&heard, SELKIE_NODE_LEFT, first);
    (void)for_serf(&heard, SELKIE_NODE_JOINED, second);
    assert_string_equal(for_serf(&heard, SELKIE_NODE_FORGOTTEN, first), "");
    (void)for_serf(&heard, SELKIE_NODE_LEFT, second);
    assert_string_equal(for_serf(&heard, SELKIE_NODE_FORGOTTEN, second), "forgotten 2 web;");
    catalog_free(heard.catalog);
}

/* ---- Random changes ---- */

/* One cluster, and the lists that a slow handler keeps. */
struct world {
    uint64_t random, generation, told;
    struct selkie_node_member running[ADDRESSES], known[ADDRESSES]; /* name NULL: none. `known`: to the node */
    struct catalog *catalog;
    struct queue queue;
    bool by_name[NAMES + 1], by_address[ADDRESSES];
};

static unsigned choose(struct world *world, unsigned count) {
    world->random = world->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(world->random >> 33) % count;
}

static struct waiting *add_copy(struct queue *queue, const struct agent_event *event, uint64_t number) {
    struct shared_event *shared = shared_event_make(event);
    struct waiting *waiting = queue_add(queue, shared, number);
    shared_event_release(shared);
    return waiting;
}

static void enqueue(void *context, const struct agent_event *event) {
    struct world *world = context;
    assert_false(agent_event_is_about_service(event));
    assert_non_null(add_copy(&world->queue, event, ++world->told));
}

static void follow(struct world *world, enum selkie_node_change change, const struct selkie_node_member *member) {
    report(&world->catalog, change, *member, (struct roster){.deliver = enqueue, .context = world});
}

/* The handler is told the next thing. */
static void handle(struct world *world) {
    struct waiting *waiting = queue_take(&world->queue);
    const struct agent_event *event = waiting->event;
    bool is_there = strcmp(event->kind, "member-join") == 0;
    if (is_there || strcmp(event->kind, "member-update") != 0) {
        world->by_address[event->member.address.ip[15] - 1] = is_there;
        for (unsigned i = 0; i <= NAMES; i++) {
            if (strcmp(names[i], event->member.name) == 0) {
                world->by_name[i] = is_there;
            }
        }
    }
    waiting_free(waiting);
}

/* The node learns that a member is gone. Of one that runs at another address by now, it says that it moved. */
static void notice(struct world *world, unsigned address) {
    struct selkie_node_member *known = &world->known[address];
    if (known->name == NULL || world->running[address].name != NULL) {
        return;
    }
    for (unsigned i = 0; i < ADDRESSES; i++) {
        struct selkie_node_member *other = &world->known[i];
        if (i != address && other->name != NULL && strcmp(other->name, known->name) == 0 &&
            selkie_inet_generation(&other->address) > selkie_inet_generation(&known->address) && choose(world, 2)) {
            struct selkie_node_member moved = *other;
            moved.former = known->address;
            known->name = NULL;
            follow(world, SELKIE_NODE_MOVED, &moved);
            return;
        }
    }
    struct selkie_node_member gone = *known;
    known->name = NULL;
    follow(world, SELKIE_NODE_FAILED, &gone);
}

static void start(struct world *world, unsigned address) {
    enum selkie_node_change change = world->known[address].name != NULL ? SELKIE_NODE_RESTARTED : SELKIE_NODE_JOINED;
    struct selkie_node_member member = member_at(address, names[choose(world, NAMES)], "", ++world->generation);
    world->running[address] = world->known[address] = member;
    if (choose(world, 3) == 0) { /* its name takes long */
        struct selkie_node_member nameless = member;
        nameless.name = "";
        follow(world, change, &nameless);
        change = SELKIE_NODE_UPDATED;
        if (choose(world, 3) == 0) {
            world->running[address].name = world->known[address].name = NULL;
            follow(world, SELKIE_NODE_LEFT, choose(world, 2) ? &nameless : &member);
            return;
        }
    }
    follow(world, change, &member);
}

static void step(struct world *world) {
    unsigned address = choose(world, ADDRESSES);
    struct selkie_node_member *running = &world->running[address];
    if (choose(world, 3) == 0 && queue_first(&world->queue) != NULL) {
        handle(world);
    } else if (running->name == NULL && choose(world, 2) == 0) {
        start(world, address);
    } else if (running->name == NULL) {
        notice(world, address);
    } else if (choose(world, 2) == 0) { /* it crashes */
        running->name = NULL;
    } else {
        struct selkie_node_member gone = *running;
        running->name = world->known[address].name = NULL;
        follow(world, SELKIE_NODE_LEFT, &gone);
    }
}

static void check(const struct world *world, uint64_t seed) {
    bool by_name[NAMES + 1] = {false};
    for (unsigned i = 0; i < ADDRESSES; i++) {
        const char *name = world->running[i].name;
        if (world->by_address[i] != (name != NULL)) {
            fail_msg("seed %llu: the address %u is wrong", (unsigned long long)seed, i);
        }
        for (unsigned j = 0; j < NAMES && name != NULL; j++) {
            by_name[j] = by_name[j] || strcmp(name, names[j]) == 0;
        }
    }
    for (unsigned i = 0; i < NAMES; i++) {
        if (world->by_name[i] != by_name[i]) {
            fail_msg("seed %llu: the name \"%s\" is wrong", (unsigned long long)seed, names[i]);
        }
    }
}

TEST(lists_end_with_the_members_that_are_there) {
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world world = {.random = shifted_seed(seed)};
        for (unsigned i = 0; i < STEPS; i++) {
            step(&world);
        }
        for (unsigned i = 0; i < ADDRESSES; i++) {
            notice(&world, i);
        }
        while (queue_first(&world.queue) != NULL) {
            handle(&world);
        }
        check(&world, seed);
        catalog_free(world.catalog);
        hash_table_free(&world.queue.by_name, NULL);
    }
}

/* ---- The queue ---- */

TEST(what_waits_is_bounded_by_the_members) {
    struct queue queue = {0};
    struct agent_event event;
    unsigned count = 0;
    for (unsigned i = 0; i < 1000; i++) {
        struct selkie_node_member member = member_at(i % 10, "web", "", i + 1);
        assert_true(agent_event_from_change(&event, i / 10 % 2 ? SELKIE_NODE_FAILED : SELKIE_NODE_JOINED, &member));
        assert_non_null(add_copy(&queue, &event, i));
    }
    for (; queue_first(&queue) != NULL; count++) {
        struct waiting *waiting = queue_take(&queue);
        assert_int_equal(waiting->number, 980 + count); /* the latest ones, in order */
        waiting_free(waiting);
    }
    assert_int_equal(count, 20);
    hash_table_free(&queue.by_name, NULL);
}

TEST(the_event_of_a_nameless_member_is_found_without_a_search) {
    struct queue queue = {0};
    struct agent_event event;
    for (unsigned i = 0; i < 200; i++) {
        struct selkie_node_member member = member_at(i % 100, "", "", i + 1);
        assert_true(agent_event_from_change(&event, SELKIE_NODE_JOINED, &member));
        const struct waiting *added = add_copy(&queue, &event, i);
        assert_ptr_equal(queue_next_like(&queue, &event, NULL), added);
        assert_null(queue_next_like(&queue, &event, added));
    }
    while (queue_first(&queue) != NULL) {
        waiting_free(queue_take(&queue));
    }
    hash_table_free(&queue.by_name, NULL);
}

TEST(events_wait_up_to_a_limit) {
    static char payload[1025];
    struct agent_event event = {.kind = "event", .name = "deploy", .payload = payload, .payload_size = 1024};
    struct queue queue = {0};
    uint64_t number = 0;
    event.member = member_at(1, "web", "", 1);
    while (add_copy(&queue, &event, number) != NULL) {
        number++;
    }
    assert_in_range(number, 600, 1023);
    waiting_free(queue_take(&queue));
    assert_non_null(add_copy(&queue, &event, number));
    while (queue_first(&queue) != NULL) {
        waiting_free(queue_take(&queue));
    }
    assert_int_equal(queue.event_bytes, 0);
}

TEST(queues_share_an_event_until_the_last_has_delivered_it) {
    struct agent_event event = {.kind = "event", .name = "deploy", .payload = "v2", .payload_size = 2};
    struct queue one = {0}, other = {0};
    event.member = member_at(1, "web", "", 1);
    struct shared_event *shared = shared_event_make(&event);
    assert_ptr_equal(queue_add(&one, shared, 1)->event, queue_add(&other, shared, 1)->event);
    shared_event_release(shared);
    waiting_free(queue_take(&one));
    assert_string_equal(queue_first(&other)->event->payload, "v2");
    waiting_free(queue_take(&other));
}

int main(void) {
    return tests_run(start_node, stop_node);
}
