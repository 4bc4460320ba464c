/** Some firewalls drop a ClientHello that needs more than one TCP segment. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { duplexPair } from 'node:stream';
import { after, it } from 'node:test';
import { connect, TLSSocket } from 'node:tls';
import { createDaneChecks } from '#node/mail/send/tls/dane-check.ts';
import { createTlsOptionsProvider } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { testCa } from '#test/support/node/mail/send/test-ca.ts';

const SEGMENT_BYTES = 1220; // With the smallest MTU of IPv6.
const ca = testCa();
after(() => ca.remove());

const levels = createTlsOptionsProvider(ca.caFile);
const OPTIONS = {
  opportunistic: levels('opportunistic'),
  verified: levels('verified'),
  dane: createDaneChecks()({ kind: 'dane', records: [], usable: [], host: 'mx.example', names: [] }).options,
};

for (const [name, options] of Object.entries(OPTIONS)) {
  it(`${name}: the ClientHello fits one segment`, async () => {
    const [clientSide, serverSide] = duplexPair();
    const client = connect({ ...options, socket: clientSide, servername: 'mx.example' });
    const [hello] = await once(serverSide, 'data');
    client.destroy();
    assert.ok(hello.length < SEGMENT_BYTES, `${hello.length} bytes`);
  });

  it(`${name}: a server can choose the post-quantum group or a classic one`, async () => {
    for (const ecdhCurve of ['X25519MLKEM768', 'P-384']) {
      const [clientSide, serverSide] = duplexPair();
      const secureContext = ca.server('DNS:mx.example', { ecdhCurve });
      const server = new TLSSocket(serverSide, { isServer: true, secureContext });
      const client = connect({ ...options, socket: clientSide, servername: 'mx.example' });
      await once(client, 'secureConnect');
      assert.equal(client.getProtocol(), 'TLSv1.3');
      client.destroy();
      server.destroy();
    }
  });
}
