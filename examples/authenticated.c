/* A member whose packets are encrypted and authenticated with libsodium, under a key that all members share. Nobody
 * can forge or read a packet without the key. docs/engine.md describes the remaining risks. A version in each
 * broadcast protects the broadcasts against replay.
 *
 *     head -c 32 /dev/urandom >key
 *     authenticated key 127.0.0.1:7001 127.0.0.1:7000     (our address, and that of another member) */
#include "selkie/codec.h"
#include "selkie/inet.h"
#include "selkie/queue.h"
#include <poll.h>
#include <sodium.h>
#include <stdio.h>

enum {
    KEY = crypto_aead_xchacha20poly1305_ietf_KEYBYTES,            /* 32 */
    NONCE = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES,         /* 24 */
    OVERHEAD = NONCE + crypto_aead_xchacha20poly1305_ietf_ABYTES, /* 40: the nonce, and a tag of 16 bytes */
    ROOM = 2048                                                   /* larger than any packet */
};

/* Writes the nonce and the ciphertext to `sealed`, which must hold size + OVERHEAD bytes. The nonce is 192 random bits,
 * so it is never reused, even across members and restarts. */
static void seal(const unsigned char *key, unsigned char *sealed, const void *packet, size_t size) {
    randombytes_buf(sealed, NONCE);
    crypto_aead_xchacha20poly1305_ietf_encrypt(sealed + NONCE, NULL, packet, size, NULL, 0, NULL, sealed, key);
}

/* Decrypts into `packet`, which must hold size - OVERHEAD bytes. Returns false if authentication fails. */
static bool unseal(const unsigned char *key, unsigned char *packet, const unsigned char *sealed, size_t size) {
    return size >= OVERHEAD && crypto_aead_xchacha20poly1305_ietf_decrypt(packet, NULL, NULL, sealed + NONCE,
                                                                          size - NONCE, NULL, 0, sealed, key) == 0;
}

static void send_sealed(int udp, const unsigned char *key, const struct selkie_queue_item *send) {
    unsigned char sealed[ROOM];
    seal(key, sealed, send->bytes, send->size); /* it fits: max_packet_size is far below ROOM */
    selkie_inet_send(udp, send->identity, sealed, send->size + OVERHEAD);
}

/* A member with a wrong key gets no answer, so only the receiver of its packets can report the mistake. It warns at
 * most once per second, so that a remote sender cannot flood the log. */
static void receive_sealed(int udp, const unsigned char *key, selkie *engine) {
    static uint64_t next_warning_us;
    unsigned char sealed[ROOM], packet[ROOM];
    struct selkie_inet from;
    size_t size = selkie_inet_receive(udp, sealed, sizeof sealed, &from);
    if (unseal(key, packet, sealed, size)) {
        selkie_handle_data(engine, packet, size - OVERHEAD);
    } else if (size > 0 && selkie_clock_us() >= next_warning_us) {
        fprintf(stderr, "authenticated: cannot decrypt a packet from %s: does it have another key?\n",
                selkie_inet_format(&from, (char[SELKIE_INET_TEXT_SIZE]){0}));
        next_warning_us = selkie_clock_us() + SELKIE_S(1);
    }
}

static selkie *make_engine(const struct selkie_inet *self, struct selkie_queue *queue) {
    struct selkie_codec codec;
    struct selkie_config config;
    struct selkie_options options = {.struct_size = sizeof options, .identity = self, .codec = &codec};
    selkie *engine;
    selkie_codec_packed(&codec, sizeof *self);
    selkie_config_lan(&config, 10);
    config.max_packet_size = 1232 - OVERHEAD; /* the encrypted packet fits the minimum IPv6 MTU */
    options.config = &config;
    options.type = selkie_inet_type();
    options.runtime = selkie_queue_runtime(queue);
    return selkie_seed(options.seed) && selkie_new(&engine, &options) == 0 ? engine : NULL;
}

static bool read_key(const char *path, unsigned char *key) {
    FILE *file = fopen(path, "rb");
    bool good = file != NULL && fread(key, 1, KEY, file) == KEY && fgetc(file) == EOF;
    if (file != NULL)
        fclose(file);
    return good;
}

static void run(int udp, const unsigned char *key, selkie *engine, struct selkie_queue *queue) {
    const struct selkie_queue_item *todo;
    struct pollfd ready = {.fd = udp, .events = POLLIN};
    for (;;) {
        while ((todo = selkie_queue_next_due(queue, selkie_clock_us())) != NULL) {
            if (todo->kind == SELKIE_QUEUED_TIMER)
                selkie_handle_timer(engine, &todo->timer);
            else if (todo->kind == SELKIE_QUEUED_SEND)
                send_sealed(udp, key, todo);
            else
                printf("%s %s\n", selkie_notification_name(todo->notification->kind),
                       selkie_inet_format(todo->notification->member.identity, (char[SELKIE_INET_TEXT_SIZE]){0}));
        }
        if (poll(&ready, 1, selkie_queue_wait_ms(queue, selkie_clock_us())) > 0)
            receive_sealed(udp, key, engine);
    }
}

int main(int argc, char **argv) {
    unsigned char key[KEY];
    struct selkie_inet self, peer;
    struct selkie_queue *queue;
    if (argc != 4 || !selkie_inet_parse(&self, argv[2]) || !selkie_inet_parse(&peer, argv[3])) {
        fprintf(stderr, "usage: authenticated KEYFILE ADDRESS:PORT PEER:PORT\n");
        return 2;
    }
    if (!read_key(argv[1], key)) {
        fprintf(stderr, "authenticated: %s: expected a file of %d bytes\n", argv[1], KEY);
        return 2;
    }
    selkie_inet_set_generation(&self, selkie_inet_generation_now());
    int udp = selkie_inet_open(&self);
    if (udp < 0) {
        perror(argv[2]);
        return 1;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    selkie *engine = NULL;
    if (sodium_init() >= 0 && selkie_queue_new(&queue, NULL, sizeof self, 0) == 0)
        engine = make_engine(&self, queue);
    if (engine == NULL || selkie_join(engine, &peer, 1) != 0) {
        fprintf(stderr, "authenticated: no memory or no entropy\n");
        return 1;
    }
    run(udp, key, engine, queue);
}
