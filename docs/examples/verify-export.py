#!/usr/bin/env python3
"""An independent verifier for Sealgate audit exports. It implements docs/reference/audit-export.md and shares no code with the gateway.

    python3 verify-export.py log.jsonl [clock-root.pem]

Requires PyNaCl (Debian: python3-nacl). Given a file of root certificates, it verifies each timestamp with `openssl ts`; otherwise it
only checks that each timestamp covers this log. Exits with 0 if the export is complete and unmodified, or with 1 and the first bad line.
"""
import base64
import hashlib
import json
import re
import struct
import subprocess
import sys
import tempfile

from nacl.exceptions import CryptoError
from nacl.signing import VerifyKey


class Wrong(Exception):
    pass


def need(holds, problem):
    if not holds:
        raise Wrong(problem)


def text(value):
    need(isinstance(value, str), "is no text")
    return value


def count(value):
    need(type(value) is int and 0 <= value < 2**53, "is no count")
    return value


def decimal(value):
    need(re.fullmatch("0|[1-9][0-9]*", text(value)), "is no decimal")
    return int(value)


def digest(value):
    need(re.fullmatch("[0-9a-f]{64}", text(value)), "is no hash")
    return bytes.fromhex(value)


def octets(value):
    raw = base64.urlsafe_b64decode(text(value) + "==")
    need(base64.urlsafe_b64encode(raw).decode().rstrip("=") == value, "is no base64url")
    return raw


def payload(value):
    if isinstance(value, str):
        return value.encode()
    raw = fields(value, {"base64url": octets})["base64url"]
    need(raw.decode(errors="replace").encode() != raw, "has a payload of UTF-8 that is not written as text")
    return raw


def keys(value):
    need(isinstance(value, dict), "has no keys")
    return {node: VerifyKey(octets(key)) for node, key in value.items()}


def fields(value, types):
    need(isinstance(value, dict) and list(value) == list(types), "has other fields")
    return {name: read(value[name]) for name, read in types.items()}


HEADER = {"format": text, "version": count, "clusterId": text, "keys": keys}
EVENT = {
    "position": decimal, "generation": count, "stream": text, "streamVersion": count, "kind": text, "schema": count,
    "atMs": count, "actor": text, "reason": text, "id": text, "node": text, "payload": payload,
    "prev": digest, "hash": digest, "signature": octets,
}
HEAD = {
    "clusterId": text, "generation": count, "position": decimal, "hash": digest, "atMs": count, "node": text,
    "signature": octets,
}


def parsed(line):
    value = json.loads(line.decode())
    again = json.dumps(value, ensure_ascii=False, separators=(",", ":")) + "\n"
    need(again.encode() == line, "is not written in the one way")
    return value


def sized(raw):
    return struct.pack(">I", len(raw)) + raw


def lines(*values):
    return "".join(f"{value}\n" for value in values).encode()


class Log:
    def __init__(self, header, roots):
        header = fields(header, HEADER)
        need((header["format"], header["version"]) == ("sealgate-log-export", 1), "is of another format")
        self.cluster, self.keys, self.roots = header["clusterId"], header["keys"], roots
        self.position, self.hash, self.generation = 0, bytes(32), 1
        self.unstamped = {}  # Position -> hash, for events after the last timestamped head.
        self.stamps, self.has_ended = 0, False

    def take(self, line):
        need(not self.has_ended, "follows the end")
        need(isinstance(line, dict) and len(line) == 1, "is no line of an export")
        [(name, value)] = line.items()
        if name == "event":
            return self.event(fields(value, EVENT))
        need(name in ("checkpoint", "end"), "is no line of an export")
        self.head("export" if name == "end" else "checkpoint", fields(value, HEAD))
        self.has_ended = name == "end"

    def signed(self, message, by):
        need(by["node"] in self.keys, "is signed by nobody who is known")
        self.keys[by["node"]].verify(message, by["signature"])

    def event(self, e):
        need(e["position"] == self.position + 1, "is not the next event")
        need(e["prev"] == self.hash, "does not follow the event before it")
        canonical = struct.pack(">BQIQQI", 1, e["position"], e["generation"], e["streamVersion"], e["atMs"], e["schema"])
        for name in ("id", "stream", "kind", "actor", "node", "reason"):
            canonical += sized(e[name].encode())
        canonical += e["prev"] + sized(e["payload"])
        need(hashlib.sha256(canonical).digest() == e["hash"], "does not have its hash")
        need(e["generation"] >= self.generation, "is of an older generation")
        self.signed(e["hash"], e)
        if (e["stream"], e["kind"]) == ("checkpoint-stamps", "CheckpointStamped"):
            self.stamp(json.loads(e["payload"]))
        self.position, self.hash, self.generation = e["position"], e["hash"], e["generation"]
        self.unstamped[self.position] = self.hash

    def head(self, purpose, h):
        ours = (self.cluster, self.position, self.hash, self.generation)
        need((h["clusterId"], h["position"], h["hash"], h["generation"]) == ours, "is not the head of this log")
        said = (h["clusterId"], h["generation"], h["position"], h["hash"].hex(), h["atMs"], h["node"])
        self.signed(lines(f"sealgate {purpose} 1", *said), h)

    def stamp(self, s):
        position, token = decimal(s["position"]), octets(s["token"])
        need(self.unstamped.get(position) == digest(s["hash"]), "stamps a head that this log never had")
        imprint = hashlib.sha256(lines("sealgate stamp 1", self.cluster, position, s["hash"]))
        need(imprint.digest() in token, "has a time stamp that is not over this log")
        if self.roots:
            with tempfile.NamedTemporaryFile() as file:
                file.write(token)
                file.flush()
                check = ["openssl", "ts", "-verify", "-digest", imprint.hexdigest(), "-in", file.name, "-token_in"]
                done = subprocess.run(check + ["-CAfile", self.roots], capture_output=True)
            need(done.returncode == 0, "has a time stamp that OpenSSL does not accept")
        self.unstamped = {at: known for at, known in self.unstamped.items() if at > position}
        self.stamps += 1


def verify(path, roots=None):
    """Returns whether the file is valid, and the text to print."""
    log, number = None, 0
    with open(path, "rb") as file:
        try:
            for number, line in enumerate(file, 1):
                if log is None:
                    log = Log(parsed(line), roots)
                else:
                    log.take(parsed(line))
            need(log is not None and log.has_ended, "is the last one, but not the end")
        except (Wrong, CryptoError, ValueError, KeyError, TypeError, struct.error) as problem:
            return False, f"WRONG line {number}: {problem}"
    told = [f"OK {log.position} events, {log.stamps} time stamps" + ("" if roots else " (their signatures were not checked)")]
    told += [f"signed by {node}, key {hashlib.sha256(bytes(key)).hexdigest()}" for node, key in log.keys.items()]
    return True, "\n".join(told)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        print(__doc__, file=sys.stderr)
        sys.exit(2)
    is_right, words = verify(*sys.argv[1:])
    print(words)
    sys.exit(0 if is_right else 1)
