/** The LDAP key server on free loopback ports, and client programs for it. */
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { pino } from 'pino';
import { createDirectorySearch } from '#node/partners/key-server/ldap/search.ts';
import { startLdap } from '#node/partners/key-server/ldap/start-ldap.ts';
import type { PublicKeysPort } from '#node/partners/key-server/lookup/port.ts';
import { createRateLimitedLookup } from '#node/partners/key-server/lookup/rate-limit.ts';

export interface RunningDirectory {
  readonly port: number;
  readonly tlsPort: number;
  /** PEM file of the certificate for `localhost`. */
  readonly authority: string;
  stop(): Promise<void>;
}

export async function runningDirectory(keys: PublicKeysPort): Promise<RunningDirectory> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-directory-'));
  const cert = join(folder, 'tls.pem');
  const key = join(folder, 'tls.key');
  const request = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-subj', '/CN=localhost'];
  const files = ['-keyout', key, '-out', cert, '-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1'];
  execFileSync('openssl', [...request, ...files], { stdio: 'pipe' });
  const context = createSecureContext({ cert: readFileSync(cert), key: readFileSync(key) });
  const search = createDirectorySearch({ keys, lookUp: createRateLimitedLookup(() => {}) }, () => true);
  const ports = { address: '127.0.0.1', port: 0, tlsPort: 0 };
  const log = pino({ level: 'error' });
  const { port, tlsPort, stop } = await startLdap(ports, { search, secureContext: () => context }, log);
  return {
    port: port as number,
    tlsPort: tlsPort as number,
    authority: cert,
    async stop() {
      await stop();
      rmSync(folder, { recursive: true });
    },
  };
}

export interface ProgramResult {
  readonly code: number;
  readonly output: string;
}

/** Asynchronous, because the server runs in this process and must keep responding. */
export function runProgram(
  program: string,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<ProgramResult> {
  return new Promise((resolve) => {
    const options = { env: { ...process.env, ...env } };
    const child = execFile(program, args, options, (_error, stdout, stderr) =>
      resolve({ code: child.exitCode ?? -1, output: `${stdout}${stderr}` }),
    );
  });
}
