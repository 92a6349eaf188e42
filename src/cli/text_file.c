#include "cli/text_file.h"

#include "base/minmax.h"
#include "base/text_lines.h"
#include "cli/memory.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { USUAL_MAX_MIB = 64, FIRST_CAPACITY = 1 << 16 /* so that no file of secrets is moved by realloc */ };

/* For a pipe that is opened without blocking: the time for a writer to open it, and then to finish. */
enum { WRITER_OPENS_MS = 100, WRITER_FINISHES_S = 2 };

struct bytes {
    unsigned char *at; /* NUL-terminated */
    size_t count;
};

/* The text may be a secret, and its reader can wipe only what it gets. The compiler cannot leave out this call. */
static void *(*const volatile wipe)(void *, int, size_t) = memset;

/* ---- Reading ---- */

static int64_t monotonic_ms(void) {
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Returns false at the deadline. */
static bool wait_until_readable(int file, int64_t deadline_ms) {
    struct pollfd request = {.fd = file, .events = POLLIN};
    for (int64_t now_ms = monotonic_ms(); now_ms < deadline_ms; now_ms = monotonic_ms()) {
        if (poll(&request, 1, (int)(deadline_ms - now_ms)) > 0) {
            return true;
        }
    }
    return false;
}

/* Like fread, but waits until the deadline if the stream does not block. After that, errno is EAGAIN. */
static size_t read_some(FILE *in, unsigned char *at, size_t size, int64_t deadline_ms) {
    for (;;) {
        const size_t got = fread(at, 1, size, in);
        if (!ferror(in) || errno != EAGAIN) {
            return got;
        }
        if (got == 0 && !wait_until_readable(fileno(in), deadline_ms)) {
            errno = EAGAIN;
            return 0;
        }
        clearerr(in);
        if (got > 0) {
            return got;
        }
    }
}

/* Stops early in a binary file, which may be endless, and which check_text refuses. */
static bool read_all(FILE *in, const char *path, size_t max_mib, struct bytes *bytes, struct error *error) {
    const int64_t deadline_ms = monotonic_ms() + (int64_t)WRITER_FINISHES_S * 1000;
    size_t capacity = FIRST_CAPACITY, got;
    bytes->at = memory_resize(NULL, capacity, 1);
    errno = 0;
    while ((got = read_some(in, bytes->at + bytes->count, capacity - bytes->count - 1, deadline_ms)) > 0) {
        bytes->count += got;
        if (bytes->count > max_mib << 20) {
            return error_set(error, "%s: a text file has at most %zu MiB", path, max_mib);
        }
        if (memchr(bytes->at + bytes->count - got, '\0', got) != NULL) {
            break;
        }
        if (capacity - bytes->count < capacity / 2) {
            capacity = min_size(2 * capacity, (max_mib << 20) + 2); /* for one byte too many, and the NUL */
            bytes->at = memory_resize(bytes->at, capacity, 1);
        }
    }
    bytes->at[bytes->count] = '\0';
    if (ferror(in) && errno == EAGAIN) {
        return error_set(error, "%s: its writer has not finished within %d s", path, WRITER_FINISHES_S);
    }
    return !ferror(in) || error_set(error, "%s: %s", path, strerror(errno));
}

/* ---- Lines ---- */

/* Ends each line with "\n" alone. A byte order mark within a line stays, because a JSON string can have it. */
static void clean_lines(struct bytes *bytes) {
    char *text = (char *)bytes->at;
    const char *rest = text, *unfinished = NULL;
    size_t count = 0;
    for (struct text_line line; text_next_line(&rest, text + bytes->count, &line);) {
        const char *begin = unfinished != NULL ? unfinished : line.begin;
        memmove(text + count, begin, (size_t)(line.end - begin));
        count += (size_t)(line.end - begin);
        unfinished = rest == line.end ? rest : NULL;
        if (unfinished == NULL) {
            text[count++] = '\n';
        }
    }
    wipe(bytes->at + count, 0, bytes->count - count + 1);
    bytes->count = count;
}

static bool check_text(const struct bytes *bytes, const char *path, struct error *error) {
    unsigned line = 1;
    for (size_t i = 0; i < bytes->count; i++) {
        if (bytes->at[i] == '\0') {
            return error_set(error, "%s:%u: " TEXT_HAS_ZEROS, path, line);
        }
        line += bytes->at[i] == '\n';
    }
    return true;
}

static char *read_text(FILE *in, const char *path, size_t max_mib, struct error *error) {
    struct bytes bytes = {.count = 0};
    bool good = read_all(in, path, max_mib, &bytes, error);
    if (good) {
        clean_lines(&bytes);
        good = check_text(&bytes, path, error);
    }
    if (!good) {
        wipe(bytes.at, 0, bytes.count);
        free(bytes.at);
        return NULL;
    }
    return (char *)bytes.at;
}

static char *read_and_close(FILE *in, const char *path, size_t max_mib, struct error *error) {
    (void)setvbuf(in, NULL, _IONBF, 0); /* fclose would free a buffer without wiping it */
    char *text = read_text(in, path, max_mib, error);
    fclose(in);
    return text;
}

/* In a container or a unit, it is not obvious as which user a program runs. The IDs are numbers, because a container
 * has other names for them than its host. */
static void explain_failed_open(const char *path, int number, struct error *error) {
    const unsigned user = (unsigned)geteuid();
    struct stat about;
    if (number != EACCES) {
        error_set(error, "%s: %s", path, strerror(number));
    } else if (stat(path, &about) != 0) {
        error_set(error, "%s: %s: selkie runs as user %u, and cannot reach the file: check its directories", path,
                  strerror(number), user);
    } else {
        error_set(error, "%s: %s: selkie runs as user %u, and the file has owner %u, group %u and mode %03o", path,
                  strerror(number), user, (unsigned)about.st_uid, (unsigned)about.st_gid,
                  (unsigned)about.st_mode & 0777U);
    }
}

char *text_file_read_from(FILE *in, const char *path, struct error *error) {
    return read_text(in, path, USUAL_MAX_MIB, error);
}

FILE *text_file_open(const char *path, struct error *error) {
    FILE *in = fopen(path, "r");
    if (in == NULL) {
        explain_failed_open(path, errno, error);
    }
    return in;
}

char *text_file_read_large(const char *path, size_t max_mib, struct error *error) {
    if (strcmp(path, "-") == 0) {
        return read_text(stdin, path, max_mib, error);
    }
    FILE *in = text_file_open(path, error);
    return in != NULL ? read_and_close(in, path, max_mib, error) : NULL;
}

char *text_file_read(const char *path, struct error *error) {
    return text_file_read_large(path, USUAL_MAX_MIB, error);
}

char *text_file_read_with_timeout(const char *path, struct error *error) {
    const int file = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (file < 0) {
        explain_failed_open(path, errno, error);
        return NULL;
    }
    FILE *in = fdopen(file, "r");
    if (in == NULL) {
        error_set(error, "%s: %s", path, strerror(errno));
        (void)close(file);
        return NULL;
    }
    (void)wait_until_readable(file, monotonic_ms() + WRITER_OPENS_MS); /* a writer may be between two readers */
    return read_and_close(in, path, USUAL_MAX_MIB, error);
}
