/* The program of docs/firmware.md in the plain build, as it is, with outages, and with the page's advice on keeping the
 * generation in flash. */
#include "common/test.h"

#include "selkie/selkie.h"

static void deliver_unless_cut(selkie *engine, const void *bytes, size_t size);
static int new_with_flash(selkie **engine, void *memory, size_t size, const struct selkie_options *options);
static int run_example(void);

#define selkie_handle_data deliver_unless_cut
#define selkie_new_in new_with_flash
#define main run_example
#include "examples/three_members.c" /* NOLINT(bugprone-suspicious-include) */
#undef main
#undef selkie_new_in
#undef selkie_handle_data

static const struct member *unreachable; /* NULL: none */

static void deliver_unless_cut(selkie *engine, const void *bytes, size_t size) {
    struct selkie_codec codec;
    struct selkie_reader reader = {bytes, size, false};
    struct selkie_header header = {.struct_size = sizeof header};
    struct identity from, to, peer;
    selkie_codec_packed(&codec, sizeof from);
    assert_int_equal(codec.decode_header(&codec, &reader, &header, &from, &to, &peer), SELKIE_OK);
    if (&members[from.address] != unreachable && &members[to.address] != unreachable) {
        (void)selkie_handle_data(engine, bytes, size);
    }
}

static void expect_one_cluster(void) {
    for (size_t i = 0; i < MEMBERS; i++) {
        assert_int_equal(selkie_active_count(members[i].engine), MEMBERS - 1);
    }
}

TEST(members_return_after_a_restart_and_after_outages) {
    static const uint64_t outages_us[] = {SELKIE_S(10), SELKIE_S(600)};
    assert_int_equal(run_example(), 0);
    expect_one_cluster();
    for (size_t outage = 0; outage < sizeof outages_us / sizeof *outages_us; outage++) {
        for (size_t i = 0; i < MEMBERS; i++) { /* the first is the seed */
            unreachable = &members[i];
            run_for(outages_us[outage]);
            assert_true(selkie_active_count(unreachable->engine) < MEMBERS - 1);
            unreachable = NULL;
            run_for(SELKIE_S(70)); /* one period of the announces to down members */
            expect_one_cluster();
        }
    }
}

/* ---- The generation in flash ---- */

enum firmware {
    EXAMPLE,           /* has no flash */
    KEEPS_GENERATION,  /* as the page advises */
    COUNTS_BOOTS,      /* starts with its boot count in the upper two bytes, and renews by one */
    COUNTS_IN_STRIDES, /* as the page advises for a fleet that counts boots */
};

enum {
    RESERVE = 16,  /* of KEEPS_GENERATION: a start adds this much */
    STRIDE = 4096, /* of COUNTS_IN_STRIDES: a renewal adds this much */
    BOOT_SHIFT = 16,
    RENEWALS_MAX = 3000, /* a minute, if a round trip takes 20 ms. The example's network has no delay */
    BOOTS = 40,          /* of a device that is replaced */
    SUBJECT = 2,         /* the address of the device that reboots or is replaced */
};

static struct device {
    enum firmware firmware;
    uint32_t flash; /* the generation or the boot count */
    unsigned writes, renewals;
} devices[MEMBERS];

static uint32_t generation_of(const struct identity *identity) {
    uint32_t generation = 0;
    for (size_t i = 0; i < sizeof identity->generation; i++) {
        generation = generation << 8 | identity->generation[i];
    }
    return generation;
}

static void set_generation(struct identity *identity, uint32_t generation) {
    for (size_t i = sizeof identity->generation; i-- > 0; generation >>= 8) {
        identity->generation[i] = (uint8_t)generation;
    }
}

static void write_flash(struct device *device, uint32_t value) {
    device->flash = value;
    device->writes++;
}

static bool renew_with_flash(void *ctx, void *identity) {
    struct device *device = &devices[((const struct member *)ctx)->identity.address];
    if (device->renewals == RENEWALS_MAX) {
        return false;
    }
    device->renewals++;
    const uint32_t generation = generation_of(identity) + (device->firmware == COUNTS_IN_STRIDES ? STRIDE : 1);
    set_generation(identity, generation);
    if (device->firmware == KEEPS_GENERATION && generation >= device->flash + RESERVE) {
        write_flash(device, generation);
    }
    if (device->firmware == COUNTS_IN_STRIDES && generation >> BOOT_SHIFT != device->flash) {
        write_flash(device, generation >> BOOT_SHIFT);
    }
    return true;
}

static int new_with_flash(selkie **engine, void *memory, size_t size, const struct selkie_options *options) {
    struct selkie_identity_type type = *options->type;
    struct selkie_options changed = *options;
    if (devices[((const struct identity *)options->identity)->address].firmware != EXAMPLE) {
        type.renew = renew_with_flash;
    }
    changed.type = &type;
    return selkie_new_in(engine, memory, size, &changed);
}

