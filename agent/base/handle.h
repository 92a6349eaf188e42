/* Callbacks for uv_close. */
#ifndef SELKIE_AGENT_BASE_HANDLE_H
#define SELKIE_AGENT_BASE_HANDLE_H

#include <stdlib.h>
#include <uv.h>

static inline void free_handle(uv_handle_t *handle) {
    free(handle);
}

static inline void free_handle_data(uv_handle_t *handle) {
    free(handle->data);
}

#endif
