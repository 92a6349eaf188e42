"""The manual's unit for systemd-resolved, for tests that share this machine's kernel."""

import subprocess

import _manual


def unit():
    """On a kernel without dummy interfaces, it creates a bridge. That works only where no udev runs, because a bridge
    loses its carrier when udev sets its MAC address. tests/machine always runs the unit as it is written."""
    written = _manual.file("docs/dns.md", "/etc/systemd/system/selkie-resolved.service")
    probe = subprocess.run("unshare --net ip link add selkie0 type dummy".split(), capture_output=True)
    if probe.returncode == 0:
        return written
    adapted = _manual.Block(written.replace("type dummy", "type bridge"))
    adapted.path = written.path
    return adapted
