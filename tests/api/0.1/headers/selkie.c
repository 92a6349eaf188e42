/* selkie/selkie.h, and what selkie/codec.h and selkie/inet.h have besides: seeds, member data, names of clusters, digests,
 * refuted failures. Members of a simulated cluster use them. */
#include "selkie/selkie.h"

#include "check.h"
#include "selkie/codec.h"
#include "selkie/inet.h"
#include "selkie/queue.h"
#include "selkie/schedule.h"
#include "selkie/sim.h"

#include <string.h>

enum { MEMBERS = 5 };

static unsigned heard[MEMBERS][SELKIE_NOTIFICATION_COUNT];
static char data_of_2[32];

static void notified(void *ctx, uint32_t member, const struct selkie_notification *news) {
    const selkie *engine = selkie_sim_engine(*(selkie_sim **)ctx, member);
    size_t size;
    if (news->kind < SELKIE_NOTIFICATION_COUNT)
        heard[member][news->kind]++;
    if (member != 0 || news->kind != SELKIE_NOTIFY_MEMBER_DATA)
        return;
    const char *data = selkie_member_data(engine, news->member.identity, &size);
    CHECK(data != NULL && size < sizeof data_of_2);
    memcpy(data_of_2, data, size);
}

/* A program may copy what it gets, change the copy, and use that. */
static void prepare(void *ctx, uint32_t member, struct selkie_options *options) {
    static struct selkie_config configs[MEMBERS];
    static struct selkie_codec codecs[MEMBERS];
    static struct selkie_identity_type types[MEMBERS];
    (void)ctx;
    configs[member] = *options->config;
    codecs[member] = *options->codec;
    types[member] = *options->type;
    struct selkie_options copy = *options;
    copy.cluster = "api";
    copy.config = &configs[member];
    copy.codec = &codecs[member];
    copy.type = &types[member];
    CHECK(selkie_options_complaint(&copy) == NULL && copy.max_data_size == 0);
    *options = copy;
}

static void names(void) {
    static const char *const messages[] = {"nack", "sync", "share", "member-data"};
    for (int i = 0; i < 4; i++)
        CHECK(strcmp(selkie_message_name(SELKIE_NACK + i), messages[i]) == 0);
    CHECK(SELKIE_MEMBER_DATA == 14 && SELKIE_MESSAGES_MAX == 32 && SELKIE_MESSAGE_COUNT <= SELKIE_MESSAGES_MAX);
    CHECK(strcmp(selkie_notification_name(SELKIE_NOTIFY_MEMBER_DATA), "member-data") == 0);
    CHECK(SELKIE_E_UNSUPPORTED == -19 && strcmp(selkie_error_name(-19), "UNSUPPORTED") == 0);
    CHECK(selkie_error_class(SELKIE_E_UNSUPPORTED) == SELKIE_CLASS_CALLER);
}

static void prefixes(void) {
    unsigned char prefix[SELKIE_CLUSTER_PREFIX];
    CHECK(selkie_cluster_prefix("api", prefix) == 5 && prefix[0] == SELKIE_CLUSTER_MARK);
    CHECK(selkie_cluster_prefix("", prefix) == 0 && selkie_cluster_prefix(NULL, prefix) == 0);
}

static void addresses(void) {
    struct selkie_inet inet;
    CHECK(selkie_inet_parse_member(&inet, "10.0.0.1:7946") == NULL && selkie_inet_member_complaint(&inet) == NULL);
    CHECK(selkie_inet_parse_member(&inet, "0.0.0.0:7946") != NULL);
    const struct selkie_identity_type *type = selkie_inet_type();
    CHECK(type->is_valid_address(type->ctx, &inet));
    selkie_inet_set_port(&inet, 0);
    CHECK(!type->is_valid_address(type->ctx, &inet));
}

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)identity, (void)bytes;
    *(unsigned *)ctx += size > 0;
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    (void)ctx, (void)timer, (void)delay_us;
    return true;
}

/* An engine by itself, with the inet identity and parts of a queue's runtime, which are copied and changed. */
static void seeds_and_data(void) {
    unsigned sent = 0;
    size_t identity_size = 0;
    struct selkie_inet self, seed;
    struct selkie_codec codec;
    struct selkie_config config;
    struct selkie_identity_type type = *selkie_inet_type();
    struct selkie_queue *queue;
    CHECK(selkie_queue_new(&queue, NULL, sizeof self, 0) == SELKIE_OK);
    struct selkie_runtime runtime = *selkie_queue_runtime(queue);
    runtime.ctx = &sent;
    runtime.notify = NULL;
    runtime.send_to = send_to;
    runtime.submit_after = submit_after;
    runtime.identity_size = &identity_size;
    CHECK(selkie_inet_parse(&self, "10.0.0.1:7946") && selkie_inet_parse(&seed, "10.0.0.2:7946"));
    selkie_codec_packed(&codec, sizeof self);
    CHECK((codec.can & SELKIE_CAN_SYNC) != 0);
    selkie_config_lan(&config, MEMBERS);
    CHECK(config.refutable_down && config.repair);
    struct selkie_options options = {.struct_size = sizeof options,
                                     .identity = &self,
                                     .type = &type,
                                     .runtime = &runtime,
                                     .codec = &codec,
                                     .config = &config,
                                     .seed = {1},
                                     .max_members = 100,
                                     .max_data_size = SELKIE_DATA_MAX};
    selkie *engine;
    CHECK(selkie_new(&engine, &options) == SELKIE_OK && identity_size == sizeof self);
    CHECK(selkie_join(engine, &seed, 1) == SELKIE_OK && selkie_seed_count(engine) == 1 && sent == 1);
    CHECK(SELKIE_SEEDS_MAX >= 16 && selkie_join(engine, NULL, 0) == SELKIE_OK && selkie_seed_count(engine) == 0);
    CHECK(selkie_data_limit(engine) > 500 && selkie_set_data(engine, "a", 1) == SELKIE_OK);
    CHECK(selkie_send_broadcasts(engine) == SELKIE_OK && selkie_restart_timers(engine) == SELKIE_OK);
    CHECK(selkie_free(engine) == SELKIE_OK);
    selkie_queue_free(queue);
}

static void a_cluster_agrees(void) {
    selkie_sim *sim;
    sim = selkie_sim_new(
        SELKIE_SIM_OPTIONS(.members = MEMBERS, .seed = 7, .ctx = &sim, .prepare = prepare, .notified = notified));
    CHECK(selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_set_data(sim, 2, "role=web", 8);
    CHECK(selkie_sim_until_all_have_data(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER && selkie_sim_all_have_data(sim));
    CHECK(heard[0][SELKIE_NOTIFY_MEMBER_DATA] == 1 && strcmp(data_of_2, "role=web") == 0);
    CHECK(selkie_view_digest(selkie_sim_engine(sim, 0)) == selkie_view_digest(selkie_sim_engine(sim, 4)));
    selkie_sim_isolate(sim, 3);
    CHECK(selkie_sim_until_all_see(sim, 3, SELKIE_SIM_SEES_DOWN, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    selkie_sim_heal(sim);
    CHECK(selkie_sim_until_agreed(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    CHECK(heard[0][SELKIE_NOTIFY_RENAME] == 0); /* it refuted that it was down */
    selkie_sim_free(sim);
}

int main(void) {
    names();
    prefixes();
    addresses();
    seeds_and_data();
    a_cluster_agrees();
    return 0;
}
