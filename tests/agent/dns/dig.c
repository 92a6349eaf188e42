#define _POSIX_C_SOURCE 200809L
#include "dig.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

enum { NAME_SIZE = 4 * 255 + 1, A = 1, NS = 2, CNAME = 5, SOA = 6, PTR = 12, TXT = 16, AAAA = 28, SRV = 33, OPT = 41 };

/* ---- Questions ---- */

static void put_u16(uint8_t *at, unsigned number) {
    at[0] = (uint8_t)(number >> 8);
    at[1] = (uint8_t)number;
}

size_t dig_ask(uint8_t question[DIG_QUESTION_SIZE], const char *name, unsigned type, unsigned udp_size) {
    size_t at = 12;
    memset(question, 0, DIG_QUESTION_SIZE);
    question[5] = 1;
    while (*name != '\0') {
        size_t label = strcspn(name, ".");
        question[at++] = (uint8_t)label;
        for (size_t i = 0; i < label; i++) {
            question[at++] = (uint8_t)(name[i] == '\1' ? '.' : name[i]);
        }
        name += label + (name[label] == '.');
    }
    put_u16(question + at + 1, type);
    put_u16(question + at + 3, 1);
    at += 5;
    if (udp_size > 0) {
        question[11] = 1;
        put_u16(question + at + 1, OPT);
        put_u16(question + at + 3, udp_size);
        at += 11;
    }
    return at;
}

/* ---- Answers ---- */

struct reader {
    const uint8_t *bytes;
    size_t size, at;
    bool failed;
    char *text;
    size_t length;
};

static unsigned take(struct reader *reader, size_t size) {
    unsigned number = 0;
    if (size > reader->size - reader->at) {
        reader->failed = true;
        reader->at = reader->size;
        return 0;
    }
    while (size-- > 0) {
        number = number << 8 | reader->bytes[reader->at++];
    }
    return number;
}

static void say(struct reader *reader, const char *text) {
    size_t length = strlen(text);
    if (length < DIG_TEXT_SIZE - reader->length) {
        memcpy(reader->text + reader->length, text, length + 1);
        reader->length += length;
    } else {
        reader->failed = true;
    }
}

static void say_number(struct reader *reader, unsigned number) {
    char text[20];
    snprintf(text, sizeof text, " %u", number);
    say(reader, text);
}

static void say_bytes(struct reader *reader, size_t size) {
    for (size_t i = 0; i < size && !reader->failed; i++) {
        char text[5];
        unsigned byte = take(reader, 1);
        snprintf(text, sizeof text, byte <= ' ' || byte == 0x7f ? "\\%03u" : byte == '.' ? "\\." : "%c", byte);
        say(reader, text);
    }
}

/* A pointer leads to a place before it. */
static void say_name(struct reader *reader) {
    size_t end = 0, label, before = reader->at;
    while ((label = take(reader, 1)) != 0 && !reader->failed) {
        if (label >= 0xc0) {
            size_t to = (label & 0x3f) << 8 | take(reader, 1);
            end = end == 0 ? reader->at : end;
            reader->failed = reader->failed || to >= before;
            reader->at = before = to;
        } else {
            reader->failed = reader->failed || label > 63;
            say_bytes(reader, label);
            say(reader, reader->at < reader->size && reader->bytes[reader->at] != 0 ? "." : "");
        }
    }
    reader->at = end != 0 ? end : reader->at;
}

static void say_address(struct reader *reader, int family, size_t size, size_t expected) {
    char text[INET6_ADDRSTRLEN] = "";
    reader->failed = reader->failed || size != expected || size > reader->size - reader->at;
    if (!reader->failed) {
        (void)inet_ntop(family, reader->bytes + reader->at, text, sizeof text);
        say(reader, " ");
        say(reader, text);
        reader->at += size;
    }
}

static void say_data(struct reader *reader, unsigned type, size_t size) {
    size_t end = reader->at + size;
    if (type == A || type == AAAA) {
        say(reader, type == A ? " A" : " AAAA");
        say_address(reader, type == A ? AF_INET : AF_INET6, size, type == A ? 4 : 16);
    } else if (type == SRV) {
        say(reader, " SRV");
        for (unsigned i = 0; i < 3; i++) {
            say_number(reader, take(reader, 2));
        }
        say(reader, " ");
        say_name(reader);
    } else if (type == PTR || type == NS || type == CNAME) {
        say(reader, type == PTR ? " PTR " : type == NS ? " NS " : " CNAME ");
        say_name(reader);
    } else if (type == SOA) {
        say(reader, " SOA ");
        say_name(reader);
        say(reader, " ");
        say_name(reader);
        for (unsigned i = 0; i < 5; i++) {
            say_number(reader, take(reader, 4));
        }
    } else if (type == TXT) {
        say(reader, " TXT");
        while (reader->at < end && !reader->failed) {
            say(reader, " ");
            say_bytes(reader, take(reader, 1));
        }
    } else {
        reader->failed = true;
    }
    reader->failed = reader->failed || reader->at != end;
}

static void say_record(struct reader *reader, const char *section) {
    size_t length = reader->length;
    say(reader, section);
    say_name(reader);
    unsigned type = take(reader, 2), class = take(reader, 2), ttl = take(reader, 4), size = take(reader, 2);
    if (type == OPT) { /* as in text of dig, it is no record */
        reader->length = length;
        reader->text[length] = '\0';
        reader->failed = reader->failed || size != 0;
        return;
    }
    reader->failed = reader->failed || class != 1;
    if (ttl != 0) {
        say(reader, " ttl");
        say_number(reader, ttl);
    }
    say_data(reader, type, size);
    say(reader, "\n");
}

bool dig_read(char text[DIG_TEXT_SIZE], const uint8_t *answer, size_t size) {
    static const char *const codes[] = {"NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"};
    static const char *const sections[] = {"", "authority ", "additional "};
    struct reader reader = {.bytes = answer, .size = size, .text = text};
    unsigned counts[4], id = take(&reader, 2), flags = take(&reader, 2);
    (void)id;
    for (unsigned i = 0; i < 4; i++) {
        counts[i] = take(&reader, 2);
    }
    text[0] = '\0';
    if ((flags & 0x8000) == 0 || (flags & 15) >= 6 || counts[0] > 1) {
        return false;
    }
    say(&reader, codes[flags & 15]);
    say(&reader, (flags & 0x0200) != 0 ? " cut\n" : "\n");
    if (counts[0] == 1) {
        size_t length = reader.length;
        say_name(&reader);
        (void)take(&reader, 4);
        text[reader.length = length] = '\0';
    }
    for (unsigned section = 0; section < 3; section++) {
        for (unsigned i = 0; i < counts[section + 1] && !reader.failed; i++) {
            say_record(&reader, sections[section]);
        }
    }
    return !reader.failed && reader.at == size;
}
