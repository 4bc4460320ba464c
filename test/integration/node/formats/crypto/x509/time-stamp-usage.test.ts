/** Time-stamping certificates (RFC 3161 §2.3). Each case is also checked with OpenSSL. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';
import {
  authority,
  extension,
  type Made,
  make,
  NOW,
  opensslVerdict,
  root,
  type Shape,
} from '../../../../../support/node/formats/crypto/x509/made-certificate.ts';

const top = root();
const usage = (critical: boolean, ...types: readonly string[]) =>
  extension(OID.extendedKeyUsage, sequence(...types.map(oid)), critical);

const clock = (issuer: Made, shape: Shape = {}): Made =>
  make({
    name: 'Clock',
    issuer,
    usage: ['digitalSignature'],
    more: [usage(true, OID.timeStamping)],
    ...shape,
  });

/** `otherwise`: OpenSSL's verdict, if it differs from ours. */
function judged(leaf: Made, others: readonly Made[] = [], otherwise?: 'OK'): string {
  const pool = (made: readonly Made[]) => new CertificatePool(made.map((m) => m.certificate));
  const found = findPath(leaf.certificate, {
    usage: 'time-stamp',
    atMs: NOW,
    anchors: pool([top]),
    intermediates: pool(others),
  });
  const theirs = opensslVerdict({
    leaf: leaf.certificate,
    roots: [top.certificate],
    others: others.map((m) => m.certificate),
    purpose: 'timestampsign',
  });
  assert.equal(theirs === 'OK', otherwise === 'OK' || found.ok, theirs);
  return found.ok ? 'ok' : found.problem;
}

describe('a time-stamping certificate', () => {
  it('has no other purpose, in a critical extension', () => {
    assert.equal(judged(clock(top)), 'ok');
    assert.equal(judged(clock(top, { more: [usage(false, OID.timeStamping)] })), 'wrong-usage');
    const mail = usage(true, OID.timeStamping, OID.emailProtection);
    assert.equal(judged(clock(top, { more: [mail] })), 'wrong-usage');
    assert.equal(judged(clock(top, { more: [] })), 'wrong-usage');
    assert.equal(judged(clock(top, { usage: ['digitalSignature', 'keyEncipherment'] })), 'wrong-usage');
  });
  it('comes from a CA that is not restricted to other purposes', () => {
    const clocks = authority(top, 'Clocks', { extendedUsage: [OID.timeStamping] });
    assert.equal(judged(clock(clocks), [clocks]), 'ok');
    const mail = authority(top, 'Mail', { extendedUsage: [OID.emailProtection] });
    assert.equal(judged(clock(mail), [mail], 'OK'), 'wrong-usage'); // As for mail, and as browsers do.
  });
});
