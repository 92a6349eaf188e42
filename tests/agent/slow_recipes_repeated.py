"""The procedures of docs/credentials.md destroy no credential if they are pasted twice, or their first step fails."""

import unittest

from _credential_site import ADD, CHANGE_RIGHTS, HOSTS, NEW_AUTHORITY, PASSES, REMOVE_AUTHORITY, REVOKE_GROUP, SETUP
from _credential_site import Site


class Repeated(Site):
    def secrets(self):
        """The authorities and credentials on the workstation."""
        paths = [path for path in self.workstation.folder.iterdir() if path.suffix in (".authority", ".credential")]
        return {(path.name, path.read_text()) for path in paths}

    def test_the_migration_and_the_replacement_of_the_authority(self):
        secrets = self.secrets()
        for block in SETUP, PASSES[0], PASSES[0], PASSES[1], PASSES[1]:
            self.paste(block)
        self.finish_with(PASSES[2])
        self.finish_with(PASSES[2])
        self.follow(CHANGE_RIGHTS, CHANGE_RIGHTS)

        for block in NEW_AUTHORITY, PASSES[1], NEW_AUTHORITY:
            self.paste(block)
            secrets |= self.secrets()
        self.finish_with(REMOVE_AUTHORITY)

        # The new authority is now the only one, and must not be taken for the old one.
        before = [self.files(host) for host in HOSTS]
        self.paste(NEW_AUTHORITY + REMOVE_AUTHORITY)
        self.assertEqual([self.files(host) for host in HOSTS], before)
        self.assertEqual(self.secrets(), secrets)
        self.assert_rejoins("ops-1")

    def test_the_procedures_for_a_group_in_a_shell_without_the_authority(self):
        self.migrate()
        self.add_workers()
        self.follow(REVOKE_GROUP)
        self.assert_out("worker-1", "worker-1.worker")

        secrets, files = self.secrets(), self.files("lb")
        self.workstation.run("unset SELKIE_AUTHORITY; command sleep 1")  # a person does not paste twice in a second
        self.assert_fails(REVOKE_GROUP)
        self.assertLessEqual(secrets, self.secrets())
        self.assert_fails(ADD.replace("worker-1", "lb").replace("systemctl", "true"))
        self.assertEqual(self.files("lb"), files)
        self.assert_rejoins("worker-2")


if __name__ == "__main__":
    unittest.main()
