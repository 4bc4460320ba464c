/**
 * The users in the examples of docs/reference/rule-drafts.md: Alice writes from example.org, Bob has a certificate, Pat has an
 * OpenPGP key, and nobody else has either.
 */
import { DEFAULT_PDF_POLICY } from '#domain/partners/pdf/pdf-policy.ts';
import { UNLISTED, type UserFacts } from '#domain/policy/facts.ts';
import type { FactsRequest, FactsResponse, RecipientKeys } from '#node/mail/pipeline/contracts/facts.ts';

const OURS = 'example.org';
const isOurs = (address: string): boolean => address.endsWith(`@${OURS}`);
const COMMON = { organisation: 'first', position: '1' };
const PUBLISHED = { owner: null, position: '1', ruleSet: { version: 1 as const, commands: {}, rules: [] } };
/** Bob's, valid for a hundred years. Nobody has its private key. */
export const CERTIFICATE = Buffer.from(
  [
    'MIIBkzCCATmgAwIBAgIUWN+nVC2yC6VJXhEiPWBm5wscTZgwCgYIKoZIzj0EAwIwDjEMMAoGA1UEAwwDQm9iMCAXDTI2MTIyMDE1MzYyNFoYDz',
    'IxMjYxMTI2MTUzNjI0WjAOMQwwCgYDVQQDDANCb2IwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAASSKOAHCO8pZGZa0vsPqfBTeQ3ZbYfebYqz',
    'OAcIsWeyIlvqtwHq2YluYhLuPgBvN3TUCIOT3FsINQWS+pQpQgKpo3MwcTAdBgNVHQ4EFgQUAyOjXRkytBqn/KP/6LfyVF+bABowHwYDVR0jBB',
    'gwFoAUAyOjXRkytBqn/KP/6LfyVF+bABowDwYDVR0TAQH/BAUwAwEB/zAeBgNVHREEFzAVgRNib2JAcGFydG5lci5leGFtcGxlMAoGCCqGSM49',
    'BAMCA0gAMEUCIQDpWFo4kMd5m5KdCJXWrFJ4kXIu0Cb+DMzixL2+7DXXDAIgbNuZedJXOVgmXhzeGCvUkzdGDGvyk+EGVoDJi76KgZU=',
  ].join(''),
  'base64',
);
const OPENPGP_KEY = new Uint8Array(0); // Only its existence is checked.

const BOARD: UserFacts = { attributes: { department: ['Management'] }, groups: ['Board'] };
const userFacts = (address: string | null): UserFacts => (address === `ceo@${OURS}` ? BOARD : UNLISTED);

const recipientFacts = (address: string): RecipientKeys => ({
  address,
  ruleSet: COMMON,
  language: 'en',
  isInternal: isOurs(address),
  enrolled: isOurs(address),
  user: userFacts(address),
  certificate: address.startsWith('bob@') ? CERTIFICATE : null,
  noCertificateReason: 'no certificate is known',
  capabilities: null,
  openPgpKey: address.startsWith('pat@') ? OPENPGP_KEY : null,
  noOpenPgpKeyReason: 'no key is known',
  keySearch: '',
  decryptCertificates: [],
  decryptOpenPgp: [],
  pdf: { hasPassword: false, unavailableReason: '' },
  webmail: { hasAccount: false, unavailableReason: '' },
});

/** What the gateway knows about everyone in the examples. */
export function factsAbout({ sender, zone, recipients }: FactsRequest): FactsResponse {
  const ours = sender !== null && isOurs(sender) && zone === 'inside';
  return {
    position: '1',
    validationRevision: '1',
    ruleSetRef: COMMON,
    newRuleSets: [PUBLISHED],
    draftFields: [],
    domainOwners: {},
    pdfPolicy: DEFAULT_PDF_POLICY,
    sender: sender === null ? null : { address: sender, isInternal: isOurs(sender), enrolled: ours },
    author: ours
      ? { address: sender, missingReason: '' }
      : { address: null, missingReason: 'not one of ours' },
    senderUser: userFacts(sender),
    authorKey: null,
    senderLanguage: null,
    externalSender: null,
    recipients: recipients.map(recipientFacts),
  };
}
