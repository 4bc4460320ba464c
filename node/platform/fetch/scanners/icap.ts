/** ICAP (RFC 3507). The message is presented as the body of an HTTP response, which is what virus scanners expect. */
import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Scanner } from '#node/platform/config/scan-settings.ts';
import { ResponseReader, send } from './connection.ts';
import { classifyFinding } from './findings.ts';
import type { ScanRequest, ScanResponse } from './port.ts';

const HEADER_LINES_MAX = 200;
const HTTP_REQUEST = 'GET /message.eml HTTP/1.1\r\nHost: sealgate.invalid\r\n\r\n';
/** For a scanner that replaces the content without naming a virus. */
const BLOCKED: ScanResponse = { kind: 'infected', virus: 'blocked by the ICAP server' };

export async function scanWithIcap(
  socket: Socket,
  { body, sizeBytes }: ScanRequest,
  { server = '' }: Scanner,
): Promise<ScanResponse> {
  const url = new URL(server);
  const httpResponse = `HTTP/1.1 200 OK\r\nContent-Type: message/rfc822\r\nContent-Length: ${sizeBytes}\r\n\r\n`;
  const sentHash = createHash('sha256');
  let sentDigest: string | null = null;
  async function* request(): AsyncIterable<Uint8Array | string> {
    yield [
      `RESPMOD icap://${url.host}${url.pathname}${url.search} ICAP/1.0`,
      `Host: ${url.host}`,
      'Allow: 204',
      'Connection: close',
      `Encapsulated: req-hdr=0, res-hdr=${HTTP_REQUEST.length}, res-body=${HTTP_REQUEST.length + httpResponse.length}`,
      '',
      HTTP_REQUEST + httpResponse,
    ].join('\r\n');
    for await (const chunk of body) {
      sentHash.update(chunk);
      yield Buffer.concat([Buffer.from(`${chunk.length.toString(16)}\r\n`), chunk, Buffer.from('\r\n')]);
    }
    sentDigest = sentHash.digest('hex');
    yield '0\r\n\r\n';
  }
  void send(socket, request());

  const reader = new ResponseReader(socket);
  let head = await readHead(reader);
  if (head.status === 100) head = await readHead(reader);
  const name = findThreat(head.text);
  if (name !== null) return classifyFinding(name);
  // A server that answers before the end of the message has skipped it, usually for its size.
  if (head.status === 204)
    return sentDigest === null ? { kind: 'unscannable', cause: 'skipped' } : { kind: 'clean' };
  if (head.status !== 200) throw new Error(`unexpected response: ${head.text.split('\n')[0]}`);

  const sections = /^Encapsulated:(.*)$/im.exec(head.text)?.[1] ?? '';
  if (sections.includes('req-hdr')) await readHead(reader);
  if (!sections.includes('res-hdr')) throw new Error('the response has no result');
  const { status } = await readHead(reader);
  if (status >= 500) throw new Error(`the server replaced the message with an error page (${status})`);
  if (status !== 200 || !sections.includes('res-body')) return BLOCKED;
  // Without 204, a clean message is returned as it was sent.
  return (await hashChunkedBody(reader)) === sentDigest ? { kind: 'clean' } : BLOCKED;
}

async function readHead(reader: ResponseReader): Promise<{ status: number; text: string }> {
  const lines: string[] = [];
  for (let line = await reader.readLine(); line !== ''; line = await reader.readLine()) {
    lines.push(line);
    if (lines.length > HEADER_LINES_MAX) throw new Error('the response is too long');
  }
  return {
    status: Number(/^(?:ICAP|HTTP)\/1\.\d (\d{3})/.exec(lines[0] ?? '')?.[1]),
    text: lines.join('\n'),
  };
}

/** The fields of draft-stecher-icap-subid, and of vendors. X-Violations-Found has a count, a file name and then the threat. */
const THREAT_FIELDS = [
  /^X-Infection-Found:.*?Threat=([^;\n]*)/im,
  /^X-Virus-(?:ID|Name): *(\S.*)/im,
  /^X-Violations-Found: *[1-9]\d* *\n[ \t].*\n[ \t](.*)/im,
  /^X-(?:Infection-Found:|Violations-Found: *[1-9])()/im,
];

function findThreat(head: string): string | null {
  const [name] = THREAT_FIELDS.flatMap((field) => field.exec(head)?.[1]?.trim() ?? []);
  return name === undefined || /^no threats$/i.test(name) ? null : name;
}

async function hashChunkedBody(reader: ResponseReader): Promise<string> {
  const hash = createHash('sha256');
  for (;;) {
    const size = Number.parseInt(await reader.readLine(), 16);
    if (size === 0) return hash.digest('hex');
    if (!(size > 0)) throw new Error('the response is malformed');
    for await (const chunk of reader.readBytes(size)) hash.update(chunk);
    await reader.readLine();
  }
}
