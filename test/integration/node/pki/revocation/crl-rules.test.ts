/**
 * Each rule of RFC 5280 §6.3 for CRLs, with the verdicts of this gateway and of `openssl verify`. Where OpenSSL
 * disagrees, the row gives the reason.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type DerNode,
  implicit,
  integer,
  octetString,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { checkCertificateStatus } from '#node/pki/revocation/certificate-status.ts';
import {
  DAY,
  extension,
  intermediateCa,
  makeCertificate,
  NOW,
  opensslVerdict,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  type CrlShape,
  distributionPoints,
  makeCrl,
  type PointShape,
} from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { localStatusPorts } from '#test/support/node/pki/revocation/local-validation.ts';

const [ONE, TWO, CHANGES, OF_SIGNER] = ['one', 'two', 'changes', 'signer'].map(
  (name) => `http://ca.example/${name}.crl`,
) as [string, string, string, string];

const ca = root();
const renewed = root(); // The same name with a new key, which the old key certifies in `newKey`.
const newKey = intermediateCa(ca, 'Test Root', { key: renewed.key });
const signer = makeCertificate({
  name: 'Lists',
  issuer: ca,
  usage: ['cRLSign'],
  more: [distributionPoints({ at: OF_SIGNER })],
});
const plainSigner = makeCertificate({ name: 'Lists', issuer: ca, usage: ['cRLSign'] });
const noSigner = makeCertificate({ name: 'Lists', issuer: ca, usage: ['digitalSignature'] });
const foreignRoot = root({ name: 'Lists' });

const certificateWithPoints = (...points: readonly PointShape[]): TestCertificate =>
  userCertificate(ca, { more: [distributionPoints(...points)] });
const ann = certificateWithPoints({ at: ONE });
const both = certificateWithPoints({ at: ONE }, { at: TWO });
const served = certificateWithPoints({ at: ONE, crlIssuer: signer.certificate });
const sub = intermediateCa(ca, 'Sub', { more: [distributionPoints({ at: ONE })] });
const unknownExtension = (critical: boolean): DerNode =>
  extension('1.3.6.1.4.1.99999.1', integer(1), critical);

const malformedExtension = (type: string): DerNode => extension(type, integer(1));

/** What is served at a URL, and who signs it. */
type Served = readonly [url: string, shape: CrlShape, by?: TestCertificate];
type Row = readonly [
  rule: string,
  status: 'good' | 'revoked' | 'unknown',
  who: TestCertificate,
  lists: readonly Served[],
  openssl?: string,
];

const revokes = (leaf: TestCertificate, more: CrlShape = {}): CrlShape => ({
  revoked: [leaf.certificate],
  ...more,
});
const releases = (leaf: TestCertificate, more: CrlShape = {}): CrlShape => ({
  released: [leaf.certificate],
  ...more,
});
const COMPROMISE_REASONS = { reasons: [1, 2] };
const OTHER_REASONS = { reasons: [3, 4, 5, 6, 7, 8] };
const ABOUT_SIGNER = { at: OF_SIGNER };
const OUTDATED = { thisUpdateMs: NOW - 9 * DAY };
const since5 = { number: 6, changesSince: 5 };

