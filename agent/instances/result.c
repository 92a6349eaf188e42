#include "agent/instances/result.h"

#include "selkie/node.h"

enum service_result service_result_of(int failed) {
    switch (failed) {
    case 0:
        return SERVICE_OK;
    case SELKIE_NODE_E_NOT_ALLOWED:
    case SELKIE_NODE_E_REVOKED:
        return SERVICE_NOT_ALLOWED;
    case SELKIE_NODE_E_KV_TOO_LARGE:
        return SERVICE_TOO_LARGE;
    case SELKIE_NODE_E_KV_FULL:
        return SERVICE_STORE_FULL;
    case SELKIE_NODE_E_LEAVING:
    case SELKIE_NODE_E_NO_MEMORY:
        return SERVICE_UNAVAILABLE;
    default:
        return SERVICE_INVALID;
    }
}
