"""The two container images, for amd64. No registry is needed: the Dockerfile's base is made from Debian's packages.
buildah keeps its layers in build/machine, so it compiles only after a change of the sources."""

import json
import os
import platform
import re
import runpy
import shutil
import sys

import _debian
import _network
import _selkie
from _command import call

DIRECTORY = _selkie.SOURCE / "build/machine"
DEBIAN_13 = "trixie"
BASE = "debian:13-slim"
RELEASE_SCRIPT = runpy.run_path(str(_selkie.SOURCE / "scripts/image"))
VERSION = re.search(r"\d+\.\d+\.\d+", call(_selkie.SELKIE, "version"))[0]


def skip_without(*programs):
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    missing = [program for program in ("buildah", "mmdebstrap", *programs) if not shutil.which(program)]
    if missing:
        print(f"skipped: there is no {missing[0]}: scripts/setup deployment installs it")
        sys.exit(_network.SKIPPED)
    if os.geteuid() != 0 or platform.machine() != "x86_64":
        print("skipped: the images need root, and an x86-64 processor")
        sys.exit(_network.SKIPPED)


def buildah(*arguments):
    """Its mounts end with it. The isolation `chroot` needs no container runtime, and leaves the network as it is."""
    storage = (f"--root={DIRECTORY}/storage", f"--runroot={DIRECTORY}/run", "--storage-driver=overlay")
    environment = os.environ | {"BUILDAH_ISOLATION": "chroot", "BUILDAH_FORMAT": "docker"}
    return call("unshare", "--mount", "buildah", *storage, *arguments, env=environment, cwd=_selkie.SOURCE)


def make_base():
    DIRECTORY.mkdir(exist_ok=True)
    if BASE in buildah("images", "--format={{.Name}}:{{.Tag}}"):
        return
    _debian.make_tree(DIRECTORY / "base", DEBIAN_13, "apt")
    container = buildah("from", "scratch").split()[-1]
    buildah("add", container, DIRECTORY / "base", "/")
    buildah("config", "--env=PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", container)
    buildah("commit", "--rm", container, BASE)


def build_dockerfile():
    """Returns the settings of the image, whose name is `selkie`."""
    make_base()
    buildah("build", "--layers", "--pull-never", "-t", "selkie", ".")
    return json.loads(buildah("inspect", "--type=image", "selkie"))["OCIv1"]["config"]


def save_dockerfile_image(path):
    build_dockerfile()
    buildah("push", "selkie", f"docker-archive:{path}:selkie:latest")


def save_release_image(path):
    call(_selkie.SOURCE / "scripts/static", "amd64")
    image = RELEASE_SCRIPT["Image"]("selkie", VERSION)
    path.write_bytes(image.finish([image.add_program("amd64")]))
