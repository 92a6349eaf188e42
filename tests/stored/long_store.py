"""The stored files and exports of the key-value store open whole, and so do credentials and their authority."""

import base64
import json
import pathlib

import _network
from _samples import Case, pick, reads, setUpModule, soon_after  # noqa: F401

ALONE = "--bind 127.0.0.1:0"
JOB = "selkie/jobs/8f75c61dfd19093f"
AUTHORITY = "5966f03e873f22c0"  # its fingerprint
REVOCATION = ("web-1", 1798346587436799, AUTHORITY)
WORKER_SERIAL = 1798346561638400
WRITTEN_BY_0_16 = 1799558205
ENTRIES_OF_0_3 = {
    "binary": bytes(range(256)),
    "empty": b"",
    "flags/checkout": b"on",
    "grüße": "€".encode(),
    "k" * 255: b"v" * 16384,
    "replaced": b"new",
}
ENTRIES_OF_0_4 = {"binary": b"\x00\xff", "flags/checkout": b"on", "replaced": b"new"}


def value_of(entry):
    return entry["value"].encode() if "value" in entry else base64.b64decode(entry["value_base64"])


class Store(Case):
    def entries(self):
        """Without the records of jobs and lost instances."""
        listed = self.api("kv?stale=true")["entries"]
        return {entry["key"]: value_of(entry) for entry in listed if not entry["key"].startswith("selkie/")}

    def job(self):
        """The definition of the only job, its last run, and its last success."""
        (job,) = self.api("jobs")["jobs"]
        run = "id state member address started duration_s exit_status"
        return [pick(job, "name interval_s first_seen"), pick(job["last"], run), pick(job["last_success"], run)]

    def expect_contents_of_0_3(self):
        """The writer also saw a delete, an ephemeral entry, and an entry with a TTL of 1 s."""
        self.until_equal(self.entries, ENTRIES_OF_0_3)
        failure = ("31c89cab5683bbec", "failed", "one", "127.0.0.1:41099", "2026-12-26T06:39:56.693Z", 0.124, 3)
        success = ("87daff8ce1c9bdf3", "succeeded", "one", "127.0.0.1:41099", "2026-12-26T06:39:56.088Z", 0.068, 0)
        self.until_equal(self.job, [("backup", 86400, "2026-12-26T06:39:55.108Z"), failure, success])

    def expect_contents_of_0_4(self):
        """The writer also saw a delete, an ephemeral entry, and an entry with a TTL of 1 s. Its job has no interval."""
        self.until_equal(self.entries, ENTRIES_OF_0_4)
        started = "2026-12-27T04:42:56.779Z"
        run = ("8e9765a2e106f6c0", "succeeded", "one", "127.0.0.1:48064", started, 0.003, 0)
        self.until_equal(self.job, [("backup", None, started), run, run])

    @reads("0.3", "store.kv")
    def test_the_file_of_version_0_3(self):
        self.start(f"{ALONE} --kv-file store.kv")
        self.expect_contents_of_0_3()

    @reads("0.3", "store.kv outdated.kv")
    def test_the_version_vector_of_version_0_3_keeps_deletes_final(self):
        """These are the file of one agent at two times. In between, the agent was off while another member deleted a
        key and dropped the tombstone, so store.kv has a list from anti-entropy."""
        current = self.start(f"{ALONE} --name current --kv-file store.kv")
        self.start(f"{ALONE} --name outdated --kv-file outdated.kv")
        old = dict.fromkeys(("deleted/here", "deleted/while-off", "replaced"), b"old")
        self.assertEqual(self.entries(), {**ENTRIES_OF_0_3, **old})
        self.selkie(f"join {current.address}")
        self.expect_contents_of_0_3()
        self.agent = current
        self.expect_contents_of_0_3()

    @reads("0.3", "export.json")
    def test_the_export_of_version_0_3(self):
        self.start(ALONE)
        self.selkie("kv import export.json")
        self.expect_contents_of_0_3()

    @reads("0.4", "keyed.kv cluster.key")
    def test_the_file_of_version_0_4(self):
        self.start(f"{ALONE} --key cluster.key --kv-file keyed.kv")
        self.expect_contents_of_0_4()

    @reads("0.4", "keyed.kv")
    @reads("0.5", "cluster.key")
    def test_the_file_of_another_key_is_kept_aside_until_it_is_merged(self):
        self.start(f"{ALONE} --key cluster.key --kv-file keyed.kv")
        self.assertEqual(self.entries(), {})
        self.selkie("kv merge keyed.kv.aside")
        self.expect_contents_of_0_4()

    @reads("0.4", "export.json")
    def test_the_export_of_version_0_4(self):
        self.start(ALONE)
        self.selkie("kv import export.json")
        self.expect_contents_of_0_4()

    @reads("0.4", "signed.kv db-1.credential agent.snapshot.revocations")
    def test_the_signed_records_of_version_0_4(self):
        """web-1 wrote two entries and a delete before it was revoked, and db-1 endorsed web/reviewed."""
        self.start(f"{ALONE} --credential db-1.credential --snapshot agent.snapshot --kv-file signed.kv")
        self.assertEqual(self.entries(), {"flags/checkout": b"on", "web/orphan": b"by-web", "web/reviewed": b"by-web"})
        listed = [one for one in self.api("kv?stale=true")["entries"] if not one["key"].startswith("selkie/")]
        self.assertEqual(
            {one["key"]: (one["author"], one.get("endorser"), one.get("orphan", False)) for one in listed},
            {
                "flags/checkout": ("db-1", None, False),
                "web/orphan": ("web-1", None, True),
                "web/reviewed": ("web-1", "db-1", False),
            },
        )
        records = self.api("kv/endorse", {"dry_run": True})["records"]
        self.assertEqual(
            [pick(record, "key signer deleted") for record in records],
            [("web/deleted", "web-1", True), ("web/orphan", "web-1", False)],
        )

    @reads("0.14.1", "agent.kv cluster.key")
    def test_the_file_of_version_0_14_1(self):
        self.start(f"{ALONE} --key cluster.key --kv-file agent.kv")
        self.assertEqual(self.entries(), {"flags/checkout": b"on"})

    @reads("0.14.1", "tagged.kv tagged.snapshot cluster.key")
    def test_the_job_and_the_lost_instance_of_a_disposable_member(self):
        """db-2 had `forget-after 15m`. It ran a job, and the TTL of its instance brief:9 expired."""
        self.set_date(soon_after("tagged.snapshot"))  # the record of a lost instance lasts for a day
        self.start(f"{ALONE} --key cluster.key --kv-file tagged.kv")
        started = "2027-01-05T13:52:06.589Z"
        run = ("6716314737da80c1", "succeeded", "db-2", "127.0.0.1:7947", started, 0.003, 0)
        self.assertEqual(self.job(), [("backup", 86400, started), run, run])
        (lost,) = self.api("services")["lost"]
        self.assertEqual(
            pick(lost, "id address member member_address cause since"),
            ("brief:9", "127.0.0.1:9", "db-2", "127.0.0.1:7947", "ttl-expired", "2027-01-05T13:52:08.599Z"),
        )
        self.clock.run(20 * 60)
        self.until_equal(lambda: self.api("services").get("lost", []), [])

    @reads("0.15", "jobs.kv")
    def test_the_stand_in_and_the_calls_of_version_0_15(self):
        """db-2 stood in, and its run ended after a later run of the owner. Then db-2 made three calls with a filter."""
        self.start(f"{ALONE} --kv-file jobs.kv")
        run = ("e4f9a2f5a6fbdaeb", "succeeded", "db-2", "127.0.15.2:7946", "2027-01-05T18:15:22.941Z", 8.489, 0)
        self.assertEqual(self.job(), [("backup", 90000, "2027-01-05T18:15:19.940Z"), run, run])
        (job,) = self.api("jobs")["jobs"]
        self.assertIs(job["last"]["stand_in"], True)
        self.assertIs(job["missed"], True)  # the calls have seen the owner's run, which only the key `latest` has

    @reads("0.15", "agent.snapshot.lost")
    def test_the_saved_loss_of_version_0_15(self):
        """web-1 and web-2 had web:80 in the cluster `prod`. web-2 had `forget-after 15m`, and failed."""
        self.set_date(1799168930 + 60)  # a minute after the file was written
        self.start("--bind 127.0.15.1:7946 --name web-1 --cluster prod --snapshot agent.snapshot --service web:80")
        self.clock.run(20)  # the instance of web-1 is no replacement
        (lost,) = self.api("services?stale=true")["lost"]
        self.assertEqual(
            pick(lost, "id address member member_address cause since"),
            ("web:80", "127.0.15.2:80", "web-2", "127.0.15.2:7946", "member-failed", "2027-01-05T17:08:48.860Z"),
        )
        self.clock.run(14 * 60)
        self.assertEqual(self.api("services?stale=true")["lost"], [])

    @reads("0.15", "claim.kv")
    def test_the_replaced_loss_of_version_0_15(self):
        """The TTL of web:81 had expired, and web:82 had just replaced that instance."""
        self.set_date(1799179095)  # the claim has four seconds left
        self.start(f"{ALONE} --kv-file claim.kv")
        (entry,) = self.api("kv?stale=true&prefix=selkie/lost/")["entries"]
        self.assertEqual(entry["value"].strip(), '{"replaced_by":"selkie/lost/web/127.0.15.1:17946/web:82"}')
        self.assertEqual(self.api("services?stale=true").get("lost", []), [])

    @reads("0.15", "ids.kv ids.snapshot.lost")
    def test_the_ids_of_the_lost_instances_of_version_0_15(self):
        """web-1 wrote both files. On web-2, the TTL of one instance had expired, and then its agent was killed."""
        self.set_date(1799180731 + 60)  # a minute after the files were written
        self.start("--bind 127.0.15.1:7946 --name web-1 --snapshot ids.snapshot --kv-file ids.kv --service web:80")
        lost = self.api("services?stale=true")["lost"]
        self.assertEqual({pick(one, "member member_address") for one in lost}, {("web-2", "127.0.15.2:7946")})
        self.assertEqual(
            sorted(pick(one, "id instance_id address cause since") for one in lost),
            [
                ("cache:6379", "cache-grün", "127.0.15.2:6379", "ttl-expired", "2027-01-05T20:25:05.601Z"),
                ("web:80", "web-blue", "127.0.15.2:80", "member-failed", "2027-01-05T20:25:11.350Z"),
            ],
        )

    @reads("0.15", "init.kv")
    def test_the_initialized_empty_store_of_version_0_15(self):
        """Both seeds of the writer were silent, and it had got `selkie kv init`. Without that, it would wait."""
        self.start("--bind 127.0.16.1:7946 --join 127.0.16.2,127.0.16.3 --kv-file init.kv")
        self.clock.run(20)
        self.assertEqual(self.api("kv")["entries"], [])
        self.selkie("kv set flags/checkout on --wait")

    @reads("0.16", "agent.kv")
    @reads("0.14.1", "cluster.key")
    def test_the_periodic_and_the_filtered_run_of_version_0_16(self):
        """web-2 ran `backup` twice, 15 s apart. web-3 ran `report` with `--tag role=x`."""
        self.set_date(WRITTEN_BY_0_16 + 60)
        self.start(f"{ALONE} --key cluster.key --cluster prod --kv-file agent.kv")
        run = "id state member started duration_s exit_status"
        self.assertEqual(
            {job["name"]: pick(job["last"], run) for job in self.api("jobs")["jobs"]},
            {
                "backup": ("9dc41df202cef3cb", "succeeded", "web-2", "2027-01-10T05:16:29.657Z", 0.003, 0),
                "report": ("18522462baa97d94", "succeeded", "web-3", "2027-01-10T05:16:11.649Z", 0.003, 0),
            },
        )
        records = self.api("kv?stale=true&prefix=selkie/jobs/")["entries"]
        runs = [json.loads(entry["value"]) for entry in records if entry["key"].endswith("/last")]
        self.assertEqual([(run.get("periodic"), run.get("filter")) for run in runs], [(True, None), (None, 24387)])

    @reads("0.16", "agent.kv agent.snapshot.lost")
    @reads("0.14.1", "cluster.key")
    def test_the_losses_of_version_0_16_end_when_their_services_are_complete(self):
        """The writer lost one of two instances of cache. Then web-3 and web-2 failed, which left one web of three."""

        def losses():
            self.clock.run(30)
            return sorted(pick(one, "member id cause") for one in self.api("services?stale=true").get("lost", []))

        self.set_date(WRITTEN_BY_0_16 + 60)
        own = "--bind 127.0.16.1:7946 --name web-1 --cluster prod --service web:80 --service cache:6379"
        self.start(f"{own} --key cluster.key --snapshot agent.snapshot --kv-file agent.kv")
        cache = ("web-1", "cache:6380", "ttl-expired")
        web_2, web_3 = ((member, "web:80", "member-failed") for member in ("web-2", "web-3"))
        self.assertEqual(losses(), [cache, web_2, web_3])
        self.selkie("register web:81")
        self.assertEqual(losses(), [cache, web_2])
        self.selkie("register web:82")
        self.assertEqual(losses(), [cache])
        self.selkie("register cache:6381")
        self.assertEqual(losses(), [])


