/**
 * Reserves loopback ports for servers that a test starts later, stops and restarts.
 *
 * They lie below the kernel's ephemeral range (`ip_local_port_range`), where any process might take them before the
 * second start. Test files run in parallel, so each port is reserved with a file that names its process.
 */
import { randomInt } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const FIRST = 20_000;
const LAST = 32_000;
const FOLDER = join(tmpdir(), `sealgate-test-ports-${process.getuid?.() ?? 0}`);
const reserved: string[] = [];
process.once('exit', () => {
  for (const path of reserved) rmSync(path, { force: true });
});

/** The port stays reserved until this process exits. */
export async function freePort(): Promise<number> {
  mkdirSync(FOLDER, { recursive: true });
  for (;;) {
    const port = randomInt(FIRST, LAST);
    if (reserve(port) && (await isFree(port))) return port;
  }
}

function reserve(port: number): boolean {
  const path = join(FOLDER, String(port));
  try {
    writeFileSync(path, String(process.pid), { flag: 'wx' });
    reserved.push(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    if (hasEnded(path)) rmSync(path, { force: true });
    return false;
  }
}

/** Whether the reservation belongs to a process that was killed. */
function hasEnded(path: string): boolean {
  try {
    process.kill(Number(readFileSync(path, 'utf8')), 0); // The file is still being written, so its content reads as 0, which means ourselves.
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}

function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
