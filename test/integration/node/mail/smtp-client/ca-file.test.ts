/** `send.tlsCaFile` as administrators produce it when they replace a CA. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { connect, createServer, rootCertificates } from 'node:tls';
import { createTlsOptionsProvider } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-'));
const files = tlsServerFiles(folder);
const oldCa = rootCertificates[0]!.trim();
const newCa = readFileSync(files.root, 'utf8');
const server = createServer({ key: readFileSync(files.key), cert: readFileSync(files.chain) });
await once(server.listen(0, '127.0.0.1'), 'listening');
after(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

async function isTrusted(content: string | Buffer): Promise<boolean> {
  const caFile = join(folder, 'bundle');
  writeFileSync(caFile, content);
  const { port } = server.address() as AddressInfo;
  const socket = connect({ host: '127.0.0.1', port, ...createTlsOptionsProvider(caFile)('mandatory') });
  await once(socket, 'secureConnect');
  socket.destroy();
  return socket.authorized;
}

for (const [name, content] of Object.entries({
  'a bundle': `${oldCa}\n${newCa}`,
  'a bundle with CRLF': `${oldCa}\n${newCa}`.replaceAll('\n', '\r\n'),
  'joined files without a final line break': `${oldCa}${newCa}`,
  'joined files with byte order marks': `\ufeff${oldCa}\n\ufeff${newCa}`,
  'a DER file': new X509Certificate(newCa).raw,
}))
  it(`trusts the CA in ${name}`, async () => assert.equal(await isTrusted(content), true));

it('does not trust a CA that is not in the file', async () => {
  for (const content of [oldCa, '']) assert.equal(await isTrusted(content), false);
});
