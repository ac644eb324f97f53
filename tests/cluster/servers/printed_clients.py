"""Reaches a server through the command that Hexad has printed for it, so that a case runs at any site."""
import os

from harness import attempt, run

FLAGS = {"postgres": "-XAtqc", "mariadb": "-NBe", "mysql": "-NBe", "redis": ""}


def command(served, *words):
    path = f"{served.get('bin', '/usr/bin')}:{os.environ['PATH']}"
    return ["env", f"PATH={path}", "sh", "-c", f'{served["connect"]} {FLAGS[served["engine"]]} "$@"', "sh", *words]


def ask(served, *words):
    return run(*command(served, *words))


def answers(served, *words):
    return attempt(*command(served, *words)).returncode == 0
