"""The enumerations. Their values are the names that the C library uses."""

import enum


class TextEnum(str, enum.Enum):
    """Compares and prints as its value, like enum.StrEnum of Python 3.11."""

    def __str__(self) -> str:
        return str.__str__(self)

    def __format__(self, specification: str) -> str:
        return str.__format__(self, specification)


class State(TextEnum):
    """The life cycle of the local member: see selkie/life_cycle.h."""

    ALONE = "alone"
    JOINING = "joining"
    JOINED = "joined"
    LEAVING = "leaving"
    LEFT = "left"


class Status(TextEnum):
    """The status of a member, as the local member sees it."""

    ALIVE = "alive"
    SUSPECT = "suspect"
    LEFT = "left"
    FAILED = "failed"


class ChangeKind(TextEnum):
    """What happened to another member: see selkie/node.h."""

    JOINED = "joined"
    RESTARTED = "restarted"
    UPDATED = "updated"
    NAME_TAKEN = "name-taken"
    SUSPECTED = "suspected"
    RECOVERED = "recovered"
    LEFT = "left"
    FAILED = "failed"
    FORGOTTEN = "forgotten"
    MOVED = "moved"
    SERVICES = "services"
    ACCUSED = "accused"


class Candidacy(TextEnum):
    """Whether the local member is a candidate in an election, or why not: see selkie/election.h."""

    NOT_VOTER = "not-voter"
    SUSPENDED = "suspended"
    NO_INSTANCE = "no-instance"
    SEVERAL_INSTANCES = "several-instances"
    DRAINING = "draining"
    FAILING = "failing"
    BACKING_OFF = "backing-off"
    CANDIDATE = "candidate"


class ServiceState(TextEnum):
    """The state of a service instance: see selkie/services.h."""

    PASSING = "passing"
    FAILING = "failing"
    DRAINING = "draining"


class LogLevel(TextEnum):
    """The severity of a log line."""

    ERROR = "error"
    WARNING = "warning"
    INFO = "info"


class ErrorCode(TextEnum):
    """Why a call failed: see selkie/node.h."""

    INVALID = "INVALID"
    NO_MEMORY = "NO_MEMORY"
    NO_ENTROPY = "NO_ENTROPY"
    BAD_SEED = "BAD_SEED"
    TOO_MANY = "TOO_MANY"
    NO_LOOKUP = "NO_LOOKUP"
    LEAVING = "LEAVING"
    INSECURE = "INSECURE"
    UNKNOWN_KEY = "UNKNOWN_KEY"
    KEY_IN_USE = "KEY_IN_USE"
    TOO_LARGE = "TOO_LARGE"
    UNKNOWN_MEMBER = "UNKNOWN_MEMBER"
    EVENT_TOO_LARGE = "EVENT_TOO_LARGE"
    BUSY = "BUSY"
    UNKNOWN_QUERY = "UNKNOWN_QUERY"
    UNKNOWN_SERVICE = "UNKNOWN_SERVICE"
    FORKED = "FORKED"
    MESSAGE_TOO_LARGE = "MESSAGE_TOO_LARGE"
    NO_MESSAGES = "NO_MESSAGES"
    MEMBER_DOWN = "MEMBER_DOWN"
    NO_OWNER = "NO_OWNER"
    DELIVERY_LIMIT = "DELIVERY_LIMIT"
    TIMEOUT = "TIMEOUT"
    RESET = "RESET"
    REJECTED = "REJECTED"
    NO_REQUESTS = "NO_REQUESTS"
    DEADLINE = "DEADLINE"
    CANCELLED = "CANCELLED"
    UNKNOWN_REQUEST = "UNKNOWN_REQUEST"
    NO_KEY = "NO_KEY"
    UNDELIVERED = "UNDELIVERED"
    ADDRESS_IN_USE = "ADDRESS_IN_USE"
    BAD_KEY_FILE = "BAD_KEY_FILE"
    UNKNOWN_ELECTION = "UNKNOWN_ELECTION"
    NO_LEADER = "NO_LEADER"
    NOT_CANDIDATE = "NOT_CANDIDATE"
    SYSTEM = "SYSTEM"
    NO_KV = "NO_KV"
    KV_TOO_LARGE = "KV_TOO_LARGE"
    KV_FULL = "KV_FULL"
    KV_NOT_STORED = "KV_NOT_STORED"
    KV_UNCONFIRMED = "KV_UNCONFIRMED"
    BAD_KV_FILE = "BAD_KV_FILE"
    KV_SUPERSEDED = "KV_SUPERSEDED"
    KV_TOO_FEW_DISKS = "KV_TOO_FEW_DISKS"
