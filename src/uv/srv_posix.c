#define _DEFAULT_SOURCE /* for the resolver */
#include "uv/srv.h"

#include <netinet/in.h>

#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ANSWER_SIZE = 65535, QUESTIONS_AT = 4, ANSWERS_AT = 6, PORT_AT = 4, TARGET_AT = 6, LINE_SIZE = 2048 };

#define BLANKS " \t\r\n"

static uint16_t read_u16(const unsigned char *at) {
    return (uint16_t)(at[0] << 8 | at[1]);
}

static const char *resolver_error_text(int error) {
    switch (error) {
    case HOST_NOT_FOUND:
        return "there is no such name";
    case NO_DATA:
        return "the name has no SRV records";
    case TRY_AGAIN:
        return "no name server answers";
    default:
        return "the name server refuses to answer";
    }
}

/* glibc keeps ns_parserr and the like in libresolv, which programs would have to link. So the response is parsed here.
 *
 * Skips a name and `more` further bytes. Returns the next byte, or NULL if the response is truncated. */
static const unsigned char *skip(const unsigned char *at, const unsigned char *end, int more) {
    int name = dn_skipname(at, end);
    return name >= 0 && end - at >= name + more ? at + name + more : NULL;
}

/* The target "." means that the service is not available. */
static void add_host(struct hosts *hosts, const unsigned char *answer, const unsigned char *data,
                     const unsigned char *end) {
    char target[NS_MAXDNAME];
    if (end - data > TARGET_AT && dn_expand(answer, end, data + TARGET_AT, target, sizeof target) > 0 &&
        target[0] != '\0' && strcmp(target, ".") != 0) {
        hosts_add(hosts, target, strlen(target), read_u16(data + PORT_AT));
    }
}

/* Adds the host of an SRV record. Returns the byte after the record, or NULL if the response is truncated. */
static const unsigned char *read_record(struct hosts *hosts, const unsigned char *answer, const unsigned char *at,
                                        const unsigned char *end) {
    const unsigned char *data = skip(at, end, NS_RRFIXEDSZ);
    if (data == NULL || end - data < read_u16(data - NS_INT16SZ)) {
        return NULL;
    }
    const unsigned char *next = data + read_u16(data - NS_INT16SZ);
    if (read_u16(data - NS_RRFIXEDSZ) == ns_t_srv) {
        add_host(hosts, answer, data, next);
    }
    return next;
}

const char *srv_read_answer(struct hosts *hosts, const unsigned char *answer, size_t size) {
    const unsigned char *end = answer + size;
    const unsigned char *at = size >= NS_HFIXEDSZ ? answer + NS_HFIXEDSZ : NULL;
    for (int i = 0; at != NULL && i < read_u16(answer + QUESTIONS_AT); i++) {
        at = skip(at, end, NS_QFIXEDSZ);
    }
    for (int i = 0; at != NULL && i < read_u16(answer + ANSWERS_AT); i++) {
        at = read_record(hosts, answer, at, end);
    }
    if (hosts->count > 0) {
        return NULL;
    }
    return at != NULL ? "its SRV records name no host" : "the answer of the name server is not valid";
}

/* res_query is thread-safe: its state is thread-local in glibc, and musl has no state. */
static const char *query_records(struct hosts *hosts, const char *name) {
    unsigned char *answer = malloc(ANSWER_SIZE);
    if (answer == NULL) {
        return "out of memory";
    }
    int size = res_query(name, ns_c_in, ns_t_srv, answer, ANSWER_SIZE);
    const char *error;
    if (size < 0) {
        error = resolver_error_text(h_errno);
    } else {
        /* res_query returns the full size of an answer that it has truncated. */
        error = srv_read_answer(hosts, answer, size < ANSWER_SIZE ? (size_t)size : ANSWER_SIZE);
    }
    free(answer);
    return error;
}

/* Copies the search list: the rest of the last `search` or `domain` line. musl's res_search does not apply it. */
static void read_search_list(char domains[LINE_SIZE]) {
    char line[LINE_SIZE];
    FILE *file = fopen(_PATH_RESCONF, "re");
    domains[0] = '\0';
    if (file == NULL) {
        return;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        size_t length = strcspn(line, BLANKS);
        if (length == strlen("search") &&
            (memcmp(line, "search", length) == 0 || memcmp(line, "domain", length) == 0)) {
            snprintf(domains, LINE_SIZE, "%.*s", (int)strcspn(line + length, "#;"), line + length);
        }
    }
    (void)fclose(file);
}

/* The name itself comes first whatever `ndots` says, because an SRV name always has several labels. */
const char *srv_look_up(struct hosts *hosts, const char *name) {
    char domains[LINE_SIZE], full_name[NS_MAXDNAME], *rest = NULL;
    const char *error = query_records(hosts, name);
    if (error == NULL || name[0] == '\0' || name[strlen(name) - 1] == '.') {
        return error;
    }
    read_search_list(domains);
    for (char *domain = strtok_r(domains, BLANKS, &rest); domain != NULL; domain = strtok_r(NULL, BLANKS, &rest)) {
        int length = snprintf(full_name, sizeof full_name, "%s.%s", name, domain);
        if ((size_t)length < sizeof full_name && query_records(hosts, full_name) == NULL) {
            return NULL;
        }
    }
    return error;
}
