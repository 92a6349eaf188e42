"""The enumerations. Their values are the names that the C library uses."""

import enum


class TextEnum(str, enum.Enum):
    """Compares and prints as its value, like enum.StrEnum of Python 3.11."""

    def __str__(self) -> str:
        return str.__str__(self)

    def __format__(self, specification: str) -> str:
        return str.__format__(self, specification)


class State(TextEnum):
    """The life cycle of the local member."""

    ALONE = "alone"  #: it knows no other live member, and keeps trying its seeds
    JOINING = "joining"  #: it waits for a seed. Its messages and requests for owners wait meanwhile
    JOINED = "joined"  #: it knows other live members, with their names and tags
    LEAVING = "leaving"  #: it finishes what is in flight, and then announces that it leaves
    LEFT = "left"  #: it has left, or has not started


class Status(TextEnum):
    """The status of a member, as the local member sees it."""

    ALIVE = "alive"  #: it answers probes
    SUSPECT = "suspect"  #: it missed a probe. It is still a member, and usually refutes the suspicion
    LEFT = "left"  #: it left gracefully
    FAILED = "failed"  #: it did not refute a suspicion in time


class ChangeKind(TextEnum):
    """What happened to another member."""

    JOINED = "joined"  #: it is a new member
    RESTARTED = "restarted"  #: it restarted before any member noticed that it was gone
    UPDATED = "updated"  #: its name or tags changed, and perhaps its services
    NAME_TAKEN = "name-taken"  #: it has the same name as the local member
    SUSPECTED = "suspected"  #: it did not answer a probe
    RECOVERED = "recovered"  #: it refuted the suspicion
    LEFT = "left"  #: it left gracefully
    FAILED = "failed"  #: it did not refute the suspicion in time, or its tags did not arrive after a restart
    FORGOTTEN = "forgotten"  #: it is no longer listed: it left or failed long ago, or was replaced
    MOVED = "moved"  #: not reported to Python programs, which get FAILED, FORGOTTEN and UPDATED
    SERVICES = "services"  #: only its service instances or its maintenance changed
    ACCUSED = "accused"  #: not reported to Python programs: one more member got no answer from a suspect
    IMPAIRMENT = "impairment"  #: its `is_impaired` changed


class Candidacy(TextEnum):
    """Whether the local member is a candidate in an election, or why not."""

    NOT_VOTER = "not-voter"  #: it has not joined the election
    SUSPENDED = "suspended"  #: by set_candidate, or because the program is stalled
    NO_INSTANCE = "no-instance"  #: it has no instance of the election's service
    SEVERAL_INSTANCES = "several-instances"  #: it has more than one instance of that service
    DRAINING = "draining"  #: its instance is draining
    FAILING = "failing"  #: its instance fails its health check
    BACKING_OFF = "backing-off"  #: it has stepped down recently
    CANDIDATE = "candidate"  #: it may lead


class ServiceState(TextEnum):
    """The state of a service instance."""

    PASSING = "passing"  #: it is healthy and in rotation
    FAILING = "failing"  #: it fails its health check
    DRAINING = "draining"  #: it is out of rotation, whatever its health


class LogLevel(TextEnum):
    """The severity of a log line."""

    ERROR = "error"  #: something has failed
    WARNING = "warning"  #: something may need attention
    INFO = "info"  #: normal operation


