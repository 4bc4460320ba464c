/** A time-stamping authority for tests: `openssl ts` behind a small HTTP server. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';

export const TSA_POLICY = '1.2.3.4.1';

const CONFIG = `
[tsa]
serial = serial
crypto_device = builtin
signer_cert = clock.pem
signer_key = clock.key
certs = root.pem
signer_digest = sha256
default_policy = ${TSA_POLICY}
other_policies = 1.2.3.4.5
digests = sha256, sha384, sha512
accuracy = secs:1
ess_cert_id_chain = no
`;

export interface TestTsa {
  readonly folder: string;
  /** The root above the time-stamping certificate, as PEM. */
  readonly root: Buffer;
  /** The response to a query, both as DER. */
  answer(query: Uint8Array): Buffer;
  run(args: readonly string[], input?: Uint8Array): Buffer;
  remove(): void;
}

/** `usage`: the extended key usage of its certificate, as OpenSSL writes it. */
export function opensslTsa(usage = 'critical,timeStamping'): TestTsa {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-clock-'));
  const run = (args: readonly string[], input?: Uint8Array): Buffer =>
    execFileSync('openssl', args, { cwd: folder, input, stdio: ['pipe', 'pipe', 'pipe'] });
  const file = (name: string, content: string | Uint8Array): void =>
    writeFileSync(join(folder, name), content);
  file('config', CONFIG);
  file('serial', '01\n');
  const key = (name: string): string[] => ['-newkey', 'rsa:2048', '-nodes', '-keyout', `${name}.key`];
  const ca = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign,cRLSign'];
  run(
    [
      'req',
      '-x509',
      ...key('root'),
      '-subj',
      '/O=Clocks/CN=Clock Root',
      '-days',
      '30',
      '-out',
      'root.pem',
    ].concat(ca.flatMap((text) => ['-addext', text])),
  );
  run(['req', '-new', ...key('clock'), '-subj', '/O=Clocks/CN=Clock', '-out', 'csr']);
  file('extensions', `keyUsage=critical,digitalSignature\nextendedKeyUsage=${usage}\n`);
  const issue = ['-CA', 'root.pem', '-CAkey', 'root.key', '-CAcreateserial', '-extfile', 'extensions'];
  run(['x509', '-req', '-in', 'csr', ...issue, '-days', '20', '-out', 'clock.pem']);
  return {
    folder,
    root: readFileSync(join(folder, 'root.pem')),
    run,
    answer(query) {
      file('query', query);
      run(['ts', '-reply', '-config', 'config', '-section', 'tsa', '-queryfile', 'query', '-out', 'reply']);
      return readFileSync(join(folder, 'reply'));
    },
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}

export interface TsaServer {
  readonly url: string;
  readonly requests: readonly IncomingMessage[];
  /** Overrides its responses from now on; null restores the normal ones. */
  answerWith(answer: ((query: Buffer) => Buffer | null) | null): void;
  close(): Promise<void>;
}

/** RFC 3161 §3.4. A `null` response is served as status 503. */
export async function serveTsa(tsa: TestTsa, tls?: { cert: string; key: string }): Promise<TsaServer> {
  const requests: IncomingMessage[] = [];
  let answer: (query: Buffer) => Buffer | null = tsa.answer;
  const server = (tls ? createSecureServer(tls) : createServer()).on('request', async (request, response) => {
    requests.push(request);
    const body = answer(await buffer(request));
    response.writeHead(body ? 200 : 503, { 'content-type': 'application/timestamp-reply' });
    response.end(body ?? '');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}/tsa`,
    requests,
    answerWith(other) {
      answer = other ?? tsa.answer;
    },
    close: () => new Promise((resolve) => server.close(() => resolve())),
  };
}
