"""PostgreSQL clients that run transactions until they are stopped, and record every error."""
import contextlib
import threading
import time

import psycopg2

from harness import PATIENCE_S, wait_for


class Load:
    """Each address gets `sessions` clients that stay connected, and one that connects for each transaction."""

    def __init__(self, statements, sessions=2):
        self.errors = []
        self.stopped = threading.Event()
        clients = [(conninfo, sql, index < sessions)
                   for conninfo, sql in statements.items() for index in range(sessions + 1)]
        self.commits = [0] * len(clients)
        self.threads = [threading.Thread(target=self.run, args=(index, *client), daemon=True)
                        for index, client in enumerate(clients)]

    def run(self, index, conninfo, sql, stays):
        try:
            while not self.stopped.is_set():
                with contextlib.closing(psycopg2.connect(conninfo)) as connection:
                    while not self.stopped.wait(0.02 if stays else 0.1):
                        connection.cursor().execute(sql)
                        time.sleep(0.02)  # so that a stop finds open transactions
                        connection.commit()
                        self.commits[index] += 1
                        if not stays:
                            break
        except psycopg2.Error as error:
            self.errors.append(f"{conninfo}: {error}")

    def wait_for_commits(self):
        """Until every client has committed a transaction that began after this call."""
        before = list(self.commits)
        wait_for("commits", lambda: self.errors or all(now >= then + 2 for now, then in zip(self.commits, before)),
                 interval_s=0.05, explain=lambda: f"a client is stuck: {before} -> {self.commits}")
        assert not self.errors, self.errors

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.wait_for_commits()
        return self

    def __exit__(self, failure, *_):
        try:
            if not failure:
                self.wait_for_commits()
        finally:
            self.stopped.set()
        for thread in self.threads:
            thread.join(PATIENCE_S)
