/**
 * Each rule of RFC 5280 §6.3 for CRLs, with the verdicts of this gateway and of `openssl verify`. Where OpenSSL
 * disagrees, the row gives the reason. Letters such as `b.2 i` name the steps of §6.3.3.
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

const [FIRST_URL, SECOND_URL, DELTA_URL, SIGNER_URL] = ['one', 'two', 'changes', 'signer'].map(
  (name) => `http://ca.example/${name}.crl`,
) as [string, string, string, string];

const ca = root();
const renewed = root(); // The same name with a new key, which the old key certifies in `newKey`.
const newKey = intermediateCa(ca, 'Test Root', { key: renewed.key });
const signer = makeCertificate({
  name: 'Lists',
  issuer: ca,
  usage: ['cRLSign'],
  more: [distributionPoints({ at: SIGNER_URL })],
});
const plainSigner = makeCertificate({ name: 'Lists', issuer: ca, usage: ['cRLSign'] });
const withoutCrlSign = makeCertificate({ name: 'Lists', issuer: ca, usage: ['digitalSignature'] });
const foreignRoot = root({ name: 'Lists' });

const certificateWithPoints = (...points: readonly PointShape[]): TestCertificate =>
  userCertificate(ca, { more: [distributionPoints(...points)] });
const ann = certificateWithPoints({ at: FIRST_URL });
const withTwoPoints = certificateWithPoints({ at: FIRST_URL }, { at: SECOND_URL });
const withCrlIssuer = certificateWithPoints({ at: FIRST_URL, crlIssuer: signer.certificate });
const subCa = intermediateCa(ca, 'Sub', { more: [distributionPoints({ at: FIRST_URL })] });
const unknownExtension = (critical: boolean): DerNode =>
  extension('1.3.6.1.4.1.99999.1', integer(1), critical);

const malformedExtension = (type: string): DerNode => extension(type, integer(1));

/** What is served at a URL, and who signs it. */
type Served = readonly [url: string, shape: CrlShape, by?: TestCertificate];
type Row = readonly [
  rule: string,
  status: 'good' | 'revoked' | 'unknown',
  leaf: TestCertificate,
  lists: readonly Served[],
  opensslDifference?: string,
];

const revoking = (leaf: TestCertificate, more: CrlShape = {}): CrlShape => ({
  revoked: [leaf.certificate],
  ...more,
});
const releasing = (leaf: TestCertificate, more: CrlShape = {}): CrlShape => ({
  released: [leaf.certificate],
  ...more,
});
// Bits of ReasonFlags (RFC 5280 §4.2.1.13).
const COMPROMISE_REASONS = { reasons: [1, 2] };
const OTHER_REASONS = { reasons: [3, 4, 5, 6, 7, 8] };
const SIGNER_SCOPE = { at: SIGNER_URL };
const OUTDATED = { thisUpdateMs: NOW - 9 * DAY };
const deltaOfCrl5 = { number: 6, changesSince: 5 };

const COMPLETE_CRLS: readonly Row[] = [
  ['a CRL that does not list the certificate', 'good', ann, [[FIRST_URL, {}]]],
  ['a CRL that lists the certificate', 'revoked', ann, [[FIRST_URL, revoking(ann)]]],
  ['a.1 an expired CRL that does not list the certificate', 'unknown', ann, [[FIRST_URL, OUTDATED]]],
  [
    'a.1 an expired CRL that lists the certificate',
    'revoked',
    ann,
    [[FIRST_URL, revoking(ann, OUTDATED)]],
    'rejects an expired CRL without reading its entries',
  ],
  ['a CRL that is not yet valid', 'unknown', ann, [[FIRST_URL, { thisUpdateMs: NOW + DAY }]]],
  [
    '§5.1.2.5 a CRL without nextUpdate',
    'unknown',
    ann,
    [[FIRST_URL, { nextUpdateMs: null }]],
    'accepts it indefinitely',
  ],
  [
    'f signed by a key without cRLSign',
    'unknown',
    ann,
    [[FIRST_URL, {}, { ...ca, certificate: withoutCrlSign.certificate }]],
  ],
  ['g signed by the wrong key', 'unknown', ann, [[FIRST_URL, {}, { ...ca, key: foreignRoot.key }]]],
  ['§5.2 an unknown non-critical extension', 'good', ann, [[FIRST_URL, { more: [unknownExtension(false)] }]]],
  ['§5.2 an unknown critical extension', 'unknown', ann, [[FIRST_URL, { more: [unknownExtension(true)] }]]],
  [
    '§5.3 an unknown non-critical extension in another entry',
    'good',
    ann,
    [[FIRST_URL, revoking(withTwoPoints, { moreOfEntry: [unknownExtension(false)] })]],
  ],
  [
    '§5.3 an unknown critical extension in another entry',
    'unknown',
    ann,
    [[FIRST_URL, revoking(withTwoPoints, { moreOfEntry: [unknownExtension(true)] })]],
  ],
  [
    '§5.3.1 a malformed reason code',
    'revoked',
    ann,
    [[FIRST_URL, revoking(ann, { moreOfEntry: [malformedExtension(OID.reasonCode)] })]],
  ],
  [
    '§5.3.2 a malformed invalidity date',
    'revoked',
    ann,
    [[FIRST_URL, revoking(ann, { moreOfEntry: [malformedExtension(OID.invalidityDate)] })]],
  ],
];

