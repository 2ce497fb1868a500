"""Counts on a Coppice node and follows the counter: python3 main.py DATA_DIRECTORY"""

import sys
import threading
from datetime import datetime, timezone

from coppice import Client, CoppiceError

ROUNDS = 5


def count(data: str) -> None:
    client = Client.of_directory(data)
    for _ in range(ROUNDS):
        client.increment("python/visits")


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    data = sys.argv[1]
    client = Client.of_directory(data)
    client.increment("python/visits", 10)
    start = client.value("python/visits")
    print(f"visits: {start}")

    # A second thread counts while this one follows the counter.
    writer = threading.Thread(target=count, args=(data,))
    for digest, value in client.watch("python/visits"):
        if not writer.is_alive() and value == start:
            writer.start()
        if value == start + ROUNDS:
            print(f"visits: {value}, digest {digest}")
            break
    writer.join()

    client.perform(
        "python/words",
        {"path": ["words", {"key": "hello", "type": "gcounter"}], "op": "increment", "args": [2]},
        {"path": [{"key": "language", "type": "lww"}], "op": "set", "args": ["Python"]},
        type="struct",
        ack="sync",
    )
    print(f"words: {client.value('python/words', 'words')}")
    print(f"groups: {', '.join(group['id'] for group in client.groups('python/'))}")

    print(f"events, by a view: {client.view('domain_sizes', ['python', 'nothing'])}")

    with client.session() as session:
        client.view("calls", session=session)
        print(f"calls in this session: {client.view('calls', session=session)}")

    given = [2**64, float("-inf"), b"\x00\xff", datetime(2026, 1, 31, 12, tzinfo=timezone.utc), {"$date": "no date"}]
    client.perform("python/value", {"op": "set", "args": [given]}, type="lww")
    print(f"a value comes back as it was given: {client.value('python/value') == given}")

    # The watch begins before the group is written, and then gets only the key that changes.
    flags = iter(["search", "dark"])
    for event, body in client.changes(prefix="python/flags/"):
        if event == "change":
            print(f"changed in {body['id']}: {body['changes']}")
            break
        if event in ("ready", "value"):
            client.perform("python/flags/web", {"op": "set", "args": [next(flags), True]}, type="lwwmap")

    try:
        Client.of_directory(data, "token.read").increment("python/visits")
    except CoppiceError as error:
        print(f"with the token for reading: {error.code}")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (ConnectionError, CoppiceError) as error:
        sys.exit(f"error: {error}")
