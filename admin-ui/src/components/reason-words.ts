/** The line's reasons in the reader's language; one that is not known here is shown as the line wrote it. Pure. */
import type { TFunction } from 'i18next';

type Words = (match: RegExpExecArray, t: TFunction) => string;

const method = (word: string | undefined, t: TFunction): string => t(`technology.${word}`, word ?? '');

const methods = (words: string | undefined, t: TFunction): string =>
  (words ?? '')
    .split(', ')
    .map((word) => method(word, t))
    .join(', ');

/** Of a certificate or key by its fingerprint, or of the mail as a whole. */
function whyNot(text: string, t: TFunction): string {
  return text
    .split(', ')
    .map((part) => {
      const [, id, unfit] = /^([0-9a-f]{16}) ([a-z-]+)$/.exec(part) ?? [];
      return unfit === undefined ? t(`whyNot.${part}`, part) : `${id} ${t(`unfit.${unfit}`, unfit)}`;
    })
    .join(', ');
}

/** `Name of the server: what it said`; of a failure with the reason in brackets. */
function saidWords(text: string, t: TFunction): string {
  const [, name = '', said = '', why = ''] = /^(.*): ([a-z ]+?)((?: \(.*\))?)$/s.exec(text) ?? [];
  return said === '' ? text : `${name}: ${t(`keySaid.${said}`, said)}${why}`;
}

