"""Maps keys to the numbers of their replicas, under a settled ring."""

from typing import NamedTuple

from starling._placement import Ring, atomic_token_of, token_of


class Placement(NamedTuple):
    ring: Ring
    numbers: dict[str, int]  # of the members, by their ids

    def replicas(self, bucket: str, key: str, is_atomic: bool) -> list[int]:
        token = (atomic_token_of if is_atomic else token_of)(bucket.encode(), key.encode())
        return [self.numbers[member.id] for member in self.ring.replicas_of(token)]
