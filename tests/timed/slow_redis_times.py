"""With the recipe of contrib/redis, a client writes again in the documented time.

Most of a handover's time is that of the handlers' processes, which would wait for the CPU beside other tests. So this
test runs alone."""

import time

import _network
import _redis


class Failover(_redis.Case):
    def fail_over(self, what, limit, fault):
        old = self.until_healthy()
        self.write_for(1.5)
        began = time.monotonic()
        self.faults.append(began)
        fault(old)
        seconds, _ = self.next_write(began, other_than=old)
        print(f"{what}: the client writes again after {seconds:.1f} s", flush=True)
        self.assertLess(seconds, limit)
        self.assert_kept(*self.faults)
        return old

    def test_the_client_writes_again_in_time(self):
        def hand_over(primary):
            self.assertEqual(self.observer.run("leader", "db", "--transfer", self.replicas_of(primary)[0].name)[0], 0)

        def die(primary):
            self.network.filter(*(f'{side} "{primary.host}" drop' for side in ("iifname", "oifname")))
            primary.crash()

        self.faults = []
        self.fail_over("handover", 2, hand_over)
        self.fail_over("drain", 2, lambda primary: primary.run("drain", "--all")).run("undrain", "--all")
        self.fail_over("Redis dies", 5, _redis.Machine.kill_redis).start_redis()
        dead = self.fail_over("the machine dies", 10, die)
        self.network.filter()
        dead.boot()
        self.until_healthy()


if __name__ == "__main__":
    _network.main()
