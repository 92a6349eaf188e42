/* Fuzzes where seeds come from. Each input is read as a name server's SRV answer, as what an `exec:` program printed,
 * as a list of seeds, and as an address to bind or advertise. What is accepted is within its limits. */
#include "base/host_port.h"
#include "fuzz/input.h"
#include "node/join/seed_text.h"
#include "uv/address.h"
#include "uv/local_address.h"
#include "uv/srv.h"

enum { DEFAULT_PORT = 7946 };

static void must_be_valid(const struct hosts *hosts) {
    FUZZ_MUST(hosts->count == (hosts->seen < HOSTS_MAX ? hosts->seen : HOSTS_MAX));
    for (uint32_t i = 0; i < hosts->count; i++) {
        FUZZ_MUST(hosts->list[i].name[0] != '\0' && memchr(hosts->list[i].name, '\0', HOST_SIZE) != NULL);
    }
}

static void read_srv_answer(const uint8_t *answer, size_t size) {
    struct hosts hosts;
    hosts_init(&hosts);
    const char *error = srv_read_answer(&hosts, answer, size);
    FUZZ_MUST((error == NULL) == (hosts.count > 0));
    must_be_valid(&hosts);
}

static void read_program_output(const char *text) {
    struct hosts hosts;
    hosts_init(&hosts);
    hosts_read(&hosts, text);
    must_be_valid(&hosts);
}

static void read_seeds(const char *text) {
    struct seed_text seed;
    int found;
    while ((found = seed_text_next(&text, DEFAULT_PORT, &seed)) != 0) {
        if (found > 0) {
            FUZZ_MUST(seed.port != 0);
            FUZZ_MUST(seed.is_address ? selkie_inet_member_validate(&seed.address) == NULL : seed.host[0] != '\0');
        }
    }
}

static void read_address(const char *text) {
    char formatted[SELKIE_INET_TEXT_SIZE];
    struct selkie_inet address, again;
    FUZZ_MUST(selkie_inet_parse(&address, "127.0.0.1:7946"));
    again = address;
    if (host_port_read_address(text, &address)) {
        FUZZ_MUST(host_port_read_address(selkie_inet_format(&address, formatted), &again));
    }
    FUZZ_MUST(selkie_inet_same_address(&address, &again));
}

static void read_filter(const char *text) {
    struct address_filter filter;
    if (address_filter_read(&filter, text)) {
        FUZZ_MUST(address_filter_is_meant(text) && address_filter_is_set(&filter));
        FUZZ_MUST(filter.range_bits <= ADDRESS_BITS);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    char *text = input_text(&input);
    read_srv_answer(bytes, size);
    read_program_output(text);
    read_seeds(text);
    read_address(text);
    read_filter(text);
    free(text);
    return 0;
}