const SCOPES: readonly Row[] = [
  ['b.2 i the certificate’s own distribution point', 'good', ann, [[FIRST_URL, { at: FIRST_URL }]]],
  ['b.2 i another distribution point', 'unknown', ann, [[FIRST_URL, { at: SECOND_URL }]]],
  [
    'b.2 i a distribution point, although the certificate names none',
    'unknown',
    userCertificate(ca),
    [[FIRST_URL, { at: FIRST_URL }]],
  ],
  ['b.2 ii a CRL of user certificates, checked for a user', 'good', ann, [[FIRST_URL, { only: 'users' }]]],
  ['b.2 ii a CRL of user certificates, checked for a CA', 'unknown', subCa, [[FIRST_URL, { only: 'users' }]]],
  [
    'b.2 iii a CRL of CA certificates, checked for a CA',
    'good',
    subCa,
    [[FIRST_URL, { only: 'authorities' }]],
  ],
  [
    'b.2 iii a CRL of CA certificates, checked for a user',
    'unknown',
    ann,
    [[FIRST_URL, { only: 'authorities' }]],
  ],
  ['b.2 iv a CRL of attribute certificates', 'unknown', ann, [[FIRST_URL, { only: 'attributes' }]]],
  ['d one CRL that covers only some reasons', 'unknown', withTwoPoints, [[FIRST_URL, COMPROMISE_REASONS]]],
  [
    'd two CRLs that together cover all reasons',
    'good',
    withTwoPoints,
    [
      [FIRST_URL, COMPROMISE_REASONS],
      [SECOND_URL, OTHER_REASONS],
    ],
  ],
  [
    'd one of those two CRLs lists the certificate',
    'revoked',
    withTwoPoints,
    [
      [FIRST_URL, COMPROMISE_REASONS],
      [SECOND_URL, revoking(withTwoPoints, OTHER_REASONS)],
    ],
  ],
];

/** Complete CRL 5, and its delta. */
const baseAndDeltaCrls = (complete: CrlShape, changes: CrlShape): readonly Served[] => [
  [FIRST_URL, { number: 5, deltaAt: DELTA_URL, ...complete }],
  [DELTA_URL, { ...deltaOfCrl5, ...changes }],
];
const onHold = revoking(ann, { reason: 6 }); // certificateHold

const DELTAS: readonly Row[] = [
  ['c, i that lists the certificate', 'revoked', ann, baseAndDeltaCrls({}, revoking(ann))],
  ['j that does not list the certificate', 'good', ann, baseAndDeltaCrls({}, {})],
  ['k that lifts a hold', 'good', ann, baseAndDeltaCrls(onHold, releasing(ann))],
  [
    'k that lifts a hold but has expired',
    'revoked',
    ann,
    baseAndDeltaCrls(onHold, releasing(ann, OUTDATED)),
    'accepts the expired delta CRL',
  ],
  ['a.1 that is current, with an expired base CRL', 'good', ann, baseAndDeltaCrls(OUTDATED, {})],
  ['§5.2.4 for a later base CRL', 'unknown', ann, baseAndDeltaCrls({ ...OUTDATED, number: 4 }, {})],
  ['c.2 for another distribution point', 'unknown', ann, baseAndDeltaCrls(OUTDATED, { at: DELTA_URL })],
  ['without a base CRL', 'unknown', ann, [[FIRST_URL, deltaOfCrl5]]],
  ['§5.2.3 that a complete CRL has superseded', 'good', ann, baseAndDeltaCrls({ number: 7 }, revoking(ann))],
];

