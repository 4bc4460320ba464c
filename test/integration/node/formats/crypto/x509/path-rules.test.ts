/**
 * Each rule of RFC 5280 §6.1, with one chain that satisfies it and one that violates it, validated by this gateway,
 * `openssl verify` and `gpgsm`. Where one of them disagrees, the row gives the reason. The steps in the titles are
 * those of §6.1.3 to §6.1.5. Name constraints are in `name-rules.test.ts`.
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
function buildChain(cas: readonly CertificateShape[], leaf: CertificateShape = {}, anchor = home): Chain {
  const others: TestCertificate[] = [];
  for (const [depth, shape] of cas.entries()) {
    others.push(intermediateCa(others.at(-1) ?? anchor, shape.name ?? `CA ${depth}`, shape));
  }
  return { leaf: userCertificate(others.at(-1) ?? anchor, leaf), others, anchor };
}
/** The same, specified by extensions only. */
const chainWithExtensions = (cas: readonly DerNode[][], leaf: readonly DerNode[]): Chain =>
  buildChain(
    cas.map((more) => ({ more })),
    { more: leaf },
  );

/** Signed with the key of `home`, but with this issuer name. */
const chainWithIssuerName = (name: string): Chain => ({
  leaf: userCertificate({ certificate: makeCertificate({ name }).certificate, key: home.key }),
  others: [],
  anchor: home,
});

/** Home → bridge → partner. `hasLoops` adds the reverse certificates, which form loops. */
function bridgedChain(shape: CertificateShape, hasLoops: boolean): Chain {
  const bridge = root({ name: 'Bridge' });
  const partner = root({ name: 'Partner' });
  const crossCertify = (
    issuer: TestCertificate,
    name: string,
    { key }: TestCertificate,
    more: CertificateShape = {},
  ): TestCertificate => intermediateCa(issuer, name, { key, ...more });
  const others = [
    ...(hasLoops ? [crossCertify(partner, 'Bridge', bridge), crossCertify(bridge, 'Home', home)] : []),
    crossCertify(home, 'Bridge', bridge, shape),
    crossCertify(bridge, 'Partner', partner),
  ];
  return { leaf: userCertificate(partner), others, anchor: home };
}

const BASIC: readonly Row[] = [
  ['step a.1: the signature is the issuer’s', 'ok', buildChain([{}])],
  [
    'step a.1: the signature is invalid',
    'bad-signature',
    buildChain([{}], { signature: new Uint8Array(70) }),
  ],
  [
    'step a.1: the signature uses SHA-1',
    'weak-algorithm',
    buildChain([], { scheme: { scheme: 'ecdsa', hash: 'sha1' } }),
    {
      openssl: 'accepts it at its default security level; RFC 8550 §4.3 does not',
      gpgsm: 'accepts it in certificates',
    },
  ],
  [
    'step a.2: each certificate is valid now',
    'ok',
    buildChain([{ notAfter: NOW + DAY }], { notBefore: NOW }),
  ],
  ['step a.2: the leaf has expired', 'expired', buildChain([{}], { notAfter: NOW - DAY })],
  ['step a.2: the leaf is not yet valid', 'not-yet-valid', buildChain([{}], { notBefore: NOW + DAY })],
  ['step a.2: the intermediate CA has expired', 'expired', buildChain([{ notAfter: NOW - DAY }])],
  [
    'step a.4: the issuer name matches the CA’s subject in a different letter case (§7.1)',
    'ok',
    chainWithIssuerName('HOME'),
    { gpgsm: 'compares names octet by octet' },
  ],
  ['step a.4: the issuer name differs, although the key matches', 'no-path', chainWithIssuerName('House')],
  [
    'step f: an unknown non-critical extension',
    'ok',
    chainWithExtensions([[unknownExtension(false)]], [unknownExtension(false)]),
  ],
  [
    'step f: an unknown critical extension in the leaf',
    'unknown-critical-extension',
    chainWithExtensions([[]], [unknownExtension(true)]),
  ],
  [
    'step o: an unknown critical extension in a CA',
    'unknown-critical-extension',
    chainWithExtensions([[unknownExtension(true)]], []),
  ],
  ['step k: the issuer is a CA', 'ok', buildChain([{}, {}])],
  ['step k: the issuer has cA set to false', 'not-a-ca', buildChain([{ ca: false }])],
  ['step k: the issuer has no basicConstraints', 'not-a-ca', buildChain([{ ca: 'absent' }])],
  ['step l, m: as many CAs as the path length constraint permits', 'ok', buildChain([{ pathLength: 1 }, {}])],
  [
    'step l, m: one CA more than the path length constraint permits',
    'path-too-long',
    buildChain([{ pathLength: 0 }, {}]),
  ],
  [
    'step l, m: a self-issued certificate for a new CA key is not counted',
    'ok',
    buildChain([{ pathLength: 0, name: 'A' }, { name: 'A' }]),
    { gpgsm: 'counts self-issued certificates' },
  ],
  ['step n: the CA’s key usage includes keyCertSign', 'ok', buildChain([{ usage: ['keyCertSign'] }])],
  [
    'step n: the CA’s key usage lacks keyCertSign',
    'not-a-ca',
    buildChain([{ usage: ['cRLSign', 'digitalSignature'] }]),
    { gpgsm: 'checks a CA’s key usage when it verifies a message, but not when it lists certificates' },
  ],
  [
    '§4.2.1.12 the CA’s extended key usage includes email',
    'ok',
    buildChain([{ extendedUsage: [OID.emailProtection, OID.clientAuth] }]),
  ],
  [
    '§4.2.1.12 the CA’s extended key usage is for servers only',
    'wrong-usage',
    buildChain([{ extendedUsage: [OID.serverAuth] }]),
    {
      gpgsm:
        'does not apply a CA’s extended key usage to the certificates it issues; RFC 5280 leaves this open',
    },
  ],
];

