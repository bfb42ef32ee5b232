"""Runs `docker`, and builds images from files that exist already. The engine must run on this machine."""
import io
import os
import re
import subprocess
import tarfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# The program brings its libraries, apart from glibc. The user is that of deploy/image.
NODE_DOCKERFILE = """FROM debian:12-slim
RUN apt-get update && apt-get install -y --no-install-recommends curl \\
 && useradd --uid 10001 muster && install -d -o muster /var/lib/muster
COPY lib /usr/local/lib
COPY musterd /usr/local/bin/
RUN ldconfig && musterd --version
USER muster
"""


def docker(*words: str, stdin: bytes = b"") -> str:
    """Returns the output. Ends the program if the command fails."""
    try:
        done = subprocess.run(["docker", *words], input=stdin, capture_output=True, check=False)
    except FileNotFoundError:
        raise SystemExit("This needs a container engine, but there is no program `docker`.") from None
    if done.returncode:
        raise SystemExit(f"docker {' '.join(words)} has failed:\n{(done.stdout + done.stderr).decode()}")
    return done.stdout.decode().strip()


def build_image(tag: str, dockerfile: str, files: dict[str, Path]) -> None:
    """`files` has files and folders by their names in the build context."""
    context = io.BytesIO()
    with tarfile.open(fileobj=context, mode="w", dereference=True) as archive:
        entry = tarfile.TarInfo("Dockerfile")
        entry.size = len(dockerfile.encode())
        archive.addfile(entry, io.BytesIO(dockerfile.encode()))
        for name, path in files.items():
            archive.add(path, name)
    docker("build", "--tag", tag, "-", stdin=context.getvalue())


def build_node_image(tag: str) -> None:
    """Packs the daemon that MUSTERD names, or else that of the release build."""
    program = Path(os.environ.get("MUSTERD") or ROOT / "build/release/bin/musterd")
    if not program.is_file():
        raise SystemExit(f"There is no program {program}. Build it, or set MUSTERD.")
    needed = subprocess.check_output(["ldd", program], text=True)
    if missing := re.findall(r"(\S+) => not found", needed):
        raise SystemExit(f"{program} needs libraries that this machine lacks: {', '.join(missing)}")
    libraries = re.findall(r"(\S+) => (/\S+)", needed)
    files = {f"lib/{name}": Path(path) for name, path in libraries if not re.match(r"lib[cm]\.so", name)}
    build_image(tag, NODE_DOCKERFILE, {"musterd": program, **files})
