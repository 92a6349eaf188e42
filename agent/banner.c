#include "agent/banner.h"

#include "agent/base/address_text.h"
#include "agent/base/line_queue.h"
#include "agent/base/own_member.h"
#include "agent/http/access.h"
#include "base/host_port.h"
#include "cli/memory.h"
#include "cli/printable.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { HOST_TEXT_SIZE = UV_MAXHOSTNAMESIZE + sizeof ":65535" };

/* Print a flag with its value, quoted for the shell if necessary. */
static void print_flag(FILE *out, const char *name, const char *value) {
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789%+,-./:=@_";
    char *text = printable_copy(value);
    bool is_plain = *text != '\0' && text[strspn(text, plain)] == '\0';
    fprintf(out, " --%s %s", name, is_plain ? text : "'");
    for (const char *c = text; !is_plain && *c != '\0'; c++) {
        fprintf(out, *c == '\'' ? "'\\''" : "%c", *c);
    }
    fprintf(out, "%s", is_plain ? "" : "'");
    free(text);
}

/* The default port can be omitted. */
static void shorten(char *address) {
    const struct host_port parts = host_port_split(address);
    if (!parts.is_ipv6 && strtoul(parts.port, NULL, 10) == SELKIE_UV_PORT) {
        address[parts.host_length] = '\0';
    }
}

static void print_command(FILE *out, const struct agent_options *options, char *address, bool is_local) {
    fprintf(out, "    selkie agent");
    if (is_local && options->credential[0] == '\0') { /* by default, both agents would have the machine's name */
        print_flag(out, "name", "second");
    }
    if (is_local) {
        print_flag(out, "bind", address[0] == '[' ? "[::1]:0" : "127.0.0.1:0");
        print_flag(out, "socket", "/tmp/second.sock");
    }
    if (options->key[0] != '\0') {
        print_flag(out, "key", options->key);
    }
    if (options->credential[0] != '\0') {
        fprintf(out, " --credential FILE"); /* each member has its own */
    }
    if (strcmp(options->cluster, "selkie") != 0) {
        print_flag(out, "cluster", options->cluster);
    }
    if (options->trusted_network) {
        fprintf(out, " --trusted-network");
    }
    shorten(address);
    print_flag(out, "join", address); /* not `lan`: with only that seed, an agent cannot tell that it has not joined */
    fprintf(out, "\n\n");
}

static void write_to_stdout(const char *line, size_t size) {
    line_queue_write_to(STDOUT_FILENO, line, size);
}

static void queue_for_stdout(const char *text) {
    static char ring[2 * QUEUED_LINE_MAX];
    static struct line_queue queue = {.ring = ring, .capacity = sizeof ring, .write_line = write_to_stdout};
    line_queue_add(&queue, text);
}

/* Writes this machine's host name with the port of the address, or the address if there is no host name. */
static void format_with_host_name(const struct selkie_inet *address, char text[HOST_TEXT_SIZE]) {
    char host[UV_MAXHOSTNAMESIZE];
    size_t size = sizeof host;
    if (uv_os_gethostname(host, &size) != 0) {
        selkie_inet_format(address, text);
        return;
    }
    char *printable = printable_copy(host);
    snprintf(text, HOST_TEXT_SIZE, "%s:%u", printable, selkie_inet_port(address));
    free(printable);
}

/* Other machines may be unable to reach a guessed address, so this offers the host name instead. */
static void format_seed(const struct agent *agent, const struct selkie_inet *address, char text[HOST_TEXT_SIZE]) {
    if (selkie_uv_address_is_guess(&agent->member)) {
        format_with_host_name(address, text);
    } else {
        selkie_inet_format(address, text);
    }
}

/* Prints the first URL of the web UI, or how to get one. */
static void print_web_ui(FILE *out, const struct agent *agent) {
    for (size_t i = 0; i < agent->http_listener_count; i++) {
        const struct selkie_inet *address = &agent->http_listeners[i].address;
        char host[HOST_TEXT_SIZE];
        if (!access_serves_api(&agent->http_tokens, address)) {
            continue;
        }
        if (selkie_inet_is_unspecified(address)) { /* a browser cannot open a wildcard address */
            format_with_host_name(address, host);
        } else {
            selkie_inet_format(address, host);
        }
        fprintf(out, "The web UI is at http://%s/\n\n", host);
        return;
    }
    fprintf(out, "For a web UI, add --http 127.0.0.1:%u.\n\n", HTTP_PORT);
}

void banner_print(const struct agent *agent) {
    const struct agent_options *options = &agent->options;
    struct selkie_node_member self = own_member(agent->member.node);
    char address[HOST_TEXT_SIZE];
    if (selkie_inet_is_placeholder(&self.address)) {
        return; /* nobody can join it yet, and the log says so */
    }
    format_seed(agent, &self.address, address);
    log_write(&options->log, SELKIE_LOG_INFO, "%s runs at %s", self.name, address);
    if (options->log.format != LOG_TEXT) {
        return;
    }
    bool is_local = strncmp(address, "127.", 4) == 0 || strncmp(address, "[::1]", 5) == 0;
    char *name = printable_copy(self.name), *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    if (out == NULL) {
        memory_exhausted();
    }
    if (is_local) {
        fprintf(out, "%s runs at %s, for this machine only. To join it:\n\n", name, address);
    } else {
        fprintf(out, "%s runs at %s. To join it from another machine:\n\n", name, address);
    }
    print_command(out, options, address, is_local);
    if (is_local && options->key[0] == '\0' && options->credential[0] == '\0') {
        fprintf(out, "A cluster of several machines or users needs a key: see `selkie help keygen`.\n\n");
    }
    print_web_ui(out, agent);
    for (size_t i = 0; i < agent->consul_listener_count; i++) {
        fprintf(out, "The Consul-compatible API is at http://%s.\n%s",
                selkie_inet_format(&agent->consul_listeners[i].address, address),
                i + 1 == agent->consul_listener_count ? "\n" : "");
    }
    free(name);
    if (fclose(out) != 0 || text == NULL) {
        memory_exhausted();
    }
    queue_for_stdout(text);
    free(text);
}
