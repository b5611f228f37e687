"""The hash that only compiled modules can call, through a module compiled for this test."""

import random
from types import ModuleType

import pytest
import xxhash

from tests.support.compiled import compiled
from tests.support.seed import SEED

SOURCE = """
from libc.stdint cimport uint64_t
from amfast._ext.codec.xxh64 cimport xxh64, xxh64_with

def digest(bytes data, uint64_t seed):
    cdef const unsigned char* start = data
    return xxh64(start if len(data) else NULL, len(data), seed)

def digest_with(bytearray data, uint64_t seed, uint64_t factor):
    cdef const unsigned char* start = data
    return xxh64_with(start, len(data), seed, factor)
"""
"""It has no memory views, because their support code takes many times as long to compile as the rest."""


@pytest.fixture(scope="module")
def calls() -> ModuleType:
    return compiled("calls_xxh64", SOURCE)


def test_the_hash_is_that_of_the_xxhash_package(calls: ModuleType) -> None:
    rng = random.Random(SEED)
    for size in (*range(200), 1000, 4097):
        data, seed = rng.randbytes(size), rng.getrandbits(64)
        assert calls.digest(data, seed) == xxhash.xxh64_intdigest(data, seed), (SEED, size)


def test_every_bit_counts_whatever_the_factor(calls: ModuleType) -> None:
    rng = random.Random(SEED)
    for size in (1, 3, 4, 8, 31, 32, 33, 75):
        data, seed, factor = bytearray(rng.randbytes(size)), rng.getrandbits(64), rng.getrandbits(64) | 1
        hashes = {calls.digest_with(data, seed, factor)}
        for bit in range(8 * size):
            data[bit // 8] ^= 1 << bit % 8
            hashes.add(calls.digest_with(data, seed, factor))
            data[bit // 8] ^= 1 << bit % 8
        assert len(hashes) == 8 * size + 1, (SEED, size)
