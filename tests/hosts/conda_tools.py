"""Programs that Debian lacks, from conda-forge."""
import os
import pathlib
import shutil
import subprocess

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "hexad/tools"


class Unavailable(Exception):
    pass


def find(packages):
    """Takes {program: package}, and returns {program: path}. What is not in PATH is installed once, by micromamba."""
    paths = {}
    for program, package in packages.items():
        prefix = CACHE / package
        path = f"{os.environ['PATH']}:{prefix}/bin"
        if not shutil.which(program, path=path):
            if not shutil.which("micromamba"):
                raise Unavailable(f"install {program}, or micromamba, which gets it from conda-forge's {package}")
            subprocess.run(["timeout", "300", "micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                            "--channel", "conda-forge", package], stdin=subprocess.DEVNULL, check=False)
        paths[program] = shutil.which(program, path=path)
        if not paths[program]:
            raise Unavailable(f"micromamba could not install {package}")
    return paths
