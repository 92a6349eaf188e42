/* The fuzzers' input: bytes that are taken from the front as numbers. When there are no more, everything is 0, so that
 * each input is a whole program and a mutation anywhere leaves the rest in place. */
#ifndef SELKIE_FUZZ_INPUT_H
#define SELKIE_FUZZ_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What must hold whatever the input. Stops the fuzzer, which then keeps the input. */
#define FUZZ_MUST(what)                                                                                                \
    do {                                                                                                               \
        if (!(what)) {                                                                                                 \
            (void)fprintf(stderr, "%s:%d: does not hold: %s\n", __FILE__, __LINE__, #what);                            \
            abort();                                                                                                   \
        }                                                                                                              \
    } while (0)

struct input {
    const uint8_t *next;
    size_t left;
};

static inline unsigned input_u8(struct input *input) {
    if (input->left == 0) {
        return 0;
    }
    input->left--;
    return *input->next++;
}

static inline unsigned input_u16(struct input *input) {
    unsigned high = input_u8(input);
    return high << 8 | input_u8(input);
}

/* The next `size` bytes, or as many as there are: *size is what was taken. */
static inline const uint8_t *input_bytes(struct input *input, size_t *size) {
    if (*size > input->left) {
        *size = input->left;
    }
    const uint8_t *bytes = input->next;
    input->next += *size;
    input->left -= *size;
    return bytes;
}

/* What libFuzzer calls, and fuzz/replay.c. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* Copies up to `size` bytes, and returns how many there were. */
static inline size_t input_copy(struct input *input, void *to, size_t size) {
    const uint8_t *bytes = input_bytes(input, &size);
    if (size > 0) {
        memcpy(to, bytes, size);
    }
    return size;
}

/* The rest of the input with a zero after it, in memory of exactly that size. The caller frees it. */
static inline char *input_text(struct input *input) {
    char *text = (char *)calloc(input->left + 1, 1);
    FUZZ_MUST(text != NULL);
    (void)input_copy(input, text, input->left);
    return text;
}

/* For a parser that stops at the first error: calls it for each text of the input. A zero byte starts another text. */
static inline void input_each_text(struct input input, void (*parse)(const char *text)) {
    const size_t size = input.left;
    char *texts = input_text(&input);
    for (const char *text = texts; text <= texts + size; text += strlen(text) + 1) {
        parse(text);
    }
    free(texts);
}

/* Returns true for an error message of one line, without escape sequences. */
static inline bool is_one_line(const char *message) {
    return message[0] != '\0' && strpbrk(message, "\n\x1b") == NULL;
}

#endif
