"""A session store for gunicorn_test.py. The client is created and used on import, before gunicorn forks."""

import os

import flask
import starling

app = flask.Flask(__name__)
store = starling.Client(os.environ["NODES"].split(), timeout=60)
store.get("warm-up")


@app.route("/<key>", methods=["GET", "PUT", "DELETE"])
def session(key: str) -> bytes:
    if flask.request.method == "GET":
        return b" ".join([b"done", *store.read(key).values])
    if flask.request.method == "PUT":
        store[key] = flask.request.get_data()
    else:
        store.delete(key)
    return b"done"


@app.route("/impatient/<key>")
def impatient(key: str) -> bytes:
    """Reads until a gevent timeout interrupts the client that other requests are using."""
    import gevent

    with gevent.Timeout(0.002, False):
        while True:
            store.get(key)
    return b"done"
