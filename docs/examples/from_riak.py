"""Prints a Riak bucket for `kvcli import`. Usage: from_riak.py http://HOST:8098/types/TYPE/buckets/NAME NEW_NAME"""

import base64
import email
import email.message
import json
import sys
import urllib.error
import urllib.parse
import urllib.request

VALUE_MAX = 8 << 20


def encoded(data: bytes) -> dict[str, str]:
    return {"base64": base64.b64encode(data).decode()}


def siblings(url: str) -> list[tuple[email.message.Message, bytes]]:
    """Returns the headers and value of each live sibling."""
    request = urllib.request.Request(f"{url}?r=all", headers={"Accept": "multipart/mixed, */*;q=0.5"})
    try:
        with urllib.request.urlopen(request) as response:
            return [(response.headers, response.read())]
    except urllib.error.HTTPError as response:
        if response.code == 404:  # listings include deleted keys
            return []
        if response.code != 300:
            raise
        parts = (b"\r\n" + response.read()).split(f"\r\n--{response.headers.get_boundary()}".encode())[1:-1]
    if not parts:
        sys.exit(f"{url} has siblings, but the response is not multipart")
    split = (part.split(b"\r\n\r\n", 1) for part in parts)
    found = [(email.message_from_bytes(head.lstrip()), value) for head, value in split]
    return [(headers, value) for headers, value in found if "X-Riak-Deleted" not in headers]


def main(url: str, bucket: str) -> None:
    with urllib.request.urlopen(f"{url}/keys?keys=true") as response:
        keys = json.load(response)["keys"]
    for key in keys:
        found = sorted(siblings(f"{url}/keys/{urllib.parse.quote(key, safe='')}"), key=lambda one: len(one[1]))
        if not found:
            continue
        small = [value for _, value in found if len(value) <= VALUE_MAX]
        large = [value for _, value in found if len(value) > VALUE_MAX]
        print(json.dumps({"bucket": bucket, "key": key, "values": list(map(encoded, small)),
                          "large": list(map(len, large)),
                          "content_types": [headers.get("Content-Type", "") for headers, _ in found]}))
        for value in large:
            for start in range(0, len(value), 1 << 20):
                print(json.dumps({"piece": encoded(value[start:start + (1 << 20)])}))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
