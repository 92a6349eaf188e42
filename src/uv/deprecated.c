/* Functions under their former names. */
#include "selkie/deprecated_node.h"
#include "selkie/uv.h"

const char *selkie_uv_complaint(const selkie_uv *handle) {
    return selkie_uv_errmsg(handle);
}

void selkie_uv_found(selkie_uv *handle, uint32_t lookup, const char *hosts) {
    selkie_uv_resolved(handle, lookup, hosts);
}
