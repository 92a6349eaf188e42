#define _GNU_SOURCE /* for the platform layer */

#include "uv/key_store.h"

#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "base/text_lines.h"
#include "platform/files.h"
#include "selkie/file.h"

static void wipe(void *memory, size_t size) {
    volatile unsigned char *bytes =
        (volatile unsigned char *)memory; /* so that the compiler does not remove the stores */
    while (size-- > 0) {
        bytes[size] = 0;
    }
}

void key_store_wipe(struct secrets *secrets) {
    wipe(secrets, sizeof *secrets);
}

/* Returns the size of the text, or a libuv error. */
static ssize_t read_text(const char *path, char text[SECRET_TEXT_MAX]) {
    const int file = file_open(path, OPEN_READ | OPEN_MAY_BLOCK);
    if (file < 0) {
        return file;
    }
    size_t size;
    const int error = file_read(file, text, SECRET_TEXT_MAX, &size);
    (void)file_close(file);
    if (error != 0) {
        return error;
    }
    return size < SECRET_TEXT_MAX ? (ssize_t)size : UV_EFBIG;
}

int key_store_read(const char *path, struct selkie_keys *keys, char *error_text, size_t size) {
    char text[SECRET_TEXT_MAX];
    ssize_t text_size = read_text(path, text);
    if (text_size < 0) {
        snprintf(error_text, size, "key_file: %s: %s", path, uv_strerror((int)text_size));
        return (int)text_size;
    }
    int error = selkie_keys_read(keys, text, (size_t)text_size);
    wipe(text, sizeof text);
    if (error != 0 && keys->line > 0) {
        snprintf(error_text, size, "key_file: %s:%u: %s", path, keys->line, keys->error);
    } else if (error != 0) {
        snprintf(error_text, size, "key_file: %s: %s", path, keys->error);
    }
    return error == 0 ? 0 : UV_EINVAL;
}

int key_store_read_credential(const char *path, char text[SECRET_TEXT_MAX], char *error_text, size_t size) {
    struct selkie_credential_info info = {0};
    const ssize_t text_size = read_text(path, text);
    if (text_size < 0) {
        snprintf(error_text, size, "credential_file: %s: %s", path, uv_strerror((int)text_size));
        return (int)text_size;
    }
    text[text_size] = '\0';
    const char *error = strlen(text) < (size_t)text_size ? TEXT_HAS_ZEROS : selkie_credential_read(&info, text, NULL);
    if (error != NULL && info.line > 0) {
        snprintf(error_text, size, "credential_file: %s:%u: %s", path, info.line, error);
    } else if (error != NULL) {
        snprintf(error_text, size, "credential_file: %s: %s", path, error);
    }
    return error == NULL ? 0 : UV_EINVAL;
}

/* Refuses a text with which the member could not restart: somebody may have edited the file since the start. */
static const char *save_keys(const char *path, const char *text, size_t size) {
    struct selkie_keys keys;
    if (selkie_keys_read(&keys, text, size) != 0) {
        return keys.error;
    }
    wipe(&keys, sizeof keys);
    const int error = selkie_file_save(path, text, size, NULL);
    return error != 0 ? uv_strerror(error) : NULL;
}

const char *key_store_change(const char *path, const struct selkie_node_key_change *change) {
    char text[SECRET_TEXT_MAX], changed[SECRET_TEXT_MAX + SELKIE_KEYS_TEXT_MORE];
    struct file_info info;
    /* A FIFO cannot keep keys, and opening it would wait for a writer that has ended long ago. */
    if (path_describe(path, &info) == 0 && info.kind != FILE_KIND_REGULAR) {
        return "its key file is not a regular file";
    }
    ssize_t size = read_text(path, text);
    const char *error = size < 0 ? uv_strerror((int)size) : NULL;
    if (error == NULL) {
        error = save_keys(path, changed, selkie_keys_write(changed, sizeof changed, text, (size_t)size, change));
    }
    wipe(text, sizeof text);
    wipe(changed, sizeof changed);
    return error;
}
