/* Parsing the file of a distribution takes as long as 50 handshakes, so its certificates are kept until it changes.
 *
 * A directory has a file for each subject. OpenSSL reads that file when a chain needs it, and then keeps it in the store
 * for good. So a chain that the kept certificates do not verify gets a store of its own, with the directories. */
#include "agent/tls/authorities.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#define SYSTEM_DIRECTORY "/etc/ssl/certs"
#define UNREADABLE "cannot read the certificate authorities"
#define UNTRUSTED "the certificate is not trusted"

struct paths {
    const char *file, *further_file; /* or NULL */
    const char *directories;         /* with colons between them */
};

struct kept_file {
    X509_STORE *store; /* NULL until the file has been read */
    uv_stat_t file;
    struct tls_failure failure; /* UV_EPROTO is about the contents, and lasts until they change */
};

static struct tls_failure pending_warning;

/* ---- Paths ---- */

static const char *read_variable(const char *name) {
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

/* The static program runs on every distribution, so the path that OpenSSL was built with is not enough. If the
 * file vanishes, this still returns its path, so that it counts as unreadable. */
static const char *find_system_file(void) {
    static const char *found;
    const char *const paths[] = {"/etc/ssl/certs/ca-certificates.crt",                /* Debian, Alpine */
                                 "/etc/pki/tls/certs/ca-bundle.crt",                  /* RHEL */
                                 "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora */
                                 "/etc/ssl/ca-bundle.pem",                            /* SUSE */
                                 "/etc/ssl/cert.pem",                                 /* Alpine, BSD */
                                 X509_get_default_cert_file()};
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        if (access(paths[i], F_OK) == 0) {
            found = paths[i];
            break;
        }
    }
    return found;
}

/* Beside SSL_CERT_DIR, Debian 12's curl reads the system's file and ignores SSL_CERT_FILE, which other clients read. A
 * check may rely on either file. */
static struct paths find_paths(void) {
    const char *bundle = read_variable("CURL_CA_BUNDLE"), *file = read_variable("SSL_CERT_FILE");
    const char *directories = read_variable("SSL_CERT_DIR");
    if (bundle != NULL) {
        return (struct paths){.file = bundle, .directories = SYSTEM_DIRECTORY};
    }
    if (directories != NULL) {
        return (struct paths){.file = find_system_file(), .directories = directories, .further_file = file};
    }
    return (struct paths){.file = file != NULL ? file : find_system_file(), .directories = SYSTEM_DIRECTORY};
}

/* ---- Files ---- */

/* Returns zeros if there is no such file. */
static uv_stat_t examine_file(const char *path) {
    uv_stat_t file = {0};
    uv_fs_t request;
    if (path == NULL) {
        return file;
    }
    if (uv_fs_stat(NULL, &request, path, NULL) == 0) {
        file = request.statbuf;
    }
    uv_fs_req_cleanup(&request);
    return file;
}

static bool is_unchanged(const uv_stat_t *now, const uv_stat_t *before) {
    return now->st_dev == before->st_dev && now->st_ino == before->st_ino && now->st_size == before->st_size &&
           now->st_ctim.tv_sec == before->st_ctim.tv_sec && now->st_ctim.tv_nsec == before->st_ctim.tv_nsec;
}

/* A file that has become unreadable says nothing about the services, so its former certificates stay. */
static void load_file(struct kept_file *kept, const char *path) {
    char what[TLS_FAILURE_SIZE];
    ERR_clear_error(); /* or the failure gets the reason of another file */
    X509_STORE *store = X509_STORE_new();
    kept->failure.error = 0;
    if (store == NULL) {
        tls_failure_from_openssl(&kept->failure, UNREADABLE);
    } else if (path != NULL && X509_STORE_load_file(store, path) != 1) {
        snprintf(what, sizeof what, UNREADABLE " in %.100s", path);
        tls_failure_from_openssl(&kept->failure, what);
        X509_STORE_free(store);
    } else {
        X509_STORE_free(kept->store);
        kept->store = store;
    }
}

static bool refresh_file(struct kept_file *kept, const char *path, struct tls_failure *failure) {
    const uv_stat_t file = examine_file(path);
    const bool was_good = kept->store != NULL && kept->failure.error == 0;
    const bool was_read = was_good || kept->failure.error == UV_EPROTO;
    if (!was_read || !is_unchanged(&file, &kept->file)) {
        kept->file = file;
        load_file(kept, path);
    }
    if (was_good && kept->failure.error != 0) {
        pending_warning = kept->failure;
    }
    if (kept->store == NULL) {
        *failure = kept->failure;
    }
    return kept->store != NULL;
}

