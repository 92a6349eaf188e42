/* selkie/data_hooks.h, and the standard names of the engine's and the simulator's functions. */
#define SELKIE_NO_DEPRECATED
#include "selkie/data_hooks.h"

#include "check.h"
#include "selkie/inet.h"
#include "selkie/sim.h"

static unsigned signs, checks, updates;
static bool is_accepting = true;

static void sign(void *ctx, const void *identity, uint32_t version, void *data, size_t size) {
    (void)ctx, (void)identity, (void)version;
    if (size == 2)
        ((char *)data)[1] = '!';
    signs++;
}

static bool check(void *ctx, const void *identity, uint32_t version, const void *data, size_t size) {
    (void)ctx, (void)identity, (void)version;
    checks += size == 2 && ((const char *)data)[1] == '!';
    return is_accepting;
}

static bool check_update(void *ctx, const void *identity) {
    (void)ctx, (void)identity;
    updates++;
    return true;
}

static void check_hooks(void) {
    const struct selkie_data_hooks hooks = {
        .struct_size = sizeof hooks, .sign = sign, .check = check, .check_update = check_update};
    struct selkie_config config;
    selkie_config_lan(&config, 3);
    CHECK(selkie_config_validate(&config) == NULL);
    const struct selkie_sim_options *options = SELKIE_SIM_OPTIONS(.members = 3, .seed = 7, .config = &config);
    CHECK(selkie_sim_options_validate(options) == NULL);
    selkie_sim *sim = selkie_sim_new(options);
    CHECK(selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie *writer = selkie_sim_engine(sim, 0), *reader = selkie_sim_engine(sim, 1);
    CHECK(selkie_set_data_hooks(writer, &hooks) == 0 && selkie_set_data_hooks(reader, &hooks) == 0);
    CHECK(selkie_set_data(writer, "a?", 2) == 0);
    selkie_sim_leave(sim, 2);
    selkie_sim_run(sim, SELKIE_S(60));
    CHECK(signs > 0 && checks > 0 && updates > 0);

    const void *identity = selkie_sim_identity(sim, 0);
    is_accepting = false;
    CHECK(selkie_check_data(reader, identity) == 0 && selkie_check_data(reader, identity) == SELKIE_E_UNKNOWN_MEMBER);
    CHECK(selkie_set_data_hooks(reader, NULL) == 0 && !selkie_leave_pending(writer));
    selkie_sim_crash(sim, 0);
    CHECK(selkie_declare_down(reader, identity) == 0 && selkie_active_count(reader) == 0);
    CHECK(selkie_declare_down(reader, identity) == SELKIE_E_UNKNOWN_MEMBER);
    selkie_sim_free(sim);
}

int main(void) {
    const struct selkie_options empty = {.struct_size = sizeof empty};
    const struct selkie_sim_link link = {.struct_size = sizeof link};
    struct selkie_inet address;
    CHECK(selkie_options_validate(&empty) != NULL && selkie_sim_link_validate(&link) == NULL);
    CHECK(selkie_inet_validate("10.0.0.1:1") == NULL && selkie_inet_validate("nonsense") != NULL);
    CHECK(selkie_inet_parse(&address, "0.0.0.0:1") && selkie_inet_member_validate(&address) != NULL);
    CHECK(!selkie_inet_enable_icmp_errors(-1) && !selkie_inet_next_icmp_error(-1, &address));
    check_hooks();
    return 0;
}
