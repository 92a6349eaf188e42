"""Credentials for agents, issued with the commands that an operator uses.

authority = Authority(agents.folder)
web = agents.start("--credential", authority.issue("web-1", "service:web"), name="web-1")
authority.revoke(other_agent, "web-1")
"""

import _selkie


def _run(*arguments, **options):
    code, out, err = _selkie.run(*arguments, **options)
    if code != 0:
        raise AssertionError(f"selkie {' '.join(map(str, arguments))}: exit code {code}: {err}")
    return out


def write_secret(path, text):
    """Write a file that only its owner can read, and return its path."""
    path.touch(0o600)
    path.write_text(text)
    return path


class Authority:
    """An authority file and its ledger, in a directory that the test removes."""

    def __init__(self, folder, name="cluster"):
        self.folder = folder
        self.path = folder / f"{name}.authority"
        self.offline = ("--authority", self.path, "--socket", folder / "no-agent.sock")  # not the agent of this machine
        _run("authority", "new", self.path)

    def public(self):
        """The line that makes a member trust this authority."""
        return _run("authority", "public", self.path)

    def text(self, name, rights="all"):
        """A new credential. The name of a group is `*.GROUP`."""
        subject = ("--group", name[2:]) if name.startswith("*.") else (name,)
        return _run("credential", "new", *subject, "--allow", rights, *self.offline)

    def issue(self, name, rights="all", file=None):
        """Write a new credential to FILE.credential, by default NAME.credential, and return the path."""
        return write_secret(self.folder / f"{file or name.lstrip('*.')}.credential", self.text(name, rights))

    def revocation(self, name):
        """The line that revokes a name, issued without an agent."""
        return _run("revoke", name, "--print", "--force", *self.offline)

    def revoke(self, agent, *arguments):
        """Exit code, standard output and standard error of `selkie revoke` at this agent."""
        return agent.run("revoke", "--authority", self.path, *arguments)