/** The AuthorityKeyIdentifier by which OpenSSL finds the signer. */
const authorityKeyId = ({ certificate }: TestCertificate): DerNode =>
  extension(
    OID.authorityKeyIdentifier,
    sequence(implicit(0, octetString(certificate.extensions.subjectKeyId ?? new Uint8Array()))),
  );
const OPENSSL_SKIPS_SIGNER = 'checks the signer for revocation only with -crl_check_all';

const SIGNERS: readonly Row[] = [
  [
    'b.1 an indirect CRL from the named CRL issuer',
    'good',
    withCrlIssuer,
    [
      [FIRST_URL, { indirect: true }, signer],
      [SIGNER_URL, SIGNER_SCOPE],
    ],
  ],
  [
    'b.1 an indirect CRL that lists the certificate',
    'revoked',
    withCrlIssuer,
    [
      [FIRST_URL, revoking(withCrlIssuer, { indirect: true }), signer],
      [SIGNER_URL, SIGNER_SCOPE],
    ],
  ],
  [
    'b.1 a CRL from the named CRL issuer that is not marked indirect',
    'unknown',
    withCrlIssuer,
    [
      [FIRST_URL, {}, signer],
      [SIGNER_URL, SIGNER_SCOPE],
    ],
  ],
  [
    'b.1 an indirect CRL from an issuer that the certificate does not name',
    'unknown',
    ann,
    [
      [FIRST_URL, { indirect: true }, signer],
      [SIGNER_URL, SIGNER_SCOPE],
    ],
  ],
  [
    'f the signer is revoked',
    'unknown',
    withCrlIssuer,
    [
      [FIRST_URL, { indirect: true }, signer],
      [SIGNER_URL, revoking(signer, SIGNER_SCOPE)],
    ],
    OPENSSL_SKIPS_SIGNER,
  ],
  [
    'f the signer’s own CRL is unavailable',
    'unknown',
    withCrlIssuer,
    [[FIRST_URL, { indirect: true }, signer]],
    OPENSSL_SKIPS_SIGNER,
  ],
  [
    'f the signer has no distribution point',
    'good',
    withCrlIssuer,
    [[FIRST_URL, { indirect: true }, plainSigner]],
  ],
  ['f the signer lacks cRLSign', 'unknown', withCrlIssuer, [[FIRST_URL, { indirect: true }, withoutCrlSign]]],
  [
    'f the signer is under another trust anchor',
    'unknown',
    withCrlIssuer,
    [[FIRST_URL, { indirect: true }, foreignRoot]],
  ],
  ['signed with the CA’s new key', 'good', ann, [[FIRST_URL, { more: [authorityKeyId(newKey)] }, newKey]]],
];

async function checkStatus(leaf: TestCertificate, lists: readonly Served[]): Promise<string> {
  const crlsByUrl = new Map(lists.map(([url, shape, by = ca]) => [url, makeCrl(by, shape)]));
  const others = [signer, plainSigner, withoutCrlSign, foreignRoot, newKey].map(
    ({ certificate }) => certificate,
  );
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
      localStatusPorts(crlsByUrl, () => NOW),
      request,
      1000,
    )
  ).kind;
}

function checkWithOpenssl(leaf: TestCertificate, lists: readonly Served[]): string {
  const opensslResult = opensslVerdict({
    leaf: leaf.certificate,
    roots: [ca.certificate],
    others: lists.flatMap(([, , by]) => by?.certificate ?? []),
    crl: lists.map(([, shape, by = ca]) => makeCrl(by, shape)),
  });
  return opensslResult === 'OK' ? 'good' : /certificate revoked/.test(opensslResult) ? 'revoked' : 'unknown';
}

const TABLES = {
  'a complete CRL': COMPLETE_CRLS,
  'a CRL with a limited scope': SCOPES,
  'a delta CRL': DELTAS,
  'a CRL from another signer': SIGNERS,
};
for (const [what, rows] of Object.entries(TABLES)) {
  describe(what, () => {
    for (const [rule, status, leaf, lists, opensslDifference] of rows) {
      it(`${status}: ${rule}`, async () => {
        assert.equal(await checkStatus(leaf, lists), status);
        const opensslResult = checkWithOpenssl(leaf, lists);
        assert.equal(opensslResult !== status, opensslDifference !== undefined, `openssl: ${opensslResult}`);
      });
    }
  });
}
