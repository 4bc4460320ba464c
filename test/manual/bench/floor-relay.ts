/**
 * The floor: a relay that does only the unavoidable work of this design, as bare Node calls in one process.
 *
 * It receives a message, writes it sealed and syncs it before the 250 reply, reads it back, protects or decrypts it,
 * writes and syncs the second sealed file, reads that back and sends it. It has no MIME, ASN.1, rules, certificates,
 * traces or calls between processes. The local part of the envelope sender names the work (floor-work.ts).
 */
import { createCipheriv, createDecipheriv, createSecretKey, randomBytes } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';
import { open, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { type BareConnection, bareConnection, bareServer, type Envelope } from './bare-smtp.ts';
import { FLOOR_WORK } from './floor-work.ts';

const [folder, sinkPort] = process.argv.slice(2) as [string, string];
const KEY = createSecretKey(randomBytes(32));
const block = Buffer.allocUnsafeSlow(64 * 1024);
const folderHandle = await open(folder, 'r');
const idle: BareConnection[] = [];
let files = 0;

interface Sealed {
  readonly path: string;
  readonly nonce: Buffer;
  readonly tag: Buffer;
}

async function seal(pieces: Iterable<Buffer>): Promise<Sealed> {
  const path = join(folder, String(files++));
  const nonce = randomBytes(12);
  const cipher = createCipheriv('aes-256-gcm', KEY, nonce);
  const file = await open(path, 'wx');
  await file.writev(Array.from(pieces, (piece) => cipher.update(piece)));
  await file.datasync();
  await Promise.all([file.close(), folderHandle.sync()]);
  cipher.final();
  return { path, nonce, tag: cipher.getAuthTag() };
}

function* unseal({ path, nonce, tag }: Sealed): Generator<Buffer> {
  const decipher = createDecipheriv('aes-256-gcm', KEY, nonce).setAuthTag(tag);
  const fd = openSync(path, 'r');
  for (let bytes = readSync(fd, block); bytes > 0; bytes = readSync(fd, block))
    yield decipher.update(block.subarray(0, bytes));
  closeSync(fd);
  decipher.final();
}

async function relay(envelope: Envelope, spooled: Sealed): Promise<void> {
  const queued = await seal(FLOOR_WORK[envelope.from.split('@')[0]!]!(unseal(spooled)));
  await unlink(spooled.path);
  const connection = idle.pop() ?? (await bareConnection(Number(sinkPort)));
  await connection.send(envelope, unseal(queued));
  idle.push(connection);
  await unlink(queued.path);
}

const { port } = await bareServer(async (envelope, pieces) => void relay(envelope, await seal(pieces)));
process.once('disconnect', () => process.exit()).send!(port);