static void boot(uint8_t address) {
    struct device *device = &devices[address];
    struct identity identity = {.address = address, .name = "board"};
    if (device->firmware == KEEPS_GENERATION) {
        write_flash(device, device->flash + RESERVE);
        set_generation(&identity, device->flash);
    } else {
        write_flash(device, device->flash + 1);
        set_generation(&identity, device->flash << BOOT_SHIFT);
    }
    assert_true(start(identity));
}

/* Each device of the fleet is in its run number BOOTS. */
static void start_fleet(enum firmware firmware) {
    delivered = sent;
    for (uint8_t address = 0; address < MEMBERS; address++) {
        devices[address] = (struct device){.firmware = firmware};
        for (unsigned run = 0; run < BOOTS; run++) {
            boot(address);
        }
        devices[address].writes = 0;
    }
    run_for(SELKIE_S(5));
    expect_one_cluster();
}

static void replace_subject(enum firmware firmware) {
    members[SUBJECT].engine = NULL;
    run_for(SELKIE_S(20)); /* the others declare it down */
    devices[SUBJECT] = (struct device){.firmware = firmware};
    boot(SUBJECT);
    run_for(SELKIE_S(5));
}

static void renew_subject_by_an_outage(void) {
    const unsigned renewals = devices[SUBJECT].renewals;
    unreachable = &members[SUBJECT];
    run_for(SELKIE_S(20));
    unreachable = NULL;
    run_for(SELKIE_S(70)); /* one period of the announces to down members */
    expect_one_cluster();
    assert_true(devices[SUBJECT].renewals > renewals);
}

/* The reboot is too quick to look like a failure, so only a higher generation shows it. */
static void expect_that_a_reboot_is_seen(void) {
    const struct identity former = *(const struct identity *)selkie_identity(members[SUBJECT].engine);
    const unsigned renewals = devices[SUBJECT].renewals;
    boot(SUBJECT);
    run_for(SELKIE_S(5));
    expect_one_cluster();
    assert_int_equal(devices[SUBJECT].renewals, renewals);
    for (size_t i = 0; i < SUBJECT; i++) {
        struct selkie_member found = {.struct_size = sizeof found};
        assert_true(selkie_find(members[i].engine, &former, &found));
        assert_true(generation_of(found.identity) > generation_of(&former));
    }
}

/* Catching up costs about as many writes as the predecessor's boots did. */
static void expect_that_the_replacement_has_joined(void) {
    expect_one_cluster();
    assert_in_range(devices[SUBJECT].writes, 1, BOOTS + 2);
    expect_that_a_reboot_is_seen();
}

TEST(a_reboot_is_seen_after_renewals_which_rarely_write_to_flash) {
    static const enum firmware advised[] = {KEEPS_GENERATION, COUNTS_IN_STRIDES};
    for (size_t i = 0; i < sizeof advised / sizeof *advised; i++) {
        start_fleet(advised[i]);
        renew_subject_by_an_outage();
        assert_int_equal(devices[SUBJECT].writes, 0);
        expect_that_a_reboot_is_seen();

        start_fleet(advised[i]);
        while (devices[SUBJECT].renewals < RESERVE) { /* up to the generation that the next boot would have had */
            renew_subject_by_an_outage();
        }
        assert_int_equal(devices[SUBJECT].writes, 1);
        expect_that_a_reboot_is_seen();
    }
}

TEST(a_replacement_joins_a_fleet_that_keeps_its_generations) {
    start_fleet(KEEPS_GENERATION);
    replace_subject(KEEPS_GENERATION);
    expect_that_the_replacement_has_joined();
}

TEST(a_replacement_joins_a_fleet_that_counts_boots_only_in_strides) {
    start_fleet(COUNTS_BOOTS);
    replace_subject(COUNTS_IN_STRIDES);
    expect_that_the_replacement_has_joined();

    /* Both would need 65,536 renewals for each boot of the predecessor. */
    static const enum firmware too_slow[] = {COUNTS_BOOTS, KEEPS_GENERATION};
    for (size_t i = 0; i < sizeof too_slow / sizeof *too_slow; i++) {
        start_fleet(COUNTS_BOOTS);
        replace_subject(too_slow[i]);
        assert_int_equal(devices[SUBJECT].renewals, RENEWALS_MAX);
    }
}

TEST(a_device_that_counts_boots_can_be_updated_and_rolled_back_beside_the_others) {
    start_fleet(COUNTS_BOOTS);
    renew_subject_by_an_outage();
    devices[SUBJECT].firmware = COUNTS_IN_STRIDES;
    expect_that_a_reboot_is_seen();
    renew_subject_by_an_outage();
    devices[SUBJECT].firmware = COUNTS_BOOTS;
    expect_that_a_reboot_is_seen();
    assert_int_equal(devices[SUBJECT].writes, 2); /* one for each boot */
}