const confined = root({ name: 'Confined', more: [constraints([rfc822('example.org')])] });

/** RFC 5937 §3.2: the constraints of a trust anchor apply. */
const ANCHORS: readonly Row[] = [
  ['with a leaf that its name constraints permit', 'ok', buildChain([], {}, confined)],
  [
    'with a leaf outside its name constraints',
    'name-constraints',
    buildChain([], { mail: ['a@x.example'] }, confined),
  ],
  [
    'with more CAs than its path length constraint permits',
    'path-too-long',
    buildChain([{}], {}, root({ name: 'Short', pathLength: 0 })),
  ],
  ['that has expired', 'expired', buildChain([], {}, root({ name: 'Old', notAfter: NOW - DAY }))],
  [
    'that is self-signed with SHA-1, since that signature is irrelevant',
    'ok',
    buildChain([], {}, root({ name: 'SHA-1', scheme: { scheme: 'ecdsa', hash: 'sha1' } })),
  ],
];

const CROSS_CERTIFIED: readonly Row[] = [
  [
    'a bridge between two companies, with loops',
    'ok',
    bridgedChain({}, true),
    { gpgsm: 'follows only one path, and stops at a loop' },
  ],
  ['a bridge with a path length constraint of 0', 'path-too-long', bridgedChain({ pathLength: 0 }, false)],
  [
    'a bridge that is constrained to other addresses',
    'name-constraints',
    bridgedChain({ more: [constraints([rfc822('example.net')])] }, false),
  ],
];

const POLICIES: readonly Row[] = [
  [
    'no common policy, and none is required',
    'ok',
    chainWithExtensions([[policies(GOLD)]], [policies(SILVER)]),
  ],
  [
    'step f: the leaf has the policy that a CA requires',
    'ok',
    chainWithExtensions([[policies(GOLD), requireExplicitPolicy(0)]], [policies(GOLD)]),
  ],
  [
    'step f: the leaf has a different policy from the required one',
    'policy',
    chainWithExtensions([[policies(GOLD), requireExplicitPolicy(0)]], [policies(SILVER)]),
  ],
  [
    'step f: the leaf has no policy, although one is required',
    'policy',
    chainWithExtensions([[policies(GOLD), requireExplicitPolicy(0)]], []),
  ],
  [
    'step i: a policy is required only beyond the end of the path',
    'ok',
    chainWithExtensions([[policies(GOLD), requireExplicitPolicy(2)]], []),
  ],
  [
    'step i: a policy is required from the leaf on',
    'policy',
    chainWithExtensions([[policies(GOLD), requireExplicitPolicy(1)]], []),
  ],
  [
    '§6.1.5 b the leaf itself requires an explicit policy',
    'policy',
    chainWithExtensions([[policies(GOLD)]], [policies(SILVER), requireExplicitPolicy(0)]),
  ],
  [
    'step b: the leaf has the policy that a CA maps to',
    'ok',
    chainWithExtensions(
      [[policies(GOLD), requireExplicitPolicy(0), policyMapping(GOLD, SILVER)]],
      [policies(SILVER)],
    ),
  ],
  [
    'step b: the leaf has the policy that a CA maps from',
    'policy',
    chainWithExtensions(
      [[policies(GOLD), requireExplicitPolicy(0), policyMapping(GOLD, SILVER)]],
      [policies(GOLD)],
    ),
  ],
  [
    'step b: a policy mapping that a higher CA inhibits',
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
    '§4.2.1.4 critical policies with a known qualifier',
    'ok',
    chainWithExtensions([], [policyWithQualifier(OID.policyQualifierCps)]),
  ],
  [
    '§4.2.1.4 critical policies with an unknown qualifier',
    'unknown-critical-extension',
    chainWithExtensions([], [policyWithQualifier('1.3.6.1.4.1.99999.2')]),
    { openssl: 'ignores it' },
  ],
  [
    'step a: anyPolicy is mapped',
    'policy',
    chainWithExtensions([[policies(OID.anyPolicy), policyMapping(OID.anyPolicy, SILVER)]], []),
  ],
  [
    'step d: anyPolicy in the last certificate that inhibitAnyPolicy allows',
    'ok',
    chainWithExtensions(
      [[policies(GOLD), requireExplicitPolicy(0), inhibitAny(1)], [policies(OID.anyPolicy)]],
      [policies(GOLD)],
    ),
  ],
  [
    'step d: anyPolicy after inhibitAnyPolicy has taken effect',
    'policy',
    chainWithExtensions(
      [[policies(GOLD), requireExplicitPolicy(0), inhibitAny(1)], [policies(GOLD)]],
      [policies(OID.anyPolicy)],
    ),
  ],
];

describe('a path', () => testChains(BASIC, { gpgsm: true }));
describe('a trust anchor', () => testChains(ANCHORS, { gpgsm: false }));
describe('a path over cross-certificates', () => testChains(CROSS_CERTIFIED, { gpgsm: true }));
describe('policies along a path', () => testChains(POLICIES, { gpgsm: false }));
