/** ClamAV's INSTREAM and VERSION commands (clamd(8)). */
import type { Socket } from 'node:net';
import { ResponseReader, send } from './connection.ts';
import { classifyFinding } from './findings.ts';
import type { ScanRequest, ScanResponse } from './port.ts';

export async function scanWithClamd(socket: Socket, { body }: ScanRequest): Promise<ScanResponse> {
  let isComplete = false;
  async function* request(): AsyncIterable<Uint8Array | string> {
    yield 'zINSTREAM\0';
    for await (const chunk of body) {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(chunk.length);
      yield Buffer.concat([length, chunk]);
    }
    isComplete = true;
    yield Buffer.alloc(4); // A chunk of length zero ends the stream.
  }
  void send(socket, request());
  const reply = await new ResponseReader(socket).readLine('\0');
  if (reply === 'stream: OK' && isComplete) return { kind: 'clean' };
  if (reply.startsWith('INSTREAM size limit exceeded')) return { kind: 'unscannable', cause: 'too-large' };
  const name = /^stream: (.+) FOUND$/.exec(reply)?.[1];
  if (name) return classifyFinding(name);
  throw new Error(`unexpected response: ${reply}`);
}

/** When the signatures were published, in the scanner's time zone. NaN if it has no official signatures. */
export async function fetchClamdSignatureTime(socket: Socket): Promise<number> {
  socket.write('zVERSION\0');
  const [, , date = ''] = (await new ResponseReader(socket).readLine('\0')).split('/');
  return Date.parse(date);
}
