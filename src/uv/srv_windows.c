#include "uv/srv.h"

#include <string.h>

#include "platform/errors.h"

#include <windns.h>

static const char *resolver_error_text(DNS_STATUS status) {
    switch (status) {
    case DNS_ERROR_RCODE_NAME_ERROR:
        return "there is no such name";
    case DNS_INFO_NO_RECORDS:
        return "the name has no SRV records";
    case DNS_ERROR_RCODE_REFUSED:
        return "the name server refuses to answer";
    default:
        return "no name server answers";
    }
}

/* Windows applies its own search list. The target "." means that the service is not available. */
const char *srv_look_up(struct hosts *hosts, const char *name) {
    DNS_RECORDA *records;
    const DNS_STATUS status =
        DnsQuery_UTF8(name, DNS_TYPE_SRV, DNS_QUERY_STANDARD, NULL, (PDNS_RECORD *)&records, NULL);
    if (status != ERROR_SUCCESS) {
        return resolver_error_text(status);
    }
    for (const DNS_RECORDA *at = records; at != NULL; at = at->pNext) {
        if (at->wType == DNS_TYPE_SRV && strcmp(at->Data.SRV.pNameTarget, ".") != 0) {
            hosts_add(hosts, at->Data.SRV.pNameTarget, strlen(at->Data.SRV.pNameTarget), at->Data.SRV.wPort);
        }
    }
    DnsFree(records, DnsFreeRecordList);
    return hosts->count > 0 ? NULL : "its SRV records name no host";
}
