/** The extended key usages that a certificate from an ACME CA needs, in each role. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  readServerIdentity,
  type TlsRole,
} from '#node/admin/features/system/server-certificates/uploaded-files.ts';
import { tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';

it('accepts either TLS usage for a client, and only serverAuth for a server', (t) => {
  const ca = tlsCa('World');
  t.after(ca.remove);
  const read = (use: string, role: TlsRole) => {
    const { cert, key } = ca.issue(['gate.example.org'], { use });
    return readServerIdentity([Buffer.from(cert + key)], '', [], Date.now(), { role });
  };
  for (const use of ['serverAuth', 'clientAuth'])
    assert.equal(read(use, 'client').certificate.keyUsage?.length, 1);
  assert.throws(() => read('emailProtection', 'client'), { code: 'malformed' });
  assert.throws(() => read('clientAuth', 'server'), { code: 'malformed' });
});
