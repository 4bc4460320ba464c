/**
 * Each rule of RFC 5280 §6.1, with one chain that satisfies it and one that violates it, validated by this gateway,
 * `openssl verify` and `gpgsm`. Where one of them disagrees, the row gives the reason. The letter that begins a title is
 * the step in §6.1.3 to §6.1.5. Name constraints are in `name-rules.test.ts`.
 */
import { describe } from 'node:test';
import {
  type DerNode,
  ia5String,
  implicit,
  integer,
  octetString,
  oid,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import {
  type CertificateShape,
  constraints,
  DAY,
  extension,
  intermediateCa,
  makeCertificate,
  NOW,
  rfc822,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { type Chain, type Row, testChains } from './chain-validators.ts';

const GOLD = '1.2.3.1';
const SILVER = '1.2.3.2';
const policies = (...types: string[]): DerNode =>
  extension(OID.certificatePolicies, sequence(...types.map((type) => sequence(oid(type)))));
const policyMapping = (from: string, to: string): DerNode =>
  extension(OID.policyMappings, sequence(sequence(oid(from), oid(to))), true);
const requireExplicitPolicy = (explicit: number, mappings?: number): DerNode =>
  extension(
    OID.policyConstraints,
    sequence(
      implicit(0, integer(explicit)),
      ...(mappings === undefined ? [] : [implicit(1, integer(mappings))]),
    ),
    true,
  );
const inhibitAny = (skipped: number): DerNode => extension(OID.inhibitAnyPolicy, integer(skipped), true);
/** Critical, with a qualifier. */
const policyWithQualifier = (type: string): DerNode =>
  extension(
    OID.certificatePolicies,
    sequence(sequence(oid(GOLD), sequence(sequence(oid(type), ia5String('https://ca.example/cps'))))),
    true,
  );
const unknownExtension = (critical: boolean): DerNode =>
  extension('1.3.6.1.4.1.99999.1', octetString(Buffer.from('?')), critical);

const home = root({ name: 'Home', more: [policies(OID.anyPolicy)] });

/** A chain under one or more nested CAs of these shapes. */
function buildChain(
  authorities: readonly CertificateShape[],
  leaf: CertificateShape = {},
  anchor = home,
): Chain {
  const others: TestCertificate[] = [];
  for (const [depth, shape] of authorities.entries()) {
    others.push(intermediateCa(others.at(-1) ?? anchor, shape.name ?? `CA ${depth}`, shape));
  }
  return { leaf: userCertificate(others.at(-1) ?? anchor, leaf), others, anchor };
}
/** The same, specified by extensions only. */
const chainWithExtensions = (authorities: readonly DerNode[][], leaf: readonly DerNode[]): Chain =>
  buildChain(
    authorities.map((more) => ({ more })),
    { more: leaf },
  );

/** Signed with the key of `home`, but with this issuer name. */
const chainWithIssuerName = (name: string): Chain => ({
  leaf: userCertificate({ certificate: makeCertificate({ name }).certificate, key: home.key }),
  others: [],
  anchor: home,
});

/** Home → bridge → partner. `back` adds the reverse certificates, which form loops. */
function bridgedChain(shape: CertificateShape, back: boolean): Chain {
  const bridge = root({ name: 'Bridge' });
  const partner = root({ name: 'Partner' });
  const crossCertify = (
    issuer: TestCertificate,
    name: string,
    { key }: TestCertificate,
    more: CertificateShape = {},
  ): TestCertificate => intermediateCa(issuer, name, { key, ...more });
  const others = [
    ...(back ? [crossCertify(partner, 'Bridge', bridge), crossCertify(bridge, 'Home', home)] : []),
    crossCertify(home, 'Bridge', bridge, shape),
    crossCertify(bridge, 'Partner', partner),
  ];
  return { leaf: userCertificate(partner), others, anchor: home };
}

const BASIC: readonly Row[] = [
  ['a.1 the signature is the issuer’s', 'ok', buildChain([{}])],
  ['a.1 not some octets', 'bad-signature', buildChain([{}], { signature: new Uint8Array(70) })],
  [
    'a.1 not one with SHA-1',
    'weak-algorithm',
    buildChain([], { scheme: { scheme: 'ecdsa', hash: 'sha1' } }),
    { openssl: 'takes it at its default level; RFC 8550 §4.3 does not', gpgsm: 'takes it in certificates' },
  ],
  ['a.2 each certificate is valid now', 'ok', buildChain([{ notAfter: NOW + DAY }], { notBefore: NOW })],
  ['a.2 the last one has ended', 'expired', buildChain([{}], { notAfter: NOW - DAY })],
  ['a.2 the last one has not begun', 'not-yet-valid', buildChain([{}], { notBefore: NOW + DAY })],
  ['a.2 the one in between has ended', 'expired', buildChain([{ notAfter: NOW - DAY }])],
  [
    'a.4 the issuer is the subject above, whatever its case (§7.1)',
    'ok',
    chainWithIssuerName('HOME'),
    { gpgsm: 'compares names octet by octet' },
  ],
  ['a.4 another name with the same key', 'no-path', chainWithIssuerName('House')],
  [
    'f an extension that is not known',
    'ok',
    chainWithExtensions([[unknownExtension(false)]], [unknownExtension(false)]),
  ],
  ['f not a critical one', 'unknown-critical-extension', chainWithExtensions([[]], [unknownExtension(true)])],
  ['o nor in a CA', 'unknown-critical-extension', chainWithExtensions([[unknownExtension(true)]], [])],
  ['k the issuer is a CA', 'ok', buildChain([{}, {}])],
  ['k one that says it is none', 'not-a-ca', buildChain([{ ca: false }])],
  ['k one that does not say', 'not-a-ca', buildChain([{ ca: 'absent' }])],
  ['l, m as many CAs below it as it permits', 'ok', buildChain([{ pathLength: 1 }, {}])],
  ['l, m one more', 'path-too-long', buildChain([{ pathLength: 0 }, {}])],
  [
    'l, m a CA that certifies its new key is not counted',
    'ok',
    buildChain([{ pathLength: 0, name: 'A' }, { name: 'A' }]),
    { gpgsm: 'counts self-issued certificates' },
  ],
  ['n the key may sign certificates', 'ok', buildChain([{ usage: ['keyCertSign'] }])],
  [
    'n it may not',
    'not-a-ca',
    buildChain([{ usage: ['cRLSign', 'digitalSignature'] }]),
    { gpgsm: 'looks at the usage of a CA when it verifies a mail, not in a list of certificates' },
  ],
  ['§4.2.1.12 a CA for mail', 'ok', buildChain([{ extendedUsage: [OID.emailProtection, OID.clientAuth] }])],
  [
    '§4.2.1.12 a CA for servers',
    'wrong-usage',
    buildChain([{ extendedUsage: [OID.serverAuth] }]),
    { gpgsm: 'does not read a purpose of a CA as one of what it issues; RFC 5280 leaves it open' },
  ],
];

const confined = root({ name: 'Confined', more: [constraints([rfc822('example.org')])] });

/** RFC 5937 §3.2: the constraints of a trust anchor apply. */
const ANCHORS: readonly Row[] = [
  ['for the names that it permits', 'ok', buildChain([], {}, confined)],
  ['for others', 'name-constraints', buildChain([], { mail: ['a@x.example'] }, confined)],
  [
    'for more CAs than it permits',
    'path-too-long',
    buildChain([{}], {}, root({ name: 'Short', pathLength: 0 })),
  ],
  ['after its end', 'expired', buildChain([], {}, root({ name: 'Old', notAfter: NOW - DAY }))],
  [
    'signed by itself with SHA-1, which proves nothing',
    'ok',
    buildChain([], {}, root({ name: 'SHA-1', scheme: { scheme: 'ecdsa', hash: 'sha1' } })),
  ],
];

const CROSSED: readonly Row[] = [
  [
    'a bridge between two companies, with loops',
    'ok',
    bridgedChain({}, true),
    { gpgsm: 'follows one way up, and stops at a loop' },
  ],
  ['a bridge that may certify no CA', 'path-too-long', bridgedChain({ pathLength: 0 }, false)],
  [
    'a bridge for other addresses',
    'name-constraints',
    bridgedChain({ more: [constraints([rfc822('example.net')])] }, false),
  ],
];

const POLICIES: readonly Row[] = [
  ['none in common, and nobody asks', 'ok', chainWithExtensions([[policies(GOLD)]], [policies(SILVER)])],
  [
    'f one that a CA demands',
    'ok',
    chainWithExtensions([[policies(GOLD), requireExplicitPolicy(0)]], [policies(GOLD)]),
  ],
  [
    'f another one',
    'policy',
    chainWithExtensions([[policies(GOLD), requireExplicitPolicy(0)]], [policies(SILVER)]),
  ],
  ['f none', 'policy', chainWithExtensions([[policies(GOLD), requireExplicitPolicy(0)]], [])],
  [
    'i a demand from the third certificate on',
    'ok',
    chainWithExtensions([[policies(GOLD), requireExplicitPolicy(2)]], []),
  ],
  ['i from the second on', 'policy', chainWithExtensions([[policies(GOLD), requireExplicitPolicy(1)]], [])],
  [
    '§6.1.5 b the demand of the last one',
    'policy',
    chainWithExtensions([[policies(GOLD)]], [policies(SILVER), requireExplicitPolicy(0)]),
  ],
  [
    'b under the name that a CA maps it to',
    'ok',
    chainWithExtensions(
      [[policies(GOLD), requireExplicitPolicy(0), policyMapping(GOLD, SILVER)]],
      [policies(SILVER)],
    ),
  ],
  [
    'b under the old name',
    'policy',
    chainWithExtensions(
      [[policies(GOLD), requireExplicitPolicy(0), policyMapping(GOLD, SILVER)]],
      [policies(GOLD)],
    ),
  ],
  [
    'b mapped where a CA above inhibits it',
    'policy',
    chainWithExtensions(
      [
        [policies(GOLD), requireExplicitPolicy(0, 0)],
        [policies(GOLD), policyMapping(GOLD, SILVER)],
      ],
      [policies(SILVER)],
    ),
  ],
  [
    '§4.2.1.4 critical ones with a qualifier',
    'ok',
    chainWithExtensions([], [policyWithQualifier(OID.policyQualifierCps)]),
  ],
  [
    '§4.2.1.4 with one that is not known',
    'unknown-critical-extension',
    chainWithExtensions([], [policyWithQualifier('1.3.6.1.4.1.99999.2')]),
    { openssl: 'passes over it' },
  ],
  [
    'a any policy mapped',
    'policy',
    chainWithExtensions([[policies(OID.anyPolicy), policyMapping(OID.anyPolicy, SILVER)]], []),
  ],
  [
    'd any policy for one more certificate',
    'ok',
    chainWithExtensions(
      [[policies(GOLD), requireExplicitPolicy(0), inhibitAny(1)], [policies(OID.anyPolicy)]],
      [policies(GOLD)],
    ),
  ],
  [
    'd and not for the one after it',
    'policy',
    chainWithExtensions(
      [[policies(GOLD), requireExplicitPolicy(0), inhibitAny(1)], [policies(GOLD)]],
      [policies(OID.anyPolicy)],
    ),
  ],
];

describe('a path', () => testChains(BASIC, { gpgsm: true }));
describe('an anchor', () => testChains(ANCHORS, { gpgsm: false }));
describe('a path over cross-certificates', () => testChains(CROSSED, { gpgsm: true }));
describe('policies along a path', () => testChains(POLICIES, { gpgsm: false }));
