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
  ['a list without it', 'good', ann, [[ONE, {}]]],
  ['a list with it', 'revoked', ann, [[ONE, revokes(ann)]]],
  ['a.1 an outdated list without it', 'unknown', ann, [[ONE, OUTDATED]]],
  [
    'a.1 an outdated list with it',
    'revoked',
    ann,
    [[ONE, revokes(ann, OUTDATED)]],
    'reads no further than its date',
  ],
  ['a list of tomorrow', 'unknown', ann, [[ONE, { thisUpdateMs: NOW + DAY }]]],
  [
    '§5.1.2.5 a list that names no next one',
    'unknown',
    ann,
    [[ONE, { nextUpdateMs: null }]],
    'takes it for ever',
  ],
  [
    'f by a key that may not sign lists',
    'unknown',
    ann,
    [[ONE, {}, { ...ca, certificate: noSigner.certificate }]],
  ],
  ['g by another key', 'unknown', ann, [[ONE, {}, { ...ca, key: foreignRoot.key }]]],
  ['§5.2 an extension that is not known', 'good', ann, [[ONE, { more: [unknownExtension(false)] }]]],
  ['§5.2 a critical one', 'unknown', ann, [[ONE, { more: [unknownExtension(true)] }]]],
  [
    '§5.3 an extension of another entry',
    'good',
    ann,
    [[ONE, revokes(both, { moreOfEntry: [unknownExtension(false)] })]],
  ],
  ['§5.3 a critical one', 'unknown', ann, [[ONE, revokes(both, { moreOfEntry: [unknownExtension(true)] })]]],
  [
    '§5.3.1 a reason that is none',
    'revoked',
    ann,
    [[ONE, revokes(ann, { moreOfEntry: [malformedExtension(OID.reasonCode)] })]],
  ],
  [
    '§5.3.2 a date that is none',
    'revoked',
    ann,
    [[ONE, revokes(ann, { moreOfEntry: [malformedExtension(OID.invalidityDate)] })]],
  ],
];

const SCOPES: readonly Row[] = [
  ['b.2 i its own part', 'good', ann, [[ONE, { at: ONE }]]],
  ['b.2 i another part', 'unknown', ann, [[ONE, { at: TWO }]]],
  ['b.2 i a part, where it names none', 'unknown', userCertificate(ca), [[ONE, { at: ONE }]]],
  ['b.2 ii a list for users', 'good', ann, [[ONE, { only: 'users' }]]],
  ['b.2 ii about a CA', 'unknown', sub, [[ONE, { only: 'users' }]]],
  ['b.2 iii a list for authorities', 'good', sub, [[ONE, { only: 'authorities' }]]],
  ['b.2 iii about a person', 'unknown', ann, [[ONE, { only: 'authorities' }]]],
  ['b.2 iv a list for attribute certificates', 'unknown', ann, [[ONE, { only: 'attributes' }]]],
  ['d one for some reasons', 'unknown', both, [[ONE, COMPROMISE_REASONS]]],
  [
    'd those for all together',
    'good',
    both,
    [
      [ONE, COMPROMISE_REASONS],
      [TWO, OTHER_REASONS],
    ],
  ],
  [
    'd it stands in one of them',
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
  ['c, i changes that revoke', 'revoked', ann, baseAndDeltaCrls({}, revokes(ann))],
  ['j changes without it', 'good', ann, baseAndDeltaCrls({}, {})],
  ['k changes that lift a hold', 'good', ann, baseAndDeltaCrls(onHold, releases(ann))],
  [
    'k outdated ones that do',
    'revoked',
    ann,
    baseAndDeltaCrls(onHold, releases(ann, OUTDATED)),
    'believes them',
  ],
  ['a.1 changes of today to an outdated list', 'good', ann, baseAndDeltaCrls(OUTDATED, {})],
  ['§5.2.4 changes to a later list', 'unknown', ann, baseAndDeltaCrls({ ...OUTDATED, number: 4 }, {})],
  ['c.2 changes of another part', 'unknown', ann, baseAndDeltaCrls(OUTDATED, { at: CHANGES })],
  ['changes alone', 'unknown', ann, [[ONE, since5]]],
  [
    '§5.2.3 changes that a complete list has overtaken',
    'good',
    ann,
    baseAndDeltaCrls({ number: 7 }, revokes(ann)),
  ],
];

/** The AuthorityKeyIdentifier by which OpenSSL finds the signer. */
const authorityKeyId = ({ certificate }: TestCertificate): DerNode =>
  extension(
    OID.authorityKeyIdentifier,
    sequence(implicit(0, octetString(certificate.extensions.subjectKeyId ?? new Uint8Array()))),
  );
const ASKS_LEAF = 'asks about the signer with -crl_check_all only';

const SIGNERS: readonly Row[] = [
  [
    'b.1 the list of whom it names',
    'good',
    served,
    [
      [ONE, { indirect: true }, signer],
      [OF_SIGNER, ABOUT_SIGNER],
    ],
  ],
  [
    'b.1 with it',
    'revoked',
    served,
    [
      [ONE, revokes(served, { indirect: true }), signer],
      [OF_SIGNER, ABOUT_SIGNER],
    ],
  ],
  [
    'b.1 one that is not for other issuers',
    'unknown',
    served,
    [
      [ONE, {}, signer],
      [OF_SIGNER, ABOUT_SIGNER],
    ],
  ],
  [
    'b.1 the list of whom it does not name',
    'unknown',
    ann,
    [
      [ONE, { indirect: true }, signer],
      [OF_SIGNER, ABOUT_SIGNER],
    ],
  ],
  [
    'f by somebody whose certificate is revoked',
    'unknown',
    served,
    [
      [ONE, { indirect: true }, signer],
      [OF_SIGNER, revokes(signer, ABOUT_SIGNER)],
    ],
    ASKS_LEAF,
  ],
  ['f by somebody who may be revoked', 'unknown', served, [[ONE, { indirect: true }, signer]], ASKS_LEAF],
  ['f by somebody about whom nobody speaks', 'good', served, [[ONE, { indirect: true }, plainSigner]]],
  ['f by somebody who may not sign lists', 'unknown', served, [[ONE, { indirect: true }, noSigner]]],
  ['f by somebody below another anchor', 'unknown', served, [[ONE, { indirect: true }, foreignRoot]]],
  ['by the new key of its CA', 'good', ann, [[ONE, { more: [authorityKeyId(newKey)] }, newKey]]],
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
  'a list about all': WHOLE,
  'a list about some': SCOPES,
  'a list of changes': DELTAS,
  'a list by somebody else': SIGNERS,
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
