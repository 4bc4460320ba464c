/** Authenticating a cloud customer: every proof must be present exactly once, on a connection from that cloud. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { BlockList } from 'node:net';
import { describe, it } from 'node:test';
import type { CloudPeer } from '#node/mail/receive/cloud/cloud-servers.ts';
import { identifyCloudTenant } from '#node/mail/receive/cloud/identify-tenant.ts';
import { recogniseCloud } from '#node/mail/receive/cloud/recognise-cloud.ts';

const buildBlockList = (...addresses: string[]): BlockList => {
  const list = new BlockList();
  for (const address of addresses) list.addAddress(address);
  return list;
};
const TENANT = 'a32d39e2-3702-4ff5-9628-31358774c091';
const contoso: CloudPeer = {
  name: 'contoso',
  kind: 'exchange-online',
  domains: new Set(['contoso.example']),
  tenantId: TENANT,
  proofs: [],
  ranges: buildBlockList('192.0.2.1'),
  unverified: buildBlockList(),
};
const school: CloudPeer = {
  ...contoso,
  name: 'school',
  kind: 'google-workspace',
  tenantId: null,
  proofs: ['old', 'new'].map((secret) => createHash('sha256').update(secret).digest()),
  ranges: buildBlockList('192.0.2.2'),
  unverified: buildBlockList('192.0.2.3'),
};
const tls = { protocol: 'TLSv1.3', cipher: 'TLS_AES_256_GCM_SHA384' };
const certificate = {
  sha256: '00',
  keySha256: '00',
  isInTime: true,
  names: ['mail.protection.outlook.com'],
  issuer: 'CN=any',
  authority: 'public',
} as const;
const exchange = { peerAddress: '192.0.2.1', tls, clientCertificate: certificate };

describe('a connection from a cloud', () => {
  const getKind = (session: Parameters<typeof recogniseCloud>[1]): string =>
    recogniseCloud([contoso, school], session).kind;

  it("must have the cloud's IP address and, for Exchange Online, its certificate", () => {
    assert.equal(getKind(exchange), 'cloud');
    assert.equal(getKind({ ...exchange, peerAddress: '198.51.100.1' }), 'none');
    assert.equal(getKind({ ...exchange, tls: null }), 'unverified');
    assert.equal(
      getKind({ ...exchange, clientCertificate: { ...certificate, authority: null } }),
      'unverified',
    );
    assert.equal(
      getKind({ ...exchange, clientCertificate: { ...certificate, names: ['a.example'] } }),
      'unverified',
    );
    assert.equal(getKind({ peerAddress: '192.0.2.2', tls }), 'cloud');
    assert.equal(recogniseCloud([], exchange).kind, 'none');
  });
});

describe('a message from a cloud', () => {
  const identifyTenant = (peer: CloudPeer, lines: readonly string[], isUnverified = false) =>
    identifyCloudTenant(
      Buffer.from([...lines, 'Subject: x', ''].join('\r\n')),
      { peers: [peer], isUnverified },
      'gate.example',
    );
  const tenantField = `X-MS-Exchange-CrossTenant-Id: ${TENANT.toUpperCase()}`;
  const internalField = 'X-MS-Exchange-CrossTenant-AuthAs: Internal';

  it('is attributed to the tenant by its ID, and to one of its users only if the cloud marks it as internal', () => {
    assert.deepEqual(identifyTenant(contoso, [tenantField, internalField]).origin, {
      server: 'contoso',
      by: 'tenant',
    });
    assert.equal(identifyTenant(contoso, [tenantField]).origin?.by, 'stranger');
    assert.equal(identifyTenant(contoso, [tenantField, internalField, internalField]).origin?.by, 'stranger');
    assert.equal(identifyTenant(contoso, [tenantField, tenantField, internalField]).origin, null);
    assert.equal(identifyTenant(contoso, [internalField]).origin, null);
    assert.equal(identifyTenant(contoso, [tenantField.replace('A', 'B'), internalField]).origin, null);
  });

  it('is attributed to the customer by a valid secret, which is then removed', () => {
    for (const secret of ['old', 'new']) {
      const { origin, header } = identifyTenant(school, [`X-Sealgate-From-Inside: ${secret}`]);
      assert.deepEqual(origin, { server: 'school', by: 'tenant' });
      assert.equal(header.toString(), 'Subject: x\r\n');
    }
    assert.equal(identifyTenant(school, ['X-Sealgate-From-Outside: new']).origin?.by, 'stranger');
    assert.equal(identifyTenant(school, ['X-Sealgate-From-Inside: new'], true).origin?.by, 'stranger');
    assert.equal(identifyTenant(school, ['X-Sealgate-From-Inside: other']).origin, null);
    const both = ['X-Sealgate-From-Inside: new', 'X-Sealgate-From-Outside: new'];
    assert.equal(identifyTenant(school, both).origin, null);
    assert.equal(identifyTenant(school, both).header.toString(), 'Subject: x\r\n');
  });

  it('is in a loop if it has passed through the gateway too often', () => {
    const received = 'Received: from a.example (a.example)\r\n\tby gate.example with ESMTPS id 1; today';
    assert.equal(identifyTenant(contoso, [tenantField, ...Array(3).fill(received)]).isLoop, false);
    assert.equal(identifyTenant(contoso, [tenantField, ...Array(7).fill(received)]).isLoop, true);
  });
});
