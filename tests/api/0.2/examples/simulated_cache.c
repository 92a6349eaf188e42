/* Tests the logic of a sharded cache with 1,000 members in one process. The same seed gives the same run:
 * `simulated_cache 7`. */
#include "selkie/sim_node.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS = 1000, KEYS = 1000, CRASHES = 20 };

struct cache { /* what the program keeps in one process */
    selkie_node *node;
    bool has[KEYS];
    unsigned found, missed;
};

static void expect(int error) {
    if (error != 0)
        fprintf(stderr, "%s\n", selkie_node_strerror(error));
}

static void tell_owner(struct cache *cache, unsigned key, const char *what) {
    char text[20];
    int size = snprintf(text, sizeof text, "user:%u", key);
    struct selkie_node_message message = {.struct_size = sizeof message, .name = what, .number = key};
    expect(selkie_node_send_to_owner(cache->node, text, (size_t)size, NULL, &message));
}

static void on_message(void *ctx, const struct selkie_node_message *message) {
    struct cache *cache = ctx;
    if (strcmp(message->name, "put") == 0) {
        cache->has[message->number] = true;
    } else if (strcmp(message->name, "get") == 0) {
        struct selkie_node_message answer = {.struct_size = sizeof answer, .number = message->number};
        answer.name = cache->has[message->number] ? "found" : "missed";
        expect(selkie_node_send(cache->node, &message->sender, &answer));
    } else {
        *(strcmp(message->name, "found") == 0 ? &cache->found : &cache->missed) += 1;
    }
}

/* example: nodes */
static void start(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    struct cache *cache = &((struct cache *)ctx)[member];
    struct selkie_host host = {.struct_size = sizeof host, .ctx = cache, .message = on_message};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
    (void)sim;
    *cache = (struct cache){.node = NULL}; /* a program that starts again knows nothing */
    expect(selkie_sim_start_node(machine, &cache->node, &options));
}

static void members_crash(uint64_t seed) {
    struct cache *caches = calloc(MEMBERS, sizeof *caches);
    struct selkie_sim_nodes nodes = {.struct_size = sizeof nodes, .ctx = caches, .start = start};
    selkie_sim *sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = MEMBERS, .seed = seed), &nodes);
    printf("%d members know each other after %u ms\n", MEMBERS, (unsigned)(selkie_sim_form(sim) / 1000));
    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(1));
    selkie_sim_run(sim, SELKIE_S(5)); /* until they also know who takes messages */
    for (unsigned key = 0; key < KEYS; key++)
        tell_owner(&caches[key % MEMBERS], key, "put");
    selkie_sim_run(sim, SELKIE_S(5));

    for (unsigned key = 0; key < KEYS; key++)
        tell_owner(&caches[0], key, "get");
    for (uint32_t i = 1; i <= CRASHES; i++)
        selkie_sim_crash(sim, i * (MEMBERS / CRASHES) - 1); /* with the questions on their way */
    selkie_sim_run(sim, SELKIE_S(20));
    printf("%d crash, and all %u questions are answered: %u values are gone with them\n", CRASHES,
           caches[0].found + caches[0].missed, caches[0].missed);
    printf("run %016llx\n", (unsigned long long)selkie_sim_hash(sim));
    selkie_sim_free(sim);
    free(caches);
}
/* end: nodes */

int main(int argc, char **argv) {
    members_crash(argc > 1 ? strtoull(argv[1], NULL, 10) : 1);
    return 0;
}
