"""What unbound needs beside the manual's recipe. It validates DNSSEC, and its root server does not exist."""

HINTS = ". 3600 NS a.root.\na.root. 3600 A 127.0.0.9\n"
DIGEST = 64 * "0"
UNBOUND = f"""server:
    interface: 127.0.0.1
    username: ""
    chroot: ""
    pidfile: ""
    directory: ""
    use-syslog: no
    root-hints: hints
    trust-anchor: ". DS 1 13 2 {DIGEST}"
"""
