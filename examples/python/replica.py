"""A replica that elects its leader with an advisory lock, and publishes the gauge.

It needs psycopg 3, prometheus_client, and a direct connection to PostgreSQL 14 or newer. Give the exporter
LEADER_EXPORTER_KEY=42 and LEADER_EXPORTER_CHECK_INTERVAL=5s.
"""

import logging
import os
import signal
import socket
import sys
import threading
import time

import psycopg
from prometheus_client import Gauge, start_http_server

KEY = 42  # choose a number that no other service in your database uses
INTERVAL = 5.0  # seconds between two checks, and the time limit of each


class Election:
    def __init__(self, dsn: str, name: str) -> None:
        self.dsn, self.name = dsn, name
        self.leads_until = 0.0

    def leads(self) -> bool:
        """Each check counts for two intervals, so a replica that was frozen does not wake up as the leader."""
        return time.monotonic() < self.leads_until

    def run(self) -> None:
        while True:
            try:
                # The lock belongs to the session, so use no pool. Insist on the primary: a standby grants locks too.
                with psycopg.connect(self.dsn, autocommit=True, application_name=self.name, connect_timeout=5,
                                     target_session_attrs="read-write") as conn:
                    self.campaign(conn)
            except (psycopg.Error, OSError) as error:
                logging.warning("no connection for the election: %s", error)
            time.sleep(INTERVAL)

    def campaign(self, conn: psycopg.Connection[tuple[object, ...]]) -> None:
        # If this process freezes or its machine fails, the server ends the session, which frees the lock.
        ask(conn, "SELECT set_config('idle_session_timeout', %s, false) <> ''", f"{4 * INTERVAL}s")
        while not ask(conn, "SELECT pg_try_advisory_lock(%s)", KEY):
            time.sleep(INTERVAL)
        logging.info("this replica has the lock")
        try:
            while True:  # The lock lasts as long as the session. Taking it again would only stack it.
                asked = time.monotonic()
                ask(conn, "SELECT true")
                self.leads_until = asked + 2 * INTERVAL
                time.sleep(INTERVAL)
        finally:
            self.leads_until = 0.0


def ask(conn: psycopg.Connection[tuple[object, ...]], query: str, *values: object) -> bool:
    """Returns the query's boolean result. Without an answer in time, it cuts the connection, and the query fails."""
    with socket.socket(fileno=os.dup(conn.fileno())) as line:
        alarm = threading.Timer(INTERVAL, line.shutdown, [socket.SHUT_RDWR])
        alarm.start()
        try:
            return conn.execute(query, values).fetchone() == (True,)
        finally:
            alarm.cancel()


def main() -> None:
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # the lock ends with the process
    election = Election(os.environ["DATABASE_URL"], os.environ.get("REPLICA", socket.gethostname()))
    Gauge("plexsphere_background_leader", "1 while this replica leads, else 0.").set_function(election.leads)
    host, _, port = os.environ.get("ADDRESS", "localhost:8081").rpartition(":")
    start_http_server(int(port), host or "0.0.0.0")
    threading.Thread(target=election.run, daemon=True).start()
    while True:  # An exception in the work ends the process, so that another replica takes over.
        if election.leads():
            logging.info("working")  # Do one step of your work here. Give it a time limit, and make it safe to repeat.
        time.sleep(INTERVAL / 5)


if __name__ == "__main__":
    main()
