#!/usr/bin/env python3
"""An independent verifier for Sealgate audit exports. It implements docs/reference/audit-export.md and shares no code with the gateway.

    python3 verify-export.py log.jsonl [tsa-roots.pem]

Requires PyNaCl (Debian: python3-nacl). Given a file of root certificates, it verifies each timestamp with `openssl ts`; otherwise it
only checks that each timestamp covers this log. Exits with 0 if the export is unmodified, or with 1 and the first bad line. An export that
says what it lacks is reported as INCOMPLETE.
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


class VerificationError(Exception):
    pass


def require(condition, message):
    if not condition:
        raise VerificationError(message)


def text(value):
    require(isinstance(value, str), "expected a string")
    return value


def count(value):
    require(type(value) is int and 0 <= value < 2**53, "expected an integer from 0 to 2^53 - 1")
    return value


def decimal(value):
    require(re.fullmatch("0|[1-9][0-9]*", text(value)), "expected a decimal string")
    return int(value)


def digest(value):
    require(re.fullmatch("[0-9a-f]{64}", text(value)), "expected a SHA-256 hash in lower-case hex")
    return bytes.fromhex(value)


def base64url(value):
    raw = base64.urlsafe_b64decode(text(value) + "==")
    require(base64.urlsafe_b64encode(raw).decode().rstrip("=") == value, "expected canonical base64url")
    return raw


def payload(value):
    if isinstance(value, str):
        return value.encode()
    raw = fields(value, {"base64url": base64url})["base64url"]
    require(raw.decode(errors="replace").encode() != raw, "a valid UTF-8 payload must be written as a string")
    return raw


def keys(value):
    require(isinstance(value, dict), "expected an object of public keys")
    return {node: VerifyKey(base64url(key)) for node, key in value.items()}


def fields(value, types):
    require(isinstance(value, dict) and list(value) == list(types), "missing, unexpected or misordered fields")
    return {name: parse(value[name]) for name, parse in types.items()}


HEADER = {"format": text, "version": count, "clusterId": text, "keys": keys}
EVENT = {
    "position": decimal, "generation": count, "stream": text, "streamVersion": count, "kind": text, "schema": count,
    "atMs": count, "actor": text, "reason": text, "id": text, "node": text, "payload": payload,
    "prev": digest, "hash": digest, "signature": base64url,
}
REDACTED_EVENT = {**EVENT, "redactedBy": decimal}
HEAD = {
    "clusterId": text, "generation": count, "position": decimal, "hash": digest, "atMs": count, "node": text,
    "signature": base64url,
}
MISSING = {
    "no-majority": {"sinceMs": count}, "behind": {"count": count}, "absent-gateway": {"node": text},
    "offline-changes": {"count": count}, "pending-records": {"count": count}, "diverged-events": {"node": text, "count": count},
    "other-gateway": {"node": text, "count": count},
}


def missing(value):
    require(isinstance(value, list) and value, "expected a list that is not empty")
    return [fields(item, {"kind": text, **MISSING[item["kind"]]}) for item in value]


def to_json(value):
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def parse_line(line):
    value = json.loads(line.decode())
    canonical = to_json(value) + "\n"
    require(canonical.encode() == line, "the line is not in canonical form")
    return value


def length_prefixed(raw):
    return struct.pack(">I", len(raw)) + raw


def join_lines(*values):
    return "".join(f"{value}\n" for value in values).encode()


class Log:
    def __init__(self, header, roots):
        header = fields(header, HEADER)
        require(header["format"] == "sealgate-log-export" and header["version"] in (1, 2, 3), "unsupported format or version")
        self.version = header["version"]
        self.cluster, self.keys, self.roots = header["clusterId"], header["keys"], roots
        self.position, self.hash, self.generation = 0, bytes(32), 1
        self.unstamped = {}  # Position -> hash, for events after the last timestamped head.
        self.timestamps, self.has_ended = 0, False
        self.missing = []
        self.redacted_by = {}  # Position -> position of the last redaction event that changed it.
        self.unconfirmed = {}  # Position of a redaction event -> {position: hash of the new content}.

    def verify_record(self, line):
        require(not self.has_ended, "data after the end record")
        require(isinstance(line, dict) and len(line) == 1, "expected an object with one field")
        [(name, value)] = line.items()
        if name == "event":
            is_redacted = self.version >= 2 and "redactedBy" in value
            return self.verify_event(fields(value, REDACTED_EVENT if is_redacted else EVENT))
        require(name in ("checkpoint", "end"), "unknown record type")
        head = fields(value, {**HEAD, "missing": missing} if name == "end" and self.version == 3 else HEAD)
        self.verify_head("export" if name == "end" else "checkpoint", head)
        self.missing = head.get("missing", [])
        self.has_ended = name == "end"
        require(not (self.has_ended and self.unconfirmed), "a redacted event has no redaction event")

    def verify_signature(self, message, record):
        require(record["node"] in self.keys, "signed by an unknown node")
        self.keys[record["node"]].verify(message, record["signature"])

    def verify_event(self, event):
        require(event["position"] == self.position + 1, "event out of sequence")
        require(event["prev"] == self.hash, "prev does not match the hash of the previous event")
        canonical = struct.pack(
            ">BQIQQI", 1, event["position"], event["generation"], event["streamVersion"], event["atMs"], event["schema"]
        )
        for name in ("id", "stream", "kind", "actor", "node", "reason"):
            canonical += length_prefixed(event[name].encode())
        canonical += event["prev"] + length_prefixed(event["payload"])
        content = hashlib.sha256(canonical).digest()
        if "redactedBy" in event:
            require(event["redactedBy"] > event["position"] and event["stream"] != "redactions", "invalid redaction")
            self.redacted_by[event["position"]] = event["redactedBy"]
            self.unconfirmed.setdefault(event["redactedBy"], {})[event["position"]] = content
        else:
            require(content == event["hash"], "the event does not match its hash")
        self.verify_redactions(event)
        require(event["generation"] >= self.generation, "the event is from an older generation")
        self.verify_signature(event["hash"], event)
        if (event["stream"], event["kind"]) == ("checkpoint-stamps", "CheckpointStamped"):
            self.verify_timestamp(json.loads(event["payload"]))
        self.position, self.hash, self.generation = event["position"], event["hash"], event["generation"]
        self.unstamped[self.position] = self.hash

    def verify_redactions(self, event):
        listed = json.loads(event["payload"])["events"] if event["stream"] == "redactions" else []
        hashes = {count(entry["position"]): digest(entry["hash"]) for entry in listed}
        for position in hashes:
            require(self.redacted_by.get(position, 0) >= event["position"], f"event {position} is not redacted as recorded")
        for position, content in self.unconfirmed.pop(event["position"], {}).items():
            require(hashes.get(position) == content, f"the content of redacted event {position} is not confirmed")

    def verify_head(self, purpose, head):
        expected = (self.cluster, self.position, self.hash, self.generation)
        actual = (head["clusterId"], head["position"], head["hash"], head["generation"])
        require(actual == expected, "the signed head does not match this log")
        values = (head["clusterId"], head["generation"], head["position"], head["hash"].hex(), head["atMs"], head["node"])
        if "missing" in head:
            self.verify_signature(join_lines(f"sealgate {purpose} 2", *values, to_json(head["missing"])), head)
        else:
            self.verify_signature(join_lines(f"sealgate {purpose} 1", *values), head)

    def verify_timestamp(self, stamp):
        position, token = decimal(stamp["position"]), base64url(stamp["token"])
        require(self.unstamped.get(position) == digest(stamp["hash"]), "the timestamp refers to an unknown head")
        imprint = hashlib.sha256(join_lines("sealgate stamp 1", self.cluster, position, stamp["hash"]))
        require(imprint.digest() in token, "the timestamp does not cover this log")
        if self.roots:
            with tempfile.NamedTemporaryFile() as file:
                file.write(token)
                file.flush()
                command = ["openssl", "ts", "-verify", "-digest", imprint.hexdigest(), "-in", file.name, "-token_in"]
                result = subprocess.run(command + ["-CAfile", self.roots], capture_output=True)
            require(result.returncode == 0, "OpenSSL rejected the timestamp")
        self.unstamped = {later: value for later, value in self.unstamped.items() if later > position}
        self.timestamps += 1


def verify(path, roots=None):
    """Returns whether the file is valid, and the text to print."""
    log, number = None, 0
    with open(path, "rb") as file:
        try:
            for number, line in enumerate(file, 1):
                if log is None:
                    log = Log(parse_line(line), roots)
                else:
                    log.verify_record(parse_line(line))
            require(log is not None and log.has_ended, "the end record is missing")
        except (VerificationError, CryptoError, ValueError, KeyError, TypeError, struct.error) as error:
            return False, f"FAILED line {number}: {error}"
    report = [f"OK {log.position} events, {log.timestamps} timestamps" + ("" if roots else " (timestamp signatures not verified)")]
    report += [f"INCOMPLETE: {to_json(item)}" for item in log.missing]
    if log.redacted_by:
        report += [f"{len(log.redacted_by)} redacted events, whose content is proved only as of their erasure"]
    report += [f"signed by {node}, key {hashlib.sha256(bytes(key)).hexdigest()}" for node, key in log.keys.items()]
    return True, "\n".join(report)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        print(__doc__, file=sys.stderr)
        sys.exit(2)
    is_valid, output = verify(*sys.argv[1:])
    print(output)
    sys.exit(0 if is_valid else 1)
