"""Tiny programs that use the libraries, in C and C++: one makes an engine in memory of its own, looks at it and ends
it; one simulates a cluster; one makes a node, one starts it on libuv."""

INCLUDES = """
#include "selkie/codec.h"
#include "selkie/selkie.h"
"""

PROGRAM = """
#include <string.h>

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)ctx, (void)identity, (void)bytes, (void)size;
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    (void)ctx, (void)timer, (void)delay_us;
    return true;
}

static union {
    unsigned char bytes[65536];
    uint64_t aligned[1];
} memory __attribute__((aligned(16)));

int main(void) {
    const unsigned char identity[4] = {1, 2, 3, 4};
    struct selkie_identity_type type;
    struct selkie_runtime runtime;
    struct selkie_codec codec;
    struct selkie_options options;
    selkie *engine = NULL;

    SELKIE_INIT(&type);
    type.size = 4;
    type.addr_size = 3;
    type.generation_size = 1;
    SELKIE_INIT(&runtime);
    runtime.send_to = send_to;
    runtime.submit_after = submit_after;
    SELKIE_INIT(&codec);
    selkie_codec_packed(&codec, 4);
    SELKIE_INIT(&options);
    options.identity = identity;
    options.type = &type;
    options.runtime = &runtime;
    options.codec = &codec;
    options.seed[0] = 1;
    options.max_members = 8;
    if (strcmp(selkie_version(), "@VERSION@") != 0) {
        return 2;
    }
    if (selkie_new_in(&engine, &memory, sizeof memory, &options) != SELKIE_OK) {
        return 3;
    }
    if (memcmp(selkie_identity(engine), identity, 4) != 0 || selkie_active_count(engine) != 0) {
        return 4;
    }
    return selkie_free(engine) == SELKIE_OK ? 0 : 5;
}
"""

SIMULATION = """
#include "selkie/sim.h"

int main(void) {
    struct selkie_sim_options options;
    struct selkie_sim_conformance conformance;
    struct selkie_identity_type type;
    selkie_sim *sim;
    char complaint[300];

    SELKIE_INIT(&options);
    options.members = 5;
    options.seed = 7;
    sim = selkie_sim_new(&options);
    if (selkie_sim_form(sim) == SELKIE_SIM_NEVER) {
        return 2;
    }
    selkie_sim_crash(sim, 3);
    if (selkie_sim_until_all_see(sim, 3, SELKIE_SIM_SEES_DOWN, SELKIE_S(60)) == SELKIE_SIM_NEVER) {
        return 3;
    }
    if (selkie_active_count(selkie_sim_engine(sim, 0)) != 3) {
        return 4;
    }
    selkie_sim_free(sim);
    SELKIE_INIT(&type);
    type.size = 4;
    type.addr_size = 3;
    type.generation_size = 1;
    SELKIE_INIT(&conformance);
    conformance.type = &type;
    return selkie_sim_conforms(&conformance, complaint, sizeof complaint) ? 0 : 5;
}
"""

NODE = """
#include "selkie/node.h"

static uint64_t now(void *ctx) {
    (void)ctx;
    return 0;
}

static int send_to(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)ctx, (void)to, (void)bytes, (void)size;
    return 0;
}

int main(void) {
    struct selkie_host host;
    struct selkie_node_options options;
    selkie_node *node;

    SELKIE_INIT(&host);
    host.now = now;
    host.send = send_to;
    SELKIE_INIT(&options);
    options.host = &host;
    if (!selkie_inet_parse(&options.address, "127.0.0.1:7946")) {
        return 2;
    }
    if (selkie_node_new(&node, &options) != 0 || selkie_node_join(node, "127.0.0.2") != 0) {
        return 3;
    }
    selkie_node_free(node);
    return 0;
}
"""


SIMULATED_NODES = """
#include "selkie/sim_node.h"

static void start(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    struct selkie_node_options options;
    selkie_node *node;
    (void)ctx, (void)sim, (void)member;
    SELKIE_INIT(&options);
    if (selkie_sim_start_node(machine, &node, &options) != 0) {
        selkie_panic("no node");
    }
}

int main(void) {
    struct selkie_sim_options options;
    struct selkie_sim_nodes nodes;
    selkie_sim *sim;
    uint64_t took_us;

    SELKIE_INIT(&options);
    SELKIE_INIT(&nodes);
    options.members = 3;
    nodes.start = start;
    sim = selkie_sim_new_nodes(&options, &nodes);
    took_us = selkie_sim_form(sim);
    selkie_sim_free(sim);
    return took_us == SELKIE_SIM_NEVER;
}
"""

UV = """
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"

int main(void) {
    struct selkie_uv_options options;
    selkie_uv member;

    SELKIE_INIT(&options);
    options.bind = "127.0.0.1:0";
    if (selkie_uv_init(uv_default_loop(), &member) != 0 || selkie_uv_start(&member, &options) != 0) {
        return 2;
    }
    selkie_uv_close(&member, NULL);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
"""


THREAD = """
#include "selkie/thread.h"

int main(void) {
    struct selkie_thread_options options;
    selkie_thread *member;

    SELKIE_INIT(&options);
    options.bind = "127.0.0.1:0";
    if (selkie_thread_new(&member, &options, NULL) != 0) {
        return 2;
    }
    selkie_thread_stop(member, SELKIE_S(1));
    return 0;
}
"""


# A plugin, and a program that unloads it while it looks up the name of a seed. The program has a getaddrinfo of its
# own, so nothing leaves the machine.
PLUGIN = """
#include "selkie/thread.h"

int plugin_run(void);

int plugin_run(void) {
    struct selkie_thread_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0", .seeds = "slow"};
    selkie_thread *member;
    int error = selkie_thread_new(&member, &options, NULL);
    selkie_thread_stop(member, 0);
    return error != 0;
}
"""

LOADER = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <poll.h>
#include <stdatomic.h>

static atomic_int unloaded, looked_up;

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
    (void)name, (void)service, (void)hints, (void)found;
    while (!unloaded) {
        poll(0, 0, 10);
    }
    looked_up = 1;
    return EAI_FAIL;
}

int main(int argc, char **argv) {
    void *plugin = argc == 2 ? dlopen(argv[1], RTLD_NOW | RTLD_GLOBAL) : 0;
    int (*run)(void) = plugin ? (int (*)(void))dlsym(plugin, "plugin_run") : 0;
    if (!run || run() != 0 || dlclose(plugin) != 0) {
        return 1;
    }
    for (unloaded = 1; !looked_up;) {
        poll(0, 0, 10);
    }
    poll(0, 0, 200); /* now the thread returns to the plugin */
    return 0;
}
"""


def _version():
    import re
    import pathlib
    import os

    root = pathlib.Path(os.environ.get("SELKIE_SOURCE_DIR", pathlib.Path(__file__).resolve().parents[2]))
    return ".".join(
        re.findall(r"^#define SELKIE_VERSION_\w+ (\d+)$", (root / "include/selkie/basics.h").read_text(), re.M)
    )


VERSION = _version()
PROGRAM = PROGRAM.replace("@VERSION@", VERSION)
INSTALLED = INCLUDES + PROGRAM
AMALGAMATED = '#include "selkie.h"\n' + PROGRAM
