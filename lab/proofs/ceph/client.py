#!/usr/bin/python3
"""Writes numbered records to Ceph, or reads the acknowledged ones back.

Usage: ceph-client write|verify pool|cephfs

`write` logs "NUMBER START_MS END_MS" after each write that Ceph has acknowledged, and exits with an error if a write fails.
`verify` prints the number of each logged record that is missing or damaged.
"""
import hashlib
import itertools
import os
import sys
import time

import cephfs
import rados

RECORD_BYTES = 4096
PAUSE_SECONDS = 0.2


def build_record(number):
    return hashlib.shake_128(str(number).encode()).digest(RECORD_BYTES)


class Pool:
    """Stores each record as an object, which spreads the writes over all placement groups."""

    def __init__(self, cluster):
        self.pool = cluster.open_ioctx("guests")

    def write(self, name, data):
        self.pool.write_full(name, data)

    def read(self, name):
        return self.pool.read(name, 2 * RECORD_BYTES)


class FileSystem:
    """Stores each record as a new file, so that every write needs the metadata server."""

    def __init__(self, cluster):
        self.files = cephfs.LibCephFS(rados_inst=cluster)
        self.files.mount()

    def write(self, name, data):
        descriptor = self.files.open(name, os.O_CREAT | os.O_WRONLY, 0o644)
        self.files.write(descriptor, data, 0)
        self.files.fsync(descriptor, 0)
        self.files.close(descriptor)

    def read(self, name):
        descriptor = self.files.open(name, os.O_RDONLY)
        data = self.files.read(descriptor, 0, 2 * RECORD_BYTES)
        self.files.close(descriptor)
        return data

    def unmount(self):
        self.files.shutdown()


def write_forever(store, log_path):
    with open(log_path, "w", buffering=1) as log:
        for number in itertools.count():
            start_ms = time.time_ns() // 1_000_000
            store.write(f"record-{number}", build_record(number))
            log.write(f"{number} {start_ms} {time.time_ns() // 1_000_000}\n")
            time.sleep(PAUSE_SECONDS)


def print_lost_records(store, numbers):
    for number in numbers:
        try:
            if store.read(f"record-{number}") != build_record(number):
                print(f"{number} is damaged")
        except (rados.ObjectNotFound, cephfs.ObjectNotFound):
            print(f"{number} is missing")


def main(action, target):
    log_path = f"/var/log/proxroll-lab/writes-{target}.log"
    with rados.Rados(conffile="/etc/ceph/ceph.conf") as cluster:
        store = Pool(cluster) if target == "pool" else FileSystem(cluster)
        if action == "write":
            write_forever(store, log_path)
        with open(log_path) as log:
            print_lost_records(store, [int(line.split()[0]) for line in log.readlines()])
        if target == "cephfs":
            store.unmount()


main(*sys.argv[1:])