class Credentials(Case):
    """An authority of version 0.4 has issued three credentials, and revoked that of web-1."""

    def start_with(self, name, flags=""):
        self.start(f"{ALONE} --credential {name}.credential {flags}")
        return pick(self.api("agent")["credential"], "name rights serial authority")

    def revocations(self):
        return {pick(one, "name before authority") for one in self.api("revocations")["revocations"]}

    @reads("0.4", "db-1.credential web-1.credential worker.credential")
    def test_the_credentials_form_a_cluster(self):
        self.assertEqual(self.start_with("db-1"), ("db-1", "all", 1798346561606656, AUTHORITY))
        seed = f"--join {self.agent.address}"
        self.assertEqual(self.start_with("web-1", seed), ("web-1", "store:web/*,vote:web", 1798346561626112, AUTHORITY))
        worker = self.start_with("worker", f"{seed} --name a.worker")
        self.assertEqual(worker, ("*.worker", "store-read", WORKER_SERIAL, AUTHORITY))
        names = {"db-1", "web-1", "*.worker"}
        self.until_equal(lambda: {one.get("certified_name") for one in self.api("members")["members"]}, names)

    @reads("0.4", "db-1.credential agent.snapshot.revocations")
    def test_the_revocation_beside_the_snapshot(self):
        self.start_with("db-1", "--snapshot agent.snapshot")
        self.assertEqual(self.revocations(), {REVOCATION})

    @reads("0.4", "db-1.credential agent.snapshot.revocations>db-1.credential.revocations")
    def test_the_revocation_beside_the_credential(self):
        self.start_with("db-1")
        self.assertEqual(self.revocations(), {REVOCATION})

    @reads("0.4", "cluster.authority cluster.authority.log db-1.credential")
    def test_the_authority_signs_by_its_ledger(self):
        self.start_with("db-1")
        self.api("revoke", {"text": pathlib.Path("cluster.authority.log").read_text()})
        self.assertEqual(self.revocations(), {REVOCATION})
        revocation = self.selkie("revoke --group worker --keep latest --print --authority cluster.authority")
        self.api("revoke", {"text": revocation})
        self.assertEqual(self.revocations(), {REVOCATION, ("*.worker", WORKER_SERIAL, AUTHORITY)})


if __name__ == "__main__":
    _network.main()
