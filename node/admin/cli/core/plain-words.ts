/** Reasons of the mail trace for people: their codes as words. `--json` keeps the codes. */

import type { FailureName } from '#domain/kernel/outcome.ts';
import type { Candidate, Choice } from '#domain/pki/certificates/certificate-selection.ts';

const FAILURES: Readonly<Record<FailureName, string>> = {
  'recipient-key-missing': 'no key or certificate of the recipient to encrypt with',
  'sender-key-missing': 'no key of the sender to sign with',
  'only-keys-sent': 'no key of the recipient is known, so only the keys of the sender were sent',
  'own-keys-missing': 'the keys of the sender were to go along, and there are none',
  'time-stamp-missing': 'no time stamp for the signature',
  'decryption-key-missing': 'no key to decrypt it with',
  'no-rule-matches': 'no rule fits',
  'mistyped-command': 'the subject contains a mistyped command',
  'sender-not-ours': 'the sender is not one of ours',
  'malformed-message': 'the structure of the mail is faulty',
  'ambiguous-address': 'an address can be read in more than one way',
  'revocation-unknown': 'it could not be checked whether a certificate is revoked',
  'key-lookup-failed': 'a key server or directory was unavailable',
  'keys-unavailable': 'the keys cannot be reached at the moment',
  'no-quorum': 'no changes can be made',
  'spool-full': 'there is no room for mail',
  'message-too-large': 'the mail is too large',
  'too-complex': 'the mail has too many nested parts',
  'mail-loop': 'the mail goes in circles between mail servers',
  'returned-by-hand': 'an operator returned it',
  'not-recalled': 'the reply to a notice recalled nothing',
  'gateway-address': 'the address belongs to the gateway',
  'reset-ambiguous': 'a password reset needs a single address in To',
};

/** Behind the fingerprint of a certificate or key. */
const UNFIT: Readonly<Record<Choice<Candidate>['unfit'][number]['why'] | 'unchecked', string>> = {
  'not-yet-valid': 'is not valid yet',
  expired: 'has expired',
  revoked: 'is revoked',
  distrusted: 'is marked as not trusted',
  'wrong-usage': 'is not for encryption',
  'not-trusted': 'is not trusted',
  unchecked: 'could not be validated with its CA',
};

/** Sentences of the gateway that `--json` has as they are. */
const SENTENCES: readonly (readonly [string, string])[] = [
  ['client-key-missing', 'no key or certificate of the recipient’s own mail program'],
  ['person-unknown: ', ''],
  ['lookup-pending', 'waiting for a key or revocation lookup'],
  ['bounced-by-rule', 'a rule rejects it'],
  ['has no seat, and a mail gives none', 'was removed from the people of this gateway'],
  ['the log takes no new password now', 'no new password can be made, because no changes can be made now'],
  [
    'the messenger has not taken the password yet',
    'the delivery service (messenger) has not accepted the password yet',
  ],
  ['released past the rule:', 'released despite the rule that held it:'],
  ['not ours to pass on', 'the gateway does not pass on such mail'],
  ['no rule matches', 'no rule fits'],
  ['the rule says: back-to-sender', 'the rule says: back to the sender'],
  ['the rule says: clear', 'the rule says: send it unencrypted'],
  ['the rule says: hold', 'the rule says: hold it'],
  ['smime not possible', 'S/MIME not possible'],
  ['openpgp not possible', 'OpenPGP not possible'],
];

const known = (words: object): string => Object.keys(words).join('|');
const FAILURE = new RegExp(`(?<![\\w-])(?:${known(FAILURES)})(?![\\w-])`, 'g');
const UNFIT_KEY = new RegExp(`\\b([0-9a-f]{16}) (${known(UNFIT)})(?![\\w-])`, 'g');

export function plainWords(reason: string): string {
  return SENTENCES.reduce((text, [told, plain]) => text.replace(told, plain), reason)
    .replace(FAILURE, (code) => FAILURES[code as FailureName])
    .replace(UNFIT_KEY, (_, id: string, code: string) => `${id} ${UNFIT[code as keyof typeof UNFIT]}`);
}
