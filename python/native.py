"""The cffi declarations of the C API that the package uses. The C compiler checks them against the headers, so structs
can grow safely. setup.py runs this file from its own directory."""

from __future__ import annotations

import pathlib

import cffi  # type: ignore[import]

ffi = cffi.FFI()

# From selkie/thread.h and selkie/node.h: `...` stands for fields and values that the package does not use.
ffi.cdef(
    """
    typedef struct selkie_thread selkie_thread;

    struct selkie_inet { uint8_t ip[16]; uint8_t port[2]; uint8_t generation[8]; };
    enum selkie_member_status { SELKIE_MEMBER_ALIVE, ... };
    struct selkie_node_member {
        const char *name, *tags;
        struct selkie_inet address;
        enum selkie_member_status status;
        bool is_self;
        uint64_t round_trip_us;
        ...;
    };
    struct selkie_node_event {
        const char *name;
        const void *payload;
        size_t payload_size;
        struct selkie_inet sender;
        uint64_t time;
        ...;
    };
    struct selkie_node_question {
        uint64_t query;
        const char *name;
        const void *payload;
        size_t payload_size;
        struct selkie_inet sender;
        ...;
    };
    enum selkie_reply_kind { SELKIE_REPLY_ANSWER, SELKIE_REPLY_NONE, SELKIE_REPLY_SILENT, SELKIE_REPLY_END, ... };
    struct selkie_node_reply {
        uint64_t query;
        enum selkie_reply_kind kind;
        struct selkie_inet member;
        const void *answer;
        size_t answer_size;
        bool is_cut;
        ...;
    };
    struct selkie_node_message {
        const char *name;
        const void *payload;
        size_t payload_size;
        uint32_t number;
        bool is_for_all;
        uint64_t redeliveries;
        struct selkie_inet sender;
        ...;
    };
    struct selkie_node_leader { struct selkie_inet address; bool is_self; uint64_t term; ...; };
    struct selkie_members { size_t count; const struct selkie_node_member *list; ...; };

    enum selkie_news_kind {
        SELKIE_NEWS_LOG, SELKIE_NEWS_MEMBER, SELKIE_NEWS_EVENT, SELKIE_NEWS_QUESTION, SELKIE_NEWS_REPLY,
        SELKIE_NEWS_MISSED, SELKIE_NEWS_MESSAGE, SELKIE_NEWS_LOST, SELKIE_NEWS_LEADER, ...
    };
    enum selkie_log_level { SELKIE_LOG_ERROR, SELKIE_LOG_WARNING, SELKIE_LOG_INFO, ... };
    enum selkie_node_change { SELKIE_NODE_JOINED, ... };
    struct selkie_news {
        enum selkie_news_kind kind;
        enum selkie_log_level level;
        const char *text;
        enum selkie_node_change change;
        const struct selkie_node_member *member;
        const struct selkie_node_event *event;
        const struct selkie_node_question *question;
        const struct selkie_node_reply *reply;
        uint64_t missed;
        const struct selkie_node_message *message;
        const struct selkie_inet *receiver;
        int error;
        const struct selkie_node_leader *leader;
        ...;
    };

    void selkie_thread_stop(selkie_thread *thread, uint64_t timeout_us);
    struct selkie_news *selkie_thread_next(selkie_thread *thread);
    void selkie_news_free(struct selkie_news *news);
    int selkie_thread_fd(const selkie_thread *thread);
    const struct selkie_members *selkie_thread_members(selkie_thread *thread);
    void selkie_members_free(const struct selkie_members *members);
    int selkie_thread_set_tag(selkie_thread *thread, const char *key, const char *value);
    int selkie_thread_send_event(selkie_thread *thread, const char *name, const char *payload, size_t size);
    int selkie_thread_answer(selkie_thread *thread, uint64_t query, const char *answer, size_t size);
    size_t selkie_thread_owners(selkie_thread *thread, const char *key, size_t key_size, const char *among,
                                struct selkie_inet *owners, size_t most);
    bool selkie_thread_owns(selkie_thread *thread, const char *key, size_t key_size, const char *among);

    int selkie_thread_set_can_lead(selkie_thread *thread, bool can_lead, uint32_t quorum);
    int selkie_thread_raise_term(selkie_thread *thread, uint64_t term);
    bool selkie_thread_leader_(selkie_thread *thread, struct selkie_node_leader *leader, size_t struct_size);

    const char *selkie_node_strerror(int error);
    const char *selkie_node_error_name(int error);
    const char *selkie_member_status_name(enum selkie_member_status status);
    const char *selkie_node_change_name(enum selkie_node_change change);
    char *selkie_inet_format(const struct selkie_inet *inet, char *text);

    #define SELKIE_THREAD_COMPLAINT_SIZE ...
    #define SELKIE_INET_TEXT_SIZE ...
    #define SELKIE_NODE_OWNERS_MAX ...

    /* Defined in calls.c. */
    selkie_thread *start(const char *seeds, const char *key_file, const char *bind, const char *advertise,
                         const char *snapshot, const char *name, const char *tags, const char *cluster,
                         bool trusted_network, uint64_t message_timeout_us, uint32_t max_deliveries, char *complaint);
    int send_query(selkie_thread *thread, const char *name, const char *payload, size_t size, const char *names,
                   const char *tags, uint64_t timeout_us, uint64_t *number);
    int send_to(selkie_thread *thread, const char *address, const char *name, const char *payload, size_t size,
                uint32_t number);
    int send_to_owner(selkie_thread *thread, const char *key, size_t key_size, const char *among, const char *name,
                      const char *payload, size_t size, uint32_t number);
    int send_to_all(selkie_thread *thread, const char *name, const char *payload, size_t size, uint32_t number);
    """
)

# setup.py adds the C library.
ffi.set_source(
    "selkie._native",
    pathlib.Path("calls.c").read_text(),
    include_dirs=["../include"],
    libraries=["uv", "sodium", "resolv", "pthread"],
    # Hide the library's symbols, because other modules in the process may contain another version. Never unload the
    # module, because a resolver thread may still be running.
    extra_link_args=["-Wl,--exclude-libs,ALL", "-Wl,-z,nodelete"],
)
