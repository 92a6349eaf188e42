/* Fuzzes names, tags and services: data of other members, which may be anything, and calls that set our own tags and
 * services, which are compared with a list of what they should be. */
#include <string.h>

#include "fuzz/host.h"
#include "fuzz/input.h"
#include "node/leader/wire.h"
#include "node/members/instance_list.h"
#include "node/members/tags.h"

#include "tests/common/node_calls.h"

enum { KEYS = 4, SERVICES = 2, TEXT_MAX = 1100, STEPS_MAX = 100 };

struct world {
    struct host host;
    char values[KEYS][TEXT_MAX + 1];
    bool is_set[KEYS];
    struct service services[SERVICES]; /* sorted; name NULL: there is none */
};

/* ---- Data of others ---- */

/* Texts lie in the data, each with a zero behind it, or are empty. */
static void must_lie_in(const char *text, const unsigned char *data, size_t size) {
    const unsigned char *at = (const unsigned char *)text;
    FUZZ_MUST(*text == '\0' || (at >= data && at < data + size && memchr(text, '\0', (size_t)(data + size - at))));
}

/* The list lies in the data as a whole, and writing its entries again changes none of them. */
static void read_services(const char *list, const unsigned char *data, size_t size) {
    FUZZ_MUST(*list == '\0' || (const unsigned char *)list + instance_list_size(list) <= data + size);
    struct instance_builder builder;
    struct instance_cursor cursor = {0, 0}, copy_cursor = {0, 0};
    struct instance instance, copy;
    instance_builder_init(&builder, instance_list_maintenance(list));
    builder.digest = instance_list_digest(list);
    while (instance_list_next(list, &cursor, &instance) && instance_builder_add(&builder, &instance)) {
        must_lie_in(instance.name, data, size);
        must_lie_in(instance.tags, data, size);
        FUZZ_MUST(service_is_name(instance.name) && instance_tags_are_valid(instance.tags) && instance.weight > 0);
        const char *built = instance_builder_finish(&builder);
        if (built == NULL) { /* the trailer does not fit */
            break;
        }
        FUZZ_MUST(instance_list_next(built, &copy_cursor, &copy));
        FUZZ_MUST(instance_list_digest(built) == builder.digest);
        FUZZ_MUST(instance_compare(&instance, &copy) == 0 && instance.flags == copy.flags);
        FUZZ_MUST(instance.weight == copy.weight && strcmp(instance.tags, copy.tags) == 0);
    }
    struct service service;
    cursor = (struct instance_cursor){0, 0};
    while (instance_list_next_service(list, &cursor, &service)) {
        must_lie_in(service.name, data, size);
    }
    FUZZ_MUST(!instance_list_is_plain(list) || instance_list_maintenance(list) == NULL);
}

static void read_data(const unsigned char *data, size_t size) {
    struct labels labels = tags_read(data, size);
    must_lie_in(labels.name, data, size);
    FUZZ_MUST(tags_is_name(labels.name));
    must_lie_in(labels.tags, data, size);
    for (const char *tag = labels.tags; *tag != '\0'; tag += strlen(tag) + 1) {
        must_lie_in(tag, data, size);
        FUZZ_MUST(tag[0] != '=' && strchr(tag, '='));
    }
    read_services(labels.services, data, size);
    const struct voter_entry entry = entry_find(data, size, ELECTION);
    FUZZ_MUST(entry.term <= SELKIE_NODE_TERM_MAX && (entry.is_voter || entry.term == 0));
}

/* ---- Our own ---- */

static struct selkie_node_member self_of(const struct world *world) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member self;
    FUZZ_MUST(selkie_node_next(world->host.node, &cursor, &self));
    return self;
}

static void must_have_services(const struct world *world, const struct selkie_node_member *self) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance found;
    for (unsigned i = 0; i < SERVICES; i++) {
        const struct service *service = &world->services[i];
        if (service->name) {
            FUZZ_MUST(selkie_node_next_instance(self, &cursor, &found));
            FUZZ_MUST(strcmp(found.service, service->name) == 0 && selkie_inet_port(&found.address) == service->port);
            FUZZ_MUST((found.health == SELKIE_HEALTH_PASSING) == ((service->flags & SERVICE_FAILING) == 0));
            FUZZ_MUST((found.state == SELKIE_SERVICE_DRAINING) == ((service->flags & SERVICE_DRAINING) != 0));
        }
    }
    FUZZ_MUST(!selkie_node_next_instance(self, &cursor, &found));
}