class ErrorCode(TextEnum):
    """Why a call failed."""

    INVALID = "INVALID"  #: an option or argument is not valid
    NO_MEMORY = "NO_MEMORY"  #: out of memory
    NO_ENTROPY = "NO_ENTROPY"  #: the system has no random numbers
    BAD_SEED = "BAD_SEED"  #: a seed is not host, host:port, ADDRESS:PORT, [IPv6]:PORT or srv:NAME
    TOO_MANY = "TOO_MANY"  #: a limit of the member is exceeded
    NO_LOOKUP = "NO_LOOKUP"  #: the host cannot resolve names, so seeds have to be addresses
    LEAVING = "LEAVING"  #: the member is leaving the cluster, or has left it
    INSECURE = "INSECURE"  #: others can reach this address, but there is no key and no trusted_network
    UNKNOWN_KEY = "UNKNOWN_KEY"  #: the member does not have this key
    KEY_IN_USE = "KEY_IN_USE"  #: the member encrypts with this key: use another first
    TOO_LARGE = "TOO_LARGE"  #: name, tags and services exceed their limit: 1,000 bytes with the default datagram size
    UNKNOWN_MEMBER = "UNKNOWN_MEMBER"  #: no other member has this address or name
    EVENT_TOO_LARGE = "EVENT_TOO_LARGE"  #: an event with its name, a query or an answer exceeds its size limit
    BUSY = "BUSY"  #: too many events or messages are waiting: try again in a moment
    UNKNOWN_QUERY = "UNKNOWN_QUERY"  #: this query has timed out, or was already answered
    UNKNOWN_SERVICE = "UNKNOWN_SERVICE"  #: this member has no such service or instance: pass `host` as it was set
    FORKED = "FORKED"  #: another process started this member: after fork, start another one in the child
    MESSAGE_TOO_LARGE = "MESSAGE_TOO_LARGE"  #: name and payload of a message exceed 64 KiB together
    NO_MESSAGES = "NO_MESSAGES"  #: the receiver accepts no messages: it is an agent, for example
    MEMBER_DOWN = "MEMBER_DOWN"  #: the member left, failed or restarted
    NO_OWNER = "NO_OWNER"  #: no member accepts messages and matches `among`, which is one tag and not a list
    DELIVERY_LIMIT = "DELIVERY_LIMIT"  #: too many owners in a row left or failed before they had handled the message
    TIMEOUT = "TIMEOUT"  #: a message was not acknowledged in time, or a wait has timed out
    RESET = "RESET"  #: the channel to the member was reset
    REJECTED = "REJECTED"  #: the receiver rejected the message, or its handler failed
    NO_REQUESTS = "NO_REQUESTS"  #: the receiver has no handler for the request
    DEADLINE = "DEADLINE"  #: there was no response before the deadline
    CANCELLED = "CANCELLED"  #: the request was cancelled
    UNKNOWN_REQUEST = "UNKNOWN_REQUEST"  #: this request was already answered
    NO_KEY = "NO_KEY"  #: the seed lan needs a key, which keeps clusters on one network apart
    UNDELIVERED = "UNDELIVERED"  #: some messages were not delivered before the member stopped
    ADDRESS_IN_USE = "ADDRESS_IN_USE"  #: another socket listens on this address and port
    BAD_KEY_FILE = "BAD_KEY_FILE"  #: the key file cannot be read, or is not valid
    UNKNOWN_ELECTION = "UNKNOWN_ELECTION"  #: there is no such election, or this member does not vote in it
    NO_LEADER = "NO_LEADER"  #: the election has no leader
    NOT_CANDIDATE = "NOT_CANDIDATE"  #: there is no such candidate to hand over to
    SYSTEM = "SYSTEM"  #: the operating system refused a socket, a file or a thread
    NO_KV = "NO_KV"  #: this member has no key-value store
    KV_TOO_LARGE = "KV_TOO_LARGE"  #: a key takes more than 255 bytes, or a value more than 16 KiB
    KV_FULL = "KV_FULL"  #: the key-value store is full
    KV_NOT_STORED = "KV_NOT_STORED"  #: writing the file of the key-value store failed, or did not finish in time
    KV_UNCONFIRMED = "KV_UNCONFIRMED"  #: some members did not confirm the write in time
    BAD_KV_FILE = "BAD_KV_FILE"  #: the file of the key-value store is in use, unreadable, or not valid
    KV_SUPERSEDED = "KV_SUPERSEDED"  #: the write has lost to a value from a wrong clock: repeat it
    KV_TOO_FEW_DISKS = "KV_TOO_FEW_DISKS"  #: fewer members have the write in their files than required
    BAD_CREDENTIAL = "BAD_CREDENTIAL"  #: the credential or a revocation is not valid, or its file cannot be read
    NOT_ALLOWED = "NOT_ALLOWED"  #: the credential of this member does not allow this: see Error.missing_right
    REVOKED = "REVOKED"  #: the credential of this member is revoked
    RESERVED_TAG = "RESERVED_TAG"  #: the tag `service` is reserved: use set_instance, or another key
    MEMBER_ALIVE = "MEMBER_ALIVE"  #: force_leave takes only a member that is not alive
