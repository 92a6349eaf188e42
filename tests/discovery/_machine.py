"""A Debian with an agent that answers DNS, and other members with web servers. The programs that look for them have the
settings of docs/discovery.md and docs/dns.md."""

import time

import _debian
import _recipes

SETTINGS = f"key {_debian.KEY}\nname first\ndns 127.0.0.1:8600\n"

# The member at 10.0.0.N.
MEMBER = f"""[Service]
ExecStart=selkie agent --key {_debian.KEY} --name web-%i --bind 10.0.0.%i:7947 --join 10.0.0.1:7946 \
--service web:8080 --socket /run/selkie-%i.sock
"""

# A web server at an address. It takes a while to answer, and says at which address it was asked. A request fails if the
# server stops meanwhile.
WEB = """[Service]
ExecStartPre=mkdir -p /run/web-%i
ExecStartPre=sh -c 'sed "s/ADDRESS/%i/g" /run/web.conf >/run/web-%i/nginx.conf'
ExecStart=nginx -c /run/web-%i/nginx.conf -e stderr
Type=forking
PIDFile=/run/web-%i/pid
"""
WEB_CONF = """load_module modules/ngx_http_echo_module.so;
pid /run/web-ADDRESS/pid; events {}
http { access_log off; server { listen ADDRESS:8080;
    location / { echo_sleep 0.05; echo $server_addr; }
    location /metrics { echo "is_here 1"; }
} }
"""


class Machine(_debian.Debian):
    def __init__(self):
        super().__init__(SETTINGS)

    def connect(self, count):
        """After it has booted, give it so many addresses."""
        self.write("/run/systemd/system/member@.service", MEMBER)
        self.write("/run/systemd/system/web@.service", WEB)
        self.write("/run/web.conf", WEB_CONF)
        self.succeed("ip link add eth0 type veth peer name eth1 && ip link set eth0 up && ip link set eth1 up")
        self.succeed(f"for n in $(seq {count}); do ip address add 10.0.0.$n/24 dev eth0; done; systemctl daemon-reload")
        self.until("selkie members", "10.0.0.")

    def use(self, example, service):
        """Follow the docs: add their example to the settings of a service, and start it with them."""
        file = self.path(example.path)
        self.write(example.path, (file.read_text() if file.exists() else "") + example)
        self.succeed(f"systemctl restart {service}")

    def members(self, action, *numbers):
        self.succeed(f"systemctl {action} {' '.join(f'member@{number}' for number in numbers)}")

    def haproxy_uses(self):
        return _recipes.haproxy_uses(self.path("/run/haproxy/admin.sock"))

    def until_haproxy_uses(self, numbers):
        """Wait until it sends requests to exactly these members."""
        wanted = {f"10.0.0.{number}:8080" for number in numbers}
        deadline = time.monotonic() + _debian.DEADLINE
        while (found := self.haproxy_uses()) != wanted:
            if time.monotonic() > deadline:
                raise AssertionError(f"haproxy uses {found}, and not {wanted}")
            time.sleep(0.1)