struct tls_failure tls_authorities_take_warning(void) {
    const struct tls_failure warning = pending_warning;
    pending_warning.error = 0;
    return warning;
}

/* ---- Chains ---- */

/* Returns X509_V_OK or the error. The parameters of the handshake have the purpose and the security level. */
static int verify_with(X509_STORE *store, const X509_STORE_CTX *chain) {
    X509_STORE_CTX *attempt = X509_STORE_CTX_new();
    X509 *certificate = X509_STORE_CTX_get0_cert(chain);
    int result = X509_V_ERR_OUT_OF_MEM;
    if (attempt != NULL &&
        X509_STORE_CTX_init(attempt, store, certificate, X509_STORE_CTX_get0_untrusted(chain)) == 1 &&
        X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(attempt), X509_STORE_CTX_get0_param(chain)) == 1) {
        /* The store may have only an intermediate authority, or the server's own certificate. */
        X509_STORE_CTX_set_flags(attempt, X509_V_FLAG_PARTIAL_CHAIN);
        const bool is_trusted = X509_verify_cert(attempt) == 1;
        const int error = X509_STORE_CTX_get_error(attempt);
        result = is_trusted || error != X509_V_OK ? error : X509_V_ERR_UNSPECIFIED;
    }
    X509_STORE_CTX_free(attempt);
    return result;
}

static int verify_with_directories(const char *directories, const X509_STORE_CTX *chain) {
    X509_STORE *store = X509_STORE_new();
    int result = X509_V_ERR_OUT_OF_MEM;
    if (store != NULL && X509_STORE_load_path(store, directories) == 1) {
        result = verify_with(store, chain);
    }
    X509_STORE_free(store);
    return result;
}

static bool is_unknown_issuer(int result) {
    return result == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY || result == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
           result == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT;
}

/* OpenSSL takes a file of a directory that it cannot open for an unknown issuer. */
static bool lacks_descriptors(void) {
    const int file = open("/", O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return errno == EMFILE || errno == ENFILE;
    }
    (void)close(file);
    return false;
}

static void explain_result(int result, const struct paths *paths, struct tls_failure *failure) {
    if (result == X509_V_ERR_OUT_OF_MEM) {
        tls_failure_set(failure, UV_ENOMEM, UNREADABLE, uv_strerror(UV_ENOMEM));
    } else if (is_unknown_issuer(result) && lacks_descriptors()) {
        tls_failure_set(failure, UV_EMFILE, UNREADABLE, uv_strerror(UV_EMFILE));
    } else if (is_unknown_issuer(result) && paths->file == NULL && paths->further_file == NULL) {
        tls_failure_set(failure, UV_EPROTO, UNTRUSTED, "install ca-certificates, or set SSL_CERT_FILE");
    } else {
        tls_failure_set(failure, UV_EPROTO, UNTRUSTED, X509_verify_cert_error_string(result));
    }
}

/* Returns the result that says more. */
static int combine_results(int earlier, int later) {
    return later == X509_V_OK || is_unknown_issuer(earlier) ? later : earlier;
}

bool tls_authorities_verify(X509_STORE_CTX *chain, struct tls_failure *failure) {
    static struct kept_file file, further_file;
    const struct paths paths = find_paths();
    if (!refresh_file(&file, paths.file, failure)) {
        return false;
    }
    int result = verify_with(file.store, chain);
    if (result != X509_V_OK) {
        result = combine_results(result, verify_with_directories(paths.directories, chain));
    }
    if (result != X509_V_OK && paths.further_file != NULL) {
        if (!refresh_file(&further_file, paths.further_file, failure)) {
            return false;
        }
        result = combine_results(result, verify_with(further_file.store, chain));
    }
    if (result != X509_V_OK) {
        X509_STORE_CTX_set_error(chain, result); /* for the alert */
        const struct tls_failure *unread = file.failure.error != 0 ? &file.failure : &further_file.failure;
        if (unread->error != 0 && is_unknown_issuer(result)) { /* that file may have the issuer by now */
            *failure = *unread;
        } else {
            explain_result(result, &paths, failure);
        }
        return false;
    }
    ERR_clear_error(); /* or an earlier attempt fails the handshake */
    return true;
}
