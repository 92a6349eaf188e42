"""Sends requests to a web server until its standard input ends: _load.py HOST PER_SECOND [--reconnect]

Prints a line when it has begun. At the end, it prints how many were answered by whom, as JSON, and what went wrong."""

import collections
import http.client
import json
import sys
import threading
import time

CONNECTIONS = 20


def get(connection):
    """A reload of nginx closes idle connections. With --reconnect, open a new one then, as browsers and curl do."""
    may_reconnect = "--reconnect" in sys.argv and connection.sock is not None
    try:
        connection.request("GET", "/")
        return connection.getresponse()
    except ConnectionError:
        if not may_reconnect:
            raise
    connection.close()
    return get(connection)


def send(host, pause, ended, results):
    """Send over a connection that stays open, as browsers do, and over a new one after each tenth request."""
    connection = http.client.HTTPConnection(host, timeout=60)
    due = time.monotonic()
    while not ended.is_set():
        try:
            response = get(connection)
            text = response.read().decode().strip()
            results.append(text if response.status == 200 else f"{response.status} {time.time():.2f}")
        except (OSError, http.client.HTTPException) as error:
            results.append(f"{error!r} {time.time():.2f}")
            connection.close()
        if len(results) % 10 == 0:
            connection.close()
        due += pause
        ended.wait(max(0, due - time.monotonic()))


def main():
    host, per_second = sys.argv[1], int(sys.argv[2])
    ended = threading.Event()
    results = []
    threads = [
        threading.Thread(target=send, args=(host, CONNECTIONS / per_second, ended, results)) for _ in range(CONNECTIONS)
    ]
    for thread in threads:
        thread.start()
    print("sending", flush=True)
    sys.stdin.read()
    ended.set()
    for thread in threads:
        thread.join()
    print(json.dumps(collections.Counter(results)))


main()