const WHOLE: readonly Row[] = [
  ['a CRL that does not list the certificate', 'good', ann, [[ONE, {}]]],
  ['a CRL that lists the certificate', 'revoked', ann, [[ONE, revokes(ann)]]],
  ['a.1 an expired CRL that does not list the certificate', 'unknown', ann, [[ONE, OUTDATED]]],
  [
    'a.1 an expired CRL that lists the certificate',
    'revoked',
    ann,
    [[ONE, revokes(ann, OUTDATED)]],
    'rejects an expired CRL without reading its entries',
  ],
  ['a CRL that is not yet valid', 'unknown', ann, [[ONE, { thisUpdateMs: NOW + DAY }]]],
  [
    '§5.1.2.5 a CRL without nextUpdate',
    'unknown',
    ann,
    [[ONE, { nextUpdateMs: null }]],
    'accepts it indefinitely',
  ],
  [
    'f signed by a key without cRLSign',
    'unknown',
    ann,
    [[ONE, {}, { ...ca, certificate: noSigner.certificate }]],
  ],
  ['g signed by the wrong key', 'unknown', ann, [[ONE, {}, { ...ca, key: foreignRoot.key }]]],
  ['§5.2 an unknown non-critical extension', 'good', ann, [[ONE, { more: [unknownExtension(false)] }]]],
  ['§5.2 an unknown critical extension', 'unknown', ann, [[ONE, { more: [unknownExtension(true)] }]]],
  [
    '§5.3 an unknown non-critical extension in another entry',
    'good',
    ann,
    [[ONE, revokes(both, { moreOfEntry: [unknownExtension(false)] })]],
  ],
  [
    '§5.3 an unknown critical extension in another entry',
    'unknown',
    ann,
    [[ONE, revokes(both, { moreOfEntry: [unknownExtension(true)] })]],
  ],
  [
    '§5.3.1 a malformed reason code',
    'revoked',
    ann,
    [[ONE, revokes(ann, { moreOfEntry: [malformedExtension(OID.reasonCode)] })]],
  ],
  [
    '§5.3.2 a malformed invalidity date',
    'revoked',
    ann,
    [[ONE, revokes(ann, { moreOfEntry: [malformedExtension(OID.invalidityDate)] })]],
  ],
];

const SCOPES: readonly Row[] = [
  ['b.2 i the certificate’s own distribution point', 'good', ann, [[ONE, { at: ONE }]]],
  ['b.2 i another distribution point', 'unknown', ann, [[ONE, { at: TWO }]]],
  [
    'b.2 i a distribution point, although the certificate names none',
    'unknown',
    userCertificate(ca),
    [[ONE, { at: ONE }]],
  ],
  ['b.2 ii a CRL of user certificates, checked for a user', 'good', ann, [[ONE, { only: 'users' }]]],
  ['b.2 ii a CRL of user certificates, checked for a CA', 'unknown', sub, [[ONE, { only: 'users' }]]],
  ['b.2 iii a CRL of CA certificates, checked for a CA', 'good', sub, [[ONE, { only: 'authorities' }]]],
  ['b.2 iii a CRL of CA certificates, checked for a user', 'unknown', ann, [[ONE, { only: 'authorities' }]]],
  ['b.2 iv a CRL of attribute certificates', 'unknown', ann, [[ONE, { only: 'attributes' }]]],
  ['d one CRL that covers only some reasons', 'unknown', both, [[ONE, COMPROMISE_REASONS]]],
  [
    'd two CRLs that together cover all reasons',
    'good',
    both,
    [
      [ONE, COMPROMISE_REASONS],
      [TWO, OTHER_REASONS],
    ],
  ],
  [
    'd one of those two CRLs lists the certificate',
    'revoked',
    both,
    [
      [ONE, COMPROMISE_REASONS],
      [TWO, revokes(both, OTHER_REASONS)],
    ],
  ],
];

/** Complete CRL 5, and its delta. */
const baseAndDeltaCrls = (complete: CrlShape, changes: CrlShape): readonly Served[] => [
  [ONE, { number: 5, deltaAt: CHANGES, ...complete }],
  [CHANGES, { ...since5, ...changes }],
];
const onHold = revokes(ann, { reason: 6 });

const DELTAS: readonly Row[] = [
  ['c, i that lists the certificate', 'revoked', ann, baseAndDeltaCrls({}, revokes(ann))],
  ['j that does not list the certificate', 'good', ann, baseAndDeltaCrls({}, {})],
  ['k that lifts a hold', 'good', ann, baseAndDeltaCrls(onHold, releases(ann))],
  [
    'k that lifts a hold but has expired',
    'revoked',
    ann,
    baseAndDeltaCrls(onHold, releases(ann, OUTDATED)),
    'accepts the expired delta CRL',
  ],
  ['a.1 that is current, with an expired base CRL', 'good', ann, baseAndDeltaCrls(OUTDATED, {})],
  ['§5.2.4 for a later base CRL', 'unknown', ann, baseAndDeltaCrls({ ...OUTDATED, number: 4 }, {})],
  ['c.2 for another distribution point', 'unknown', ann, baseAndDeltaCrls(OUTDATED, { at: CHANGES })],
  ['without a base CRL', 'unknown', ann, [[ONE, since5]]],
  ['§5.2.3 that a complete CRL has superseded', 'good', ann, baseAndDeltaCrls({ number: 7 }, revokes(ann))],
];

