"""Ports on the loopback address that stay free while their node is down."""

import pathlib
import random
import socket
from collections.abc import Iterator

# A process claims ports by the block. tests/support/free_port.hpp claims the same blocks by the same names.
BLOCK = 100
BLOCKS = range(10_000, 65_500, BLOCK)


def quiet_blocks() -> list[int]:
    """Returns the blocks outside the ephemeral port range, or all blocks if there are none."""
    first, last = map(int, pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split())
    return [block for block in BLOCKS if block + BLOCK <= first or block > last] or list(BLOCKS)


def claim(block: int) -> bool:
    """Claims a block with an abstract socket until this process exits. Returns False if it is taken."""
    with socket.socket(socket.AF_UNIX) as name:
        try:
            name.bind(f"\0starling-ports-{block}")
        except OSError:
            return False
        name.detach()
    return True


def is_free(port: int) -> bool:
    try:
        with socket.create_server(("127.0.0.1", port)), socket.socket(type=socket.SOCK_DGRAM) as datagrams:
            datagrams.bind(("127.0.0.1", port))
    except OSError:
        return False
    return True


def free_ports() -> Iterator[int]:
    """Yields distinct ports that no other test or tool process receives."""
    blocks = quiet_blocks()
    random.shuffle(blocks)  # a node that outlived its test may still call the ports of its peers
    for block in filter(claim, blocks):
        yield from filter(is_free, range(block, block + BLOCK))


def free_block() -> int:
    """Returns the first of BLOCK consecutive ports, for nodes that derive theirs."""
    blocks = quiet_blocks()
    random.shuffle(blocks)
    return next(block for block in filter(claim, blocks) if all(map(is_free, range(block, block + BLOCK))))


PORTS = free_ports()
