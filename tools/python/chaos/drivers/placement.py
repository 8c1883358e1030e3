"""Maps keys to the numbers of their replicas, under a settled ring."""

from typing import NamedTuple

from starling._placement import Ring, atomic_token_of, collection_token_of, token_of


class Placement(NamedTuple):
    ring: Ring
    numbers: dict[str, int]  # of the members, by their ids

    def replicas(self, bucket: str, key: str, is_atomic: bool) -> list[int]:
        name, is_item, _ = key.partition("/")
        token_function = collection_token_of if is_item else atomic_token_of if is_atomic else token_of
        token = token_function(bucket.encode(), name.encode())
        return [self.numbers[member.id] for member in self.ring.replicas_of(token)]