/** The AuthorityKeyIdentifier by which OpenSSL finds the signer. */
const authorityKeyId = ({ certificate }: TestCertificate): DerNode =>
  extension(
    OID.authorityKeyIdentifier,
    sequence(implicit(0, octetString(certificate.extensions.subjectKeyId ?? new Uint8Array()))),
  );
const ASKS_LEAF = 'checks the signer for revocation only with -crl_check_all';

const SIGNERS: readonly Row[] = [
  [
    'b.1 an indirect CRL from the named CRL issuer',
    'good',
    served,
    [
      [ONE, { indirect: true }, signer],
      [OF_SIGNER, ABOUT_SIGNER],
    ],
  ],
  [
    'b.1 an indirect CRL that lists the certificate',
    'revoked',
    served,
    [
      [ONE, revokes(served, { indirect: true }), signer],
      [OF_SIGNER, ABOUT_SIGNER],
    ],
  ],
  [
    'b.1 a CRL from the named CRL issuer that is not marked indirect',
    'unknown',
    served,
    [
      [ONE, {}, signer],
      [OF_SIGNER, ABOUT_SIGNER],
    ],
  ],
  [
    'b.1 an indirect CRL from an issuer that the certificate does not name',
    'unknown',
    ann,
    [
      [ONE, { indirect: true }, signer],
      [OF_SIGNER, ABOUT_SIGNER],
    ],
  ],
  [
    'f the signer is revoked',
    'unknown',
    served,
    [
      [ONE, { indirect: true }, signer],
      [OF_SIGNER, revokes(signer, ABOUT_SIGNER)],
    ],
    ASKS_LEAF,
  ],
  [
    'f the signer’s own CRL is unavailable',
    'unknown',
    served,
    [[ONE, { indirect: true }, signer]],
    ASKS_LEAF,
  ],
  ['f the signer has no distribution point', 'good', served, [[ONE, { indirect: true }, plainSigner]]],
  ['f the signer lacks cRLSign', 'unknown', served, [[ONE, { indirect: true }, noSigner]]],
  ['f the signer is under another trust anchor', 'unknown', served, [[ONE, { indirect: true }, foreignRoot]]],
  ['signed with the CA’s new key', 'good', ann, [[ONE, { more: [authorityKeyId(newKey)] }, newKey]]],
];

async function checkStatus(leaf: TestCertificate, lists: readonly Served[]): Promise<string> {
  const served = new Map(lists.map(([url, shape, by = ca]) => [url, makeCrl(by, shape)]));
  const others = [signer, plainSigner, noSigner, foreignRoot, newKey].map(({ certificate }) => certificate);
  const signers = lists.flatMap(([, , by]) => by?.certificate ?? []);
  const known = others.filter((certificate) => signers.includes(certificate));
  const request = {
    certificate: leaf.certificate,
    issuer: ca.certificate,
    anchor: ca.certificate,
    otherCertificates: known,
  };
  return (
    await checkCertificateStatus(
      localStatusPorts(served, () => NOW),
      request,
      1000,
    )
  ).kind;
}

function openssl(leaf: TestCertificate, lists: readonly Served[]): string {
  const opensslResult = opensslVerdict({
    leaf: leaf.certificate,
    roots: [ca.certificate],
    others: lists.flatMap(([, , by]) => by?.certificate ?? []),
    crl: lists.map(([, shape, by = ca]) => makeCrl(by, shape)),
  });
  return opensslResult === 'OK' ? 'good' : /certificate revoked/.test(opensslResult) ? 'revoked' : 'unknown';
}

const TABLES = {
  'a complete CRL': WHOLE,
  'a CRL with a limited scope': SCOPES,
  'a delta CRL': DELTAS,
  'a CRL from another signer': SIGNERS,
};
for (const [what, rows] of Object.entries(TABLES)) {
  describe(what, () => {
    for (const [rule, status, leaf, lists, opensslDifference] of rows) {
      it(`${status}: ${rule}`, async () => {
        assert.equal(await checkStatus(leaf, lists), status);
        const opensslResult = openssl(leaf, lists);
        assert.equal(opensslResult !== status, opensslDifference !== undefined, `openssl: ${opensslResult}`);
      });
    }
  });
}
