/** The parts of a message as seen by a program that shares no code with Sealgate: Python's email package. */
import { execFileSync } from 'node:child_process';

const PROGRAM = `
import sys, json, hashlib, email
from email import policy
def walk(part, depth):
    kind = part.get_content_type()
    row = [depth, kind] + [str(part.get(name, '')).replace('\\r\\n', '') for name in ('Content-ID', 'Content-Disposition')]
    row.append(str(part.get_param('method') or part.get_param('name') or ''))
    if part.is_multipart():
        rows.append(row)
        for one in part.get_payload(): walk(one, depth + 1)
    else:
        octets = part.get_payload(decode=True) or b''
        if kind.startswith('text/'): octets = octets.decode(part.get_content_charset('utf-8')).replace('\\r\\n', '\\n').strip().encode()
        rows.append(row + [hashlib.sha256(octets).hexdigest()[:12]])
rows = []
walk(email.message_from_bytes(sys.stdin.buffer.read(), policy=policy.compat32), 0)
print(json.dumps(rows))
`;

/** Depth, type, Content-ID, disposition, method or name, and a checksum of the content; outermost part first. */
export const partsByPython = (mail: Uint8Array): unknown[][] =>
  JSON.parse(execFileSync('python3', ['-c', PROGRAM], { input: mail }).toString()) as unknown[][];
