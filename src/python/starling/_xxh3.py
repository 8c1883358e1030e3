"""XXH3_64bits of xxHash, with seed 0: the hash by which keys are placed on the ring."""

from __future__ import annotations

from struct import unpack_from
from typing import List

_MASK = (1 << 64) - 1
_PRIME32_1, _PRIME32_2, _PRIME32_3 = 0x9E3779B1, 0x85EBCA77, 0xC2B2AE3D
_PRIME64_1, _PRIME64_2, _PRIME64_3 = 0x9E3779B185EBCA87, 0xC2B2AE3D27D4EB4F, 0x165667B19E3779F9
_PRIME64_4, _PRIME64_5 = 0x85EBCA77C2B2AE63, 0x27D4EB2F165667C5
_MX1, _MX2 = 0x165667919E3779F9, 0x9FB21C651E98DF25

_SECRET = bytes.fromhex(
    "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221"
    "b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
    "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb"
    "170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e"
)
# The integers at every byte offset of the secret, precomputed.
_KEY: List[int] = [unpack_from("<Q", _SECRET, at)[0] for at in range(len(_SECRET) - 7)]


def _fold(left: int, right: int) -> int:
    product = left * right
    return (product & _MASK) ^ (product >> 64)


def _avalanche(h: int) -> int:
    h = ((h ^ (h >> 37)) * _MX1) & _MASK
    return h ^ (h >> 32)


def _mix16(data: bytes, at: int, key: int) -> int:
    low, high = unpack_from("<QQ", data, at)
    return _fold(low ^ _KEY[key], high ^ _KEY[key + 8])


def _up_to_16(data: bytes, size: int) -> int:
    if size > 8:
        low: int = unpack_from("<Q", data)[0] ^ _KEY[24] ^ _KEY[32]
        high: int = unpack_from("<Q", data, size - 8)[0] ^ _KEY[40] ^ _KEY[48]
        swapped = int.from_bytes(low.to_bytes(8, "little"), "big")
        return _avalanche((size + swapped + high + _fold(low, high)) & _MASK)
    if size > 3:
        first, last = unpack_from("<I", data)[0], unpack_from("<I", data, size - 4)[0]
        h: int = (last + (first << 32)) ^ _KEY[8] ^ _KEY[16]
        h ^= ((h << 49 | h >> 15) ^ (h << 24 | h >> 40)) & _MASK
        h = (h * _MX2) & _MASK
        h ^= (h >> 35) + size
        h = (h * _MX2) & _MASK
        return h ^ (h >> 28)
    if size > 0:
        h = data[0] << 16 | data[size >> 1] << 24 | data[-1] | size << 8
        h ^= (_KEY[0] ^ _KEY[4]) & 0xFFFFFFFF
    else:
        h = _KEY[56] ^ _KEY[64]
    h = ((h ^ (h >> 33)) * _PRIME64_2) & _MASK
    h = ((h ^ (h >> 29)) * _PRIME64_3) & _MASK
    return h ^ (h >> 32)


def _up_to_240(data: bytes, size: int) -> int:
    acc = size * _PRIME64_1
    if size <= 128:
        for i in range((size - 1) // 32, -1, -1):
            acc += _mix16(data, 16 * i, 32 * i) + _mix16(data, size - 16 * (i + 1), 32 * i + 16)
        return _avalanche(acc & _MASK)
    for i in range(8):
        acc += _mix16(data, 16 * i, 16 * i)
    acc = _avalanche(acc & _MASK)
    for i in range(8, size // 16):
        acc += _mix16(data, 16 * i, 16 * (i - 8) + 3)
    return _avalanche((acc + _mix16(data, size - 16, 119)) & _MASK)


def _long(data: bytes, size: int) -> int:
    acc = [_PRIME32_3, _PRIME64_1, _PRIME64_2, _PRIME64_3, _PRIME64_4, _PRIME32_2, _PRIME64_5, _PRIME32_1]

    def take_stripe(at: int, key: int) -> None:
        for i, word in enumerate(unpack_from("<8Q", data, at)):
            keyed = word ^ _KEY[key + 8 * i]
            acc[i ^ 1] += word
            acc[i] = (acc[i] + (keyed & 0xFFFFFFFF) * (keyed >> 32)) & _MASK

    for stripe in range((size - 1) // 64):
        take_stripe(64 * stripe, 8 * (stripe % 16))
        if stripe % 16 == 15:
            for i, one in enumerate(acc):
                one &= _MASK
                acc[i] = ((one ^ (one >> 47) ^ _KEY[128 + 8 * i]) * _PRIME32_1) & _MASK
    take_stripe(size - 64, 121)
    h = size * _PRIME64_1
    for i in range(0, 8, 2):
        h += _fold((acc[i] & _MASK) ^ _KEY[11 + 8 * i], (acc[i + 1] & _MASK) ^ _KEY[19 + 8 * i])
    return _avalanche(h & _MASK)


def xxh3_64(data: bytes) -> int:
    size = len(data)
    if size <= 16:
        return _up_to_16(data, size)
    return _up_to_240(data, size) if size <= 240 else _long(data, size)