static void must_be_as_listed(const struct world *world) {
    static const char *const names[KEYS] = {"a", "ab", "role", "\xc3\xa4"};
    struct selkie_node_member self = self_of(world);
    size_t listed = 0, there = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        const char *value = selkie_node_tag(&self, names[i]);
        FUZZ_MUST((value != NULL) == world->is_set[i]);
        FUZZ_MUST(!value || strcmp(value, world->values[i]) == 0);
        listed += world->is_set[i];
    }
    for (const char *tag = self.tags; *tag != '\0'; tag += strlen(tag) + 1) {
        there++;
    }
    FUZZ_MUST(listed == there);
    FUZZ_MUST(strcmp(self.name, "node") == 0);
    must_have_services(world, &self);
}

/* Sets a service, drains it, ends that, or removes it. */
static void change_service(struct world *world, struct input *input, unsigned what) {
    static const char *const names[SERVICES] = {"db", "web"};
    selkie_node *node = world->host.node;
    const char *name = names[what % SERVICES];
    struct service *service = &world->services[what % SERVICES];
    const unsigned action = what >> 1 & 3, choice = action == 0 ? 1 + input_u8(input) : 0;
    const unsigned port = service->name ? service->port : choice; /* another port would be a second instance */
    unsigned flags = action == 0   ? (service->flags & SERVICE_DRAINING) | (choice % 2 ? SERVICE_FAILING : 0)
                     : action == 1 ? service->flags | SERVICE_DRAINING
                                   : service->flags & ~(unsigned)SERVICE_DRAINING;
    int error = action == 0  ? offer_service(node, name, (uint16_t)port, choice % 2 == 0)
                : action < 3 ? selkie_node_drain_instance(node, name, NULL, action == 1)
                             : selkie_node_remove_instance(node, name, NULL);
    bool is_unknown = action != 0 && !service->name;
    FUZZ_MUST((error == SELKIE_NODE_E_UNKNOWN_SERVICE) == is_unknown);
    FUZZ_MUST(error == 0 || is_unknown || (error == SELKIE_NODE_E_TOO_LARGE && action == 0));
    if (error == 0) {
        *service = action < 3 ? (struct service){name, flags, (uint16_t)port} : (struct service){NULL, 0, 0};
    }
}

static void set_tag(struct world *world, struct input *input, unsigned what) {
    static const char *const names[] = {"a", "ab", "role", "\xc3\xa4", "", "a=b", "\n", "\xff"};
    unsigned which = what % (sizeof names / sizeof *names);
    size_t size = what & 0x80 ? input_u16(input) % TEXT_MAX : input_u8(input) % 32;
    char value[TEXT_MAX + 1];
    const uint8_t *bytes = input_bytes(input, &size);
    memcpy(value, bytes, size);
    value[size] = '\0';
    bool removes = (what & 0x40) != 0;
    int error = selkie_node_set_tag(world->host.node, names[which], removes ? NULL : value);
    FUZZ_MUST(error == 0 || error == SELKIE_NODE_E_INVALID || error == SELKIE_NODE_E_TOO_LARGE);
    FUZZ_MUST(error != 0 || which < KEYS);
    if (error == 0) {
        world->is_set[which] = !removes;
        memcpy(world->values[which], value, size + 1);
    }
}

/* Whatever was set, maintenance drains all of it, including an instance that is added afterwards. */
static void must_drain_in_maintenance(struct world *world) {
    selkie_node *node = world->host.node;
    if (selkie_node_set_maintenance(node, "") != 0 || offer_service(node, "mail", 25, true) != 0) {
        return; /* there is no room */
    }
    const struct selkie_node_member self = self_of(world);
    struct selkie_node_instance instance;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, &instance);) {
        FUZZ_MUST(instance.state == SELKIE_SERVICE_DRAINING);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static struct world world;
    struct input input = {bytes, size};
    struct selkie_node_options options;
    read_data(bytes, size);
    memset(&world, 0, sizeof world);
    world.host.now = SELKIE_S(1000);
    SELKIE_INIT(&options);
    options.address = host_address(1);
    options.trusted_network = true;
    options.name = "node";
    host_start(&world.host, &options);
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0; i++) {
        unsigned what = input_u8(&input);
        if (what & 0x20) {
            change_service(&world, &input, what);
        } else {
            set_tag(&world, &input, what);
        }
        must_be_as_listed(&world);
    }
    must_drain_in_maintenance(&world);
    host_look(&world.host);
    host_end(&world.host);
    return 0;
}
