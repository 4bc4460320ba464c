/**
 * Name constraints (RFC 5280 §4.2.1.10, RFC 9598 §6) for each name form: permitted, excluded, and not comparable.
 * `openssl verify` checks each case too; `gpgsm` rejects every name-constrained CA.
 */
import { describe } from 'node:test';
import {
  type DerNode,
  explicit,
  ia5String,
  implicit,
  octetString,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { writeName } from '#node/formats/crypto/x509/distinguished-name.ts';
import {
  type CertificateShape,
  constraints,
  extension,
  intermediateCa,
  makeCertificate,
  rfc822,
  root,
  smtpUtf8,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { type Chain, type Row, testChains } from './chain-validators.ts';

const dns = (name: string): DerNode => implicit(2, ia5String(name));
const uri = (text: string): DerNode => implicit(6, ia5String(text));
const ip = (...octets: number[]): DerNode => implicit(7, octetString(Buffer.from(octets)));
const directory = (name: string): DerNode => explicit(4, writeName([{ oid: OID.commonName, value: name }]));

const rootCa = root();

/** A chain under a CA with these permitted and excluded names. */
function constrainedChain(
  permitted: readonly DerNode[],
  excluded: readonly DerNode[],
  names: readonly DerNode[],
  shape: CertificateShape = {},
): Chain {
  const ca = intermediateCa(rootCa, 'Constrained', { more: [constraints(permitted, excluded)] });
  const more = names.length > 0 ? [extension(OID.subjectAltName, sequence(...names))] : [];
  return {
    leaf: makeCertificate({ name: 'Alice', issuer: ca, more, ...shape }),
    others: [ca],
    anchor: rootCa,
  };
}
const permits = (base: DerNode, ...names: DerNode[]): Chain => constrainedChain([base], [], names);
const excludes = (base: DerNode, ...names: DerNode[]): Chain => constrainedChain([], [base], names);
const withMinimum = (minimum: number): Chain => {
  const ca = intermediateCa(rootCa, 'Constrained', {
    more: [constraints([rfc822('example.org')], [], minimum)],
  });
  return { leaf: userCertificate(ca), others: [ca], anchor: rootCa };
};
const VIOLATED = 'name-constraints';

const ADDRESS_CASES: readonly Row[] = [
  ['a host permits its mailboxes', 'ok', permits(rfc822('example.org'), rfc822('a@Example.ORG'))],
  [
    'a host does not permit its subdomains',
    VIOLATED,
    permits(rfc822('example.org'), rfc822('a@sub.example.org')),
  ],
  [
    'a domain with a leading dot permits its subdomains',
    'ok',
    permits(rfc822('.example.org'), rfc822('a@sub.example.org')),
  ],
  [
    'a domain with a leading dot does not permit its own mailboxes',
    VIOLATED,
    permits(rfc822('.example.org'), rfc822('a@example.org')),
  ],
  [
    'a domain does not permit another with the same suffix',
    VIOLATED,
    permits(rfc822('.example.org'), rfc822('a@badexample.org')),
  ],
  ['a mailbox permits itself', 'ok', permits(rfc822('a@example.org'), rfc822('a@example.org'))],
  [
    'a mailbox does not permit another mailbox',
    VIOLATED,
    permits(rfc822('a@example.org'), rfc822('b@example.org')),
  ],
  [
    'each name must be permitted',
    VIOLATED,
    permits(rfc822('example.org'), rfc822('a@example.org'), rfc822('b@x.example')),
  ],
  ['an address at an excluded host', VIOLATED, excludes(rfc822('example.org'), rfc822('a@example.org'))],
  [
    'an address at a host that is not excluded',
    'ok',
    excludes(rfc822('example.net'), rfc822('a@example.org')),
  ],
  ['an excluded mailbox', VIOLATED, excludes(rfc822('a@example.org'), rfc822('a@example.org'))],
  [
    'an excluded mailbox in a different letter case',
    VIOLATED,
    excludes(rfc822('ceo@example.org'), rfc822('CEO@example.org')),
    {
      openssl:
        'sees two names (RFC 5280 §7.5); the gateway sees one user, so this would evade the constraint',
    },
  ],
  [
    'an address that is both permitted and excluded',
    VIOLATED,
    constrainedChain([rfc822('example.org')], [rfc822('a@example.org')], [rfc822('a@example.org')]),
  ],
  [
    'a forbidden address in the subject, without a subjectAltName',
    VIOLATED,
    constrainedChain([rfc822('example.org')], [], [], { email: 'a@x.example' }),
  ],
  [
    'a permitted address in the subject, without a subjectAltName',
    'ok',
    constrainedChain([rfc822('example.org')], [], [], { email: 'a@example.org' }),
  ],
  [
    'the address in the subject is ignored if the subjectAltName has one',
    'ok',
    constrainedChain([rfc822('example.org')], [], [rfc822('a@example.org')], { email: 'a@x.example' }),
    { openssl: 'always checks it; RFC 5280 requires that only without a subjectAltName' },
  ],
  [
    'an international address is permitted by its host',
    'ok',
    permits(rfc822('example.org'), smtpUtf8('ü@example.org')),
  ],
  [
    'an international address of another host',
    VIOLATED,
    permits(rfc822('example.org'), smtpUtf8('ü@example.net')),
  ],
  [
    'an international host that is excluded by its A-label',
    VIOLATED,
    excludes(rfc822('xn--exmple-cua.org'), smtpUtf8('ü@exämple.org')),
  ],
];

const OTHER_NAME_CASES: readonly Row[] = [
  ['directory names: within the permitted subtree', 'ok', permits(directory('ALICE'))],
  ['directory names: outside the permitted subtree', VIOLATED, permits(directory('Mallory'))],
  ['directory names: excluded', VIOLATED, excludes(directory('Alice'))],
  [
    'DNS: the permitted name and its subdomains',
    'ok',
    permits(dns('example.org'), dns('example.org'), dns('www.example.org')),
  ],
  ['DNS: another domain with the same suffix', VIOLATED, permits(dns('example.org'), dns('badexample.org'))],
  ['DNS: excluded', VIOLATED, excludes(dns('example.org'), dns('www.example.org'))],
  ['URI: the permitted host', 'ok', permits(uri('example.org'), uri('https://example.org/x'))],
  [
    'URI: a subdomain of the permitted host',
    VIOLATED,
    permits(uri('example.org'), uri('https://www.example.org/x')),
  ],
  [
    'URI: a subdomain of a permitted domain with a leading dot',
    'ok',
    permits(uri('.example.org'), uri('https://www.example.org/x')),
  ],
  ['URI: excluded', VIOLATED, excludes(uri('example.org'), uri('https://example.org:443/x'))],
  [
    'URI: an IP address instead of a host name cannot be compared',
    VIOLATED,
    excludes(uri('example.org'), uri('https://10.1.2.3/')),
    { openssl: 'compares it as a name; RFC 5280 §4.2.1.10 requires rejection' },
  ],
  [
    'URI: one without a host cannot be compared',
    VIOLATED,
    excludes(uri('example.org'), uri('urn:example:x')),
  ],
  ['IP: within the range', 'ok', permits(ip(10, 0, 0, 0, 255, 0, 0, 0), ip(10, 1, 2, 3))],
  ['IP: outside the range', VIOLATED, permits(ip(10, 0, 0, 0, 255, 0, 0, 0), ip(11, 1, 2, 3))],
  ['a subtree with an explicit minimum of 0', 'ok', withMinimum(0)],
  ['a subtree with a minimum other than 0', VIOLATED, withMinimum(1)],
  ['a name form that is not constrained', 'ok', permits(dns('example.org'), rfc822('a@x.example'))],
  [
    'a constraint on an unsupported name form',
    VIOLATED,
    excludes(implicit(8, octetString(Buffer.from([42]))), implicit(8, octetString(Buffer.from([42, 3])))),
  ],
];

describe('addresses that a CA may certify', () => testChains(ADDRESS_CASES, { gpgsm: false }));
describe('other names that a CA may certify', () => testChains(OTHER_NAME_CASES, { gpgsm: false }));