const KNOWN: readonly (readonly [RegExp, Words])[] = [
  [
    /^direction: (\w+)$/,
    (m, t) => t('reasonWords.direction', { direction: t(`direction.${m[1]}`, m[1] ?? '') }),
  ],
  [/^rule: (.+)$/, (m, t) => t('reasonWords.rule', { rule: m[1] })],
  [/^encrypted with webmail$/, (_, t) => t('reasonWords.mailbox')],
  [/^encrypted with (\w+)$/, (m, t) => t('reasonWords.encrypted', { method: method(m[1], t) })],
  [/^its carrier signed with (\w+)$/, (m, t) => t('reasonWords.carrierSigned', { method: method(m[1], t) })],
  [
    /^its carrier signed with (\w+) as (.+)$/,
    (m, t) => t('reasonWords.carrierSignedAs', { method: method(m[1], t), address: m[2] }),
  ],
  [
    /^signed with (\w+) as (.+)$/,
    (m, t) => t('reasonWords.signedAs', { method: method(m[1], t), address: m[2] }),
  ],
  [/^signed with (\w+)$/, (m, t) => t('reasonWords.signed', { method: method(m[1], t) })],
  [
    /^(smime|openpgp|pdf|webmail) not possible: (.*)$/,
    (m, t) => t('reasonWords.notPossible', { method: method(m[1], t), why: whyNot(m[2] ?? '', t) }),
  ],
  [
    /^no encryption possible, the rule says: (.+)$/,
    (m, t) => t('reasonWords.noneHow', { otherwise: t(`otherwise.${m[1]}`, m[1] ?? '') }),
  ],
  [
    /^looked for a key: (.+)$/,
    (m, t) =>
      t('reasonWords.looked', {
        said: (m[1] ?? '')
          .split('; ')
          .map((one) => saidWords(one, t))
          .join('; '),
      }),
  ],
  [/^key lookup failed: (.*)$/s, (m, t) => t('reasonWords.lookupFailed', { why: m[1] })],
  [/^revocation check failed: (.*)$/s, (m, t) => t('reasonWords.revocationFailed', { why: m[1] })],
  [/^not sent unencrypted: a key may exist$/, (_, t) => t('reasonWords.keyMayExist')],
  [/^sent unencrypted after a failed lookup/, (_, t) => t('reasonWords.sentAfterFailure')],
  [/^a key would be looked for first: (.+)$/, (m, t) => t('reasonWords.wouldLook', { sources: m[1] })],
  [/^released past the rule: (.+)$/, (m, t) => t('reasonWords.pastRule', { rule: m[1] })],
  [
    /^profile of the partner: signature (\w+)$/,
    (m, t) => t('reasonWords.partnerForm', { form: t(`mailForm.${m[1]}`, m[1] ?? '') }),
  ],
  [/^profile of the partner: subject hidden$/, (_, t) => t('reasonWords.partnerSubject')],
  [/^no rule matches$/, (_, t) => t('reasonWords.noRule')],
  [/^passed on as it is$/, (_, t) => t('reasonWords.asItIs')],
  [/^already encrypted by the sender/, (_, t) => t('reasonWords.encryptedBefore')],
  [/^already signed by the sender/, (_, t) => t('reasonWords.signedBefore')],
  [/^not signed: (.+)$/, (m, t) => t('reasonWords.notSigned', { why: whyNot(m[1] ?? '', t) })],
  [
    /^time stamp: ([\w-]+)$/,
    (m, t) => t('reasonWords.timeStamp', { demand: t(`timeStampDemand.${m[1]}`, m[1] ?? '') }),
  ],
  [/^no time stamp: only S\/MIME has them$/, (_, t) => t('reasonWords.timeStampNever')],
  [
    /^signed without a time stamp: (.+)$/,
    (m, t) => t('reasonWords.timeStampMissing', { why: whyNot(m[1] ?? '', t) }),
  ],
  [/^to the keys of the recipient's own mail program$/, (_, t) => t('reasonWords.toClient')],
  [
    /^a meeting request, by the setting for them: (\w+)$/,
    (m, t) => t('reasonWords.meeting', { form: t(`meetingRequests.${m[1]}`, m[1] ?? '') }),
  ],
  [/^a meeting request, protected all the same/, (_, t) => t('reasonWords.meetingCommand')],
  [/^a meeting request: /, (_, t) => t('reasonWords.calendar')],
  [/^keys go along: (.+)$/, (m, t) => t('reasonWords.keysAlong', { kinds: methods(m[1], t) })],
  [
    /^keys go in a mail of their own: (.+)$/,
    (m, t) => t('reasonWords.keysApart', { kinds: methods(m[1], t) }),
  ],
  [/^no keys go along: (.+)$/, (m, t) => t('reasonWords.noKeys', { why: whyNot(m[1] ?? '', t) })],
  [/^a copy for the deputy (\S+)$/, (m, t) => t('reasonWords.deputy', { address: m[1] })],
  [
    /^no copy for the deputy (\S+): (.+)$/,
    (m, t) => t('reasonWords.noDeputy', { address: m[1], why: whyNot(m[2] ?? '', t) }),
  ],
  [/^forwarded to (.+)$/, (m, t) => t('reasonWords.forwarded', { address: m[1] })],
  [
    /^cannot be forwarded to (.+) as the rule says$/,
    (m, t) => t('reasonWords.notForwarded', { address: m[1] }),
  ],
  [/^keys for (.+), if missing$/, (m, t) => t('reasonWords.makeKeys', { address: m[1] })],
  [/^no keys for (.+): not one of ours$/, (m, t) => t('reasonWords.noMakeKeys', { address: m[1] })],
  [
    /^no (smime|openpgp) key for (\S+): (.+)$/s,
    (m, t) => t('reasonWords.noKeyMade', { method: method(m[1], t), address: m[2], why: m[3] }),
  ],
  [
    /^its files go by webmail: together above ([\d.]+) MB$/,
    (m, t) => t('reasonWords.filesApart', { size: m[1] }),
  ],
  [
    /^its files stay in the mail: (.+)$/,
    (m, t) => t('reasonWords.filesStay', { why: whyNot(m[1] ?? '', t) }),
  ],
  [
    /^its files cannot go by webmail: (.+)$/,
    (m, t) => t('reasonWords.filesCannot', { why: whyNot(m[1] ?? '', t) }),
  ],
  [/^its sender is told what became of it$/, (_, t) => t('reasonWords.acknowledged')],
  [/^alert to (.+)$/, (m, t) => t('reasonWords.alerted', { addresses: m[1] })],
  [
    /^commands in the subject not obeyed: the rule '(.+)' would/s,
    (m, t) => t('reasonWords.commandIgnored', { rule: m[1] }),
  ],
  [
    /^the directory (.+) has not said what a rule asks about .+?: it may be (.+?)(, or no rule)?(; this one protects most)?$/s,
    (m, t) => {
      const rules = `${m[2]}${m[3] === undefined ? '' : `, ${t('reasonWords.orNone')}`}`;
      const key = m[4] === undefined ? 'personUnknown' : 'personStrictest';
      return t(`reasonWords.${key}`, { directory: m[1], rules });
    },
  ],
  [
    /^the attachments cannot be inspected: it may be (.+?)(, or no rule)?(; this one protects most)?$/s,
    (m, t) => {
      const rules = `${m[1]}${m[2] === undefined ? '' : `, ${t('reasonWords.orNone')}`}`;
      return t(m[3] === undefined ? 'reasonWords.filesInDoubt' : 'reasonWords.filesStrictest', { rules });
    },
  ],
  [/^the attachments cannot be inspected$/, (_, t) => t('reasonWords.filesUnknown')],
  [/^from outside to outside/, (_, t) => t('reasonWords.relay')],
];

export function reasonWords(reason: string, t: TFunction): string {
  for (const [pattern, words] of KNOWN) {
    const match = pattern.exec(reason);
    if (match) return words(match, t);
  }
  return reason;
}
