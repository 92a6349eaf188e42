"""`selkie credentials --check` follows a migration, from a shared key and from an old authority."""

import json
import re
import signal
import unittest

from _agents import until
from _certified import Authority, CertifiedCase, install, until_joined


class Check(CertifiedCase):
    def start_with_key(self, name, *flags, **options):
        config = self.folder / f"{name}.conf"
        config.write_text(f"key {self.folder}/cluster.key\n")
        return self.agents.start("--config", config, "--name", name, *flags, name=name, **options)

    def trust_authority(self, agent):
        path, config = agent.log.with_suffix(".credential"), agent.log.with_suffix(".conf")
        config.write_text(f"{config.read_text()}credential {path}\n")
        self.succeed(install(agent, self.authority.public(), "--file", path))

    def certify(self, agent):
        self.succeed(install(agent, self.authority.text(agent.log.stem)))

    def remove_key(self, agent):
        agent.log.with_suffix(".conf").write_text(f"credential {agent.log.with_suffix('.credential')}\n")
        until(lambda: agent.run("reload")[0] == 0, agent)  # the check asks, but a reload depends on gossip

    def expect(self, agent, status, pattern):
        def check():
            code, out, _ = agent.run("credentials", "--check")
            return code == status and re.search(pattern, out)

        return until(check, agent)

    def test_a_revoked_member_blocks_nothing_while_it_is_still_listed_as_live(self):
        ops = self.start("ops-1")
        until_joined(ops, self.start("db-1", join=ops))
        self.authority.text("db-1", "none")  # with --keep, the others first wait for its new credential
        self.succeed(self.authority.revoke(ops, "db-1", "--keep", "latest", "--force"))
        self.assertNotIn("db-1", self.succeed(ops.run("credentials", "--check")))

    def test_it_names_what_blocks_each_pass_from_a_key(self):
        self.key_file()
        ops = self.start_with_key("ops-1")
        db = self.start_with_key("db-1", join=ops)
        until_joined(ops, db)
        self.succeed(ops.run("kv", "set", "flag", "on"))
        self.expect(ops, 0, "^ready for pass 1")
        self.trust_authority(ops)
        self.expect(ops, 1, "not ready for pass 2.*\n  db-1 does not trust the new authority\n$")
        self.trust_authority(db)
        self.expect(ops, 0, "\nready for pass 2.*\n$")
        self.succeed(install(ops, self.authority.text("ops-1")))
        self.expect(ops, 1, "not ready for pass 3.*\n  db-1 has no credential from the new authority\n")
        self.succeed(install(db, self.authority.text("db-1")))
        self.expect(ops, 1, "not ready for pass 3.*\n  records .* unsigned .*: 1: run `selkie kv endorse`")
        self.succeed(ops.run("kv", "endorse"))
        self.expect(db, 0, "\nready for pass 3(.|\n)*note: ops-1 still trusts the shared key")
        for agent in (ops, db):
            self.remove_key(agent)
        self.expect(ops, 0, "^the migration is complete")

    def follow_refused_reload(self, ops, agent):
        agent.log.with_suffix(".conf").write_text(f"credential {agent.log.with_suffix('.credential')}\n")
        advice = "`selkie kv endorse` on a member with the new credential and store:*, and then on this member"
        until(lambda: advice in agent.run("reload")[2], agent)
        self.succeed(ops.run("kv", "endorse"))
        until(lambda: agent.run("kv", "endorse")[0] == 0, agent)  # it needs no right once the first has arrived
        self.remove_key(agent)
        for member in (ops, agent):
            member.until_prints("^on$", "kv", "get", "flag")

    def test_the_advice_of_a_refused_reload_works_on_a_member_that_may_not_write(self):
        self.key_file()
        ops = self.start_with_key("ops-1")
        web = self.start_with_key("web-1", join=ops)
        until_joined(ops, web)
        self.succeed(ops.run("kv", "set", "flag", "on"))
        web.until_prints("on", "kv", "get", "flag")
        for agent in (ops, web):
            self.trust_authority(agent)
        self.certify(ops)
        self.succeed(install(web, self.authority.text("web-1", "store-read")))
        self.follow_refused_reload(ops, web)

    def test_the_advice_of_a_refused_reload_works_on_a_member_that_has_missed_the_migration(self):
        self.key_file()
        ops, db = self.start("ops-1"), self.start_with_key("db-1")
        self.succeed(db.run("kv", "set", "flag", "on"))
        self.trust_authority(db)
        self.certify(db)
        self.succeed(db.run("join", ops.address))
        self.follow_refused_reload(ops, db)

    def test_a_recorded_job_that_nobody_may_run_blocks_the_last_pass(self):
        self.key_file()
        ops = self.start_with_key("ops-1")
        db = self.start_with_key("db-1", join=ops)
        until_joined(ops, db)
        for job in ("backup", "obsolete"):
            self.succeed(ops.run("run", "--one", job, "true"))
        for agent in (ops, db):
            self.trust_authority(agent)
        self.succeed(install(ops, self.authority.text("ops-1", "store:*")))
        self.succeed(ops.run("kv", "endorse"))
        self.expect(ops, 1, "pass 3.*\n  db-1 has no credential.*\n  note")  # so it still runs every job
        self.succeed(install(db, self.authority.text("db-1", "job:back")))
        self.expect(ops, 1, "pass 3.*\n.* may run the job backup: add the right job:backup .*\n.* the job obsolete: ")
        self.succeed(install(db, self.authority.text("db-1", "service:db,job:backup,job:other")))
        self.succeed(db.run("tags", "set", "weight=0"))
        self.expect(ops, 1, "pass 3.*\n.* may run the job obsolete: .*\n  note")
        self.succeed(ops.run("jobs", "forget", "obsolete"))
        self.expect(ops, 0, "\nready for pass 3")
        for agent in (ops, db):
            self.remove_key(agent)
        self.expect(ops, 0, "^the migration is complete.*\n$")
        db.signal(signal.SIGTERM)
        self.expect(ops, 0, "^the migration is complete.*\n  note: no live member may run the job backup")

    def test_a_search_for_an_owner_names_the_right_that_is_missing(self):
        db = self.start("db-1", "job:backup")
        self.refuse(db.run("owner", "--job", "reports"), "no live member has the right job:reports: ")
        self.refuse(db.run("owner", "user:42"), "no live member has the right owner: ")
        self.succeed(db.run("tags", "set", "weight=0"))
        for words in (("owner", "--job", "backup"), ("run", "--one", "backup", "true")):
            self.refuse(db.run(*words), "among the members with the right job:backup, all live members are in")

    def test_of_several_tags_the_error_names_the_one_that_was_refused(self):
        db = self.start("db-1", "tag:*")
        self.refuse(db.run("tags", "set", "a=1", "port=80", "z=a longer value"), "the tag port: the credential")
        self.refuse(db.run("tags", "set", "a=1", "large=" + 900 * "x", "z=1"), "the tag large: ")
        self.assertEqual(db.json("tags"), {})

    def test_it_follows_the_replacement_of_an_authority(self):
        ops, new = self.start("ops-1"), Authority(self.folder, "new")
        self.succeed(ops.run("kv", "set", "flag", "on"))
        self.assertIsNone(ops.json("credentials", "--check")["next_pass"])
        self.succeed(install(ops, new.public()))
        self.expect(ops, 0, "\nready for pass 2")
        self.succeed(install(ops, new.text("ops-1")))
        self.expect(ops, 1, "from another authority: 1:")

    def test_a_member_that_has_lost_the_store_does_not_judge_its_records(self):
        self.key_file()
        db = self.start_with_key("db-1")
        self.succeed(db.run("kv", "set", "flag", "on"))
        self.trust_authority(db)
        self.succeed(install(db, self.authority.text("db-1", "none")))
        self.expect(db, 0, "note: this agent has no store.*on a member with the store")

    def test_a_member_without_the_right_to_the_store_names_one_that_can_check(self):
        ops = self.start("ops-1")
        lb = self.start("lb", "none", join=ops)
        self.expect(lb, 0, "^the migration is complete.*\n  note: this agent has no store.*such as ops-1")
        self.succeed(install(ops, Authority(self.folder, "other").public()))
        self.expect(lb, 1, "not ready for pass 3.*\n  this agent has no store.*such as ops-1")

    def test_a_cluster_without_a_store_passes(self):
        for rights, flags in (("none", ()), ("all", ("--kv", "off"))):
            first = self.start(f"{rights}-1", rights, *flags)
            until_joined(first, self.start(f"{rights}-2", rights, *flags, join=first))
            self.expect(first, 0, "^the migration is complete")

    def test_a_refused_machine_at_the_address_of_a_revoked_member_is_a_note(self):
        ops = self.start("ops-1")
        db = self.start("db-1", join=ops)
        until_joined(ops, db)
        address = db.address
        self.succeed(self.authority.revoke(ops, "db-1"))
        db.signal(signal.SIGKILL)
        db.exit_code()
        Authority(self.folder, "other").issue("db-2")
        self.start("db-2", join=ops, bind=address)
        self.expect(ops, 0, f"^the migration is complete.*\n  note: packets from {address} were refused")

    def test_it_is_not_complete_while_a_member_that_was_off_is_shut_out(self):
        """Only db-1 gets the packets of that member."""
        self.key_file()
        ops = self.start_with_key("ops-1")
        db, off = self.start_with_key("db-1", join=ops), self.start_with_key("off-1", join=ops)
        until_joined(ops, db, off)
        address = off.address
        off.signal(signal.SIGTERM)
        off.exit_code()
        for step in (self.trust_authority, self.certify):
            step(ops)
            step(db)
        self.expect(ops, 0, "\nready for pass 3(.|\n)*note: off-1 has left")
        self.remove_key(ops)
        self.remove_key(db)
        stranger = self.start_with_key("stranger-1", join=db)
        self.expect(ops, 0, f"^the migration is complete(.|\n)*note: packets from {stranger.address} were refused")
        off = self.start_with_key("off-1", join=db, bind=address)
        self.expect(ops, 1, f"not ready for pass 3.*\n  the member at {address} was shut out")
        self.assertEqual(json.loads(ops.run("credentials", "--check", "--json")[1])["next_pass"], 3)
        for step in (self.trust_authority, self.certify, self.remove_key):
            step(off)
        self.expect(ops, 0, "^the migration is complete")

    def test_it_lists_names_that_change_and_members_that_have_failed(self):
        self.key_file()
        ops = self.start_with_key("ops-1")
        others = [self.start_with_key(name, join=ops) for name in ("DB_1", "a.web", "gone-1")]
        until_joined(ops, *others)
        others[2].signal(signal.SIGKILL)
        self.expect(ops, 1, "gone-1 has failed")
        report = json.loads(ops.run("credentials", "--check", "--json")[1])
        blockers = sorted(line.split(":")[0] for line in report["blockers"])
        self.assertEqual(blockers, ["DB_1 will change its name", "gone-1 has failed"])
        self.assertRegex("".join(report["notes"]), "^a.web will change its name, for example to a: ")

    def test_a_member_that_is_still_down_after_a_restart_of_all_blocks(self):
        self.key_file()
        snapshot = ("--snapshot", self.folder / "ops-1.snapshot")
        ops = self.start_with_key("ops-1", *snapshot)
        db, web = self.start_with_key("db-1", join=ops), self.start_with_key("web-1", join=ops)
        until_joined(ops, db, web)
        addresses = {agent: agent.address for agent in (ops, db, web)}
        ops.signal(signal.SIGTERM)  # so its snapshot has the others as alive
        ops.exit_code()
        for agent in (db, web):
            agent.signal(signal.SIGKILL)
            agent.exit_code()
        ops = self.start_with_key("ops-1", *snapshot, bind=addresses[ops])
        until_joined(ops, self.start_with_key("db-1", join=ops, bind=addresses[db]))
        self.expect(ops, 1, "^not ready for pass 1.*\n  the agent has restarted, and a former member is neither back")
        self.start_with_key("web-1", join=ops, bind=addresses[web])
        self.expect(ops, 0, "^ready for pass 1")

    def test_it_knows_how_much_member_data_fits(self):
        self.key_file()
        ops = self.start_with_key("ops-1", *(word for key in "abcd" for word in ("--tag", f"{key}={'x' * 180}")))
        self.trust_authority(ops)
        self.succeed(ops.run("tags", "set", "e=" + "x" * 100))
        excess = int(self.expect(ops, 1, r"remove at least (\d+) bytes")[1])
        self.succeed(ops.run("tags", "set", "e=" + "x" * (103 - excess)))
        self.refuse(install(ops, self.authority.text("ops-1")), "bytes")
        self.succeed(ops.run("tags", "set", "e=" + "x" * (100 - excess)))
        self.expect(ops, 0, "note: ops-1 has space for only 3 bytes of rights")
        self.succeed(install(ops, self.authority.text("ops-1")))

    def test_instances_that_overflow_member_data_make_room_for_a_certificate(self):
        self.key_file()
        services = (word for number in range(100) for word in ("--service", f"web{number}:10.8.2.{number}:80"))
        ops = self.start_with_key("ops-1", *services)
        self.trust_authority(ops)
        self.assertNotIn("too much", self.expect(ops, 0, "(?s).+")[0])
        self.succeed(install(ops, self.authority.text("ops-1")))
        until(lambda: len(ops.json("services")["services"]) == 100, ops)


if __name__ == "__main__":
    unittest.main()
