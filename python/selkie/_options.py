"""The options of a member, as the C library takes them."""

from __future__ import annotations

import dataclasses
import os
from collections.abc import Iterable
from typing import Any, Optional, TypeVar, Union

from selkie._convert import Path, c_flag, c_number, c_path, c_text, wrong_type
from selkie._native import ffi, lib
from selkie._values import Address

Seeds = Union[str, Address, Iterable[Union[str, Address]], None]
Keys = Union[bytes, Iterable[bytes], None]
Value = TypeVar("Value")

PROFILES = {"lan": lib.PROFILE_LAN, "wan": lib.PROFILE_WAN, "local": lib.PROFILE_LOCAL}
PLAINTEXT = {
    "refuse": lib.SELKIE_PLAINTEXT_REFUSE,
    "accept": lib.SELKIE_PLAINTEXT_ACCEPT,
    "send": lib.SELKIE_PLAINTEXT_SEND,
}


@dataclasses.dataclass(frozen=True, repr=False)  # it contains keys
class Options:
    thread: dict[str, Any]  # the fields of struct selkie_thread_options
    node: dict[str, Any]  # the fields of struct selkie_node_options
    profile: int
    leave_timeout: float
    leave_on_sigterm: bool


class Struct:
    """A C struct that starts with its size, and the strings that it points to."""

    def __init__(self, name: str, fields: dict[str, Any]) -> None:
        self.pointer = ffi.new(f"struct {name} *", {"struct_size": ffi.sizeof(f"struct {name}")})
        self._strings = []
        for field, value in fields.items():
            if isinstance(value, bytes):
                self._strings.append(ffi.new("char[]", value))
                value = ffi.cast("void *", self._strings[-1])
            setattr(self.pointer, field, value)


class Key(bytes):
    """A key whose str() is its line in a key file."""

    def __str__(self) -> str:
        return self.hex()


def keygen() -> bytes:
    """Returns a new random key, for the option `keys`. print(key, file=file) writes a file for `key_file`."""
    return Key(os.urandom(lib.SELKIE_KEY_SIZE))


def c_keys(keys: Keys) -> bytes:
    if keys is None:
        return b""
    found = [keys] if isinstance(keys, (bytes, bytearray)) else list(keys)
    for key in found:
        if not isinstance(key, (bytes, bytearray)):
            raise wrong_type("a key", key, "bytes, such as bytes.fromhex(text) or selkie.keygen()")
    if not found or any(len(key) != lib.SELKIE_KEY_SIZE for key in found):
        raise ValueError(f"keys: expected one or more keys of {lib.SELKIE_KEY_SIZE} bytes, such as bytes.fromhex(text)")
    return b"".join(found)


def c_kv(kv: bool, file: Path, size: Optional[int], is_standalone: bool) -> dict[str, Any]:
    if not c_flag("kv", kv):
        if file is not None or size is not None or is_standalone:
            raise ValueError("kv_file, kv_size and kv_standalone need kv=True")
        return {}
    size = lib.SELKIE_KV_SIZE_DEFAULT if size is None else size
    return {
        "kv_path": c_path("kv_file", file),
        "kv_size": c_number("kv_size", size, lib.SELKIE_KV_SIZE_MIN, lib.SELKIE_KV_SIZE_MAX),
        "kv_standalone": c_flag("kv_standalone", is_standalone),
    }


def c_seeds(seeds: Seeds) -> Any:
    if seeds is None:
        return ffi.NULL
    found = [seeds] if isinstance(seeds, (str, bytes)) else list(seeds)
    for seed in found:
        if not isinstance(seed, (str, Address)):
            raise wrong_type("a seed", seed, "a str or a selkie.Address")
    return c_text("seeds", ",".join(f"{seed}" for seed in found))


def with_absolute_paths(thread: dict[str, Any]) -> dict[str, Any]:
    """The member writes these files later, when the program may have changed its directory. The C library keeps their
    paths as given. It resolves only that of the store, and reads the credential only at the start."""
    try:
        directory = os.getcwdb()
        os.stat(directory)
    except OSError:  # it was removed, or this user may not enter one of its parents: only relative paths can work
        return thread
    names = [name for name in ("key_file", "revocations_path", "snapshot_path") if thread[name]]
    return {**thread, **{name: os.path.join(directory, thread[name]) for name in names}}


def choose(what: str, name: Optional[str], choices: dict[str, Value]) -> Value:
    if name not in choices:
        raise ValueError(f"{what} is {name!r}: expected one of {', '.join(choices)}")
    return choices[name]
