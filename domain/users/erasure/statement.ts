/** What an erasure takes, leaves and causes, in words: for the command line, and for the statement that is signed. */
import type { ErasedKind, Remaining, RemainingKind } from './erasure.ts';

const ERASED_TEXTS: Readonly<Record<ErasedKind, string>> = {
  seat: 'the seat, with the name',
  request: 'the request for a certificate to another authority',
  deputy: 'appointments of or as a deputy',
  assignment: 'assignments of keys to addresses',
  'own-certificate': 'certificates of our own authority, revoked if still valid',
  certificate: 'other certificates',
  'openpgp-key': 'public OpenPGP keys',
  'private-key': 'private keys',
  profile: 'what was learnt or chosen about the mail program',
  'pdf-password': 'passwords of PDFs',
  mailbox: 'the webmail account, with its key and its letters',
  'list-row': 'rows of imported lists',
  'data-key': 'data keys, without which the secrets in the log cannot be decrypted',
};

const REMAINING_TEXTS: Readonly<Record<RemainingKind, (count: number, names: string) => string>> = {
  log: () =>
    'The log keeps its events, and this statement. The address, names, certificates, public keys, rows of lists and reasons stay readable there, in its snapshots and in its exports.',
  backups: () =>
    'Backups and other copies of a data folder from before now still hold the data keys. After restoring one, erase the address again.',
  traces: (days) =>
    `Traces name the address as sender or recipient. They can be searched for ${days} days; their files stay until newer traces displace them. The system's journal, alarms and their history, reports of imports, and encrypted files of delivered mails that are not yet written over may name it, too.`,
  decisions: (days) => `Encrypted records of decisions about mails stay for up to ${days} days.`,
  memory: () =>
    'A key that was in use may stay in the memory of a gateway until it restarts. It is not used any more.',
  cluster: () =>
    'A gateway that is away deletes the data keys when it is back; a removed one never does. The files of etcd keep them, encrypted, until etcd reuses the space.',
  'webmail-servers': () =>
    'A webmail server deletes the letters when it is told, which is tried for 90 days. It keeps an empty mailbox without the address.',
  'mailbox-lock': () =>
    'The log keeps the key of the mailbox under each password that the gateway made for it. Whoever knows one and has a copy of the letters can read them.',
  'waiting-mail': (count) =>
    `Mails from or to the address that wait in a queue or are held are not deleted (${count} found).`,
  'hsm-key': (count, names) =>
    `Private keys in a hardware security module (${count}) are not used any more, but not destroyed. Destroy them there: ${names}`,
  'exported-key': (count) =>
    `Private keys that were exported or imported (${count}) may have copies elsewhere.`,
  'shared-key': (count) =>
    `Certificates and keys that also serve another address (${count}) stay for that one.`,
  'blocked-key': (count) =>
    `Revoked or distrusted certificates and keys (${count}) stay, so that they are not accepted again.`,
  'foreign-certificate': (count) =>
    `OpenPGP keys of ours and certificates of other authorities (${count}) are not revoked: partners may go on encrypting to them.`,
  'partner-password': (count) =>
    `Passwords for PDFs that this person sent (${count}) are the partners', and stay with the sender's address.`,
  directory: (_, names) =>
    `A connected directory, or the row of another address, still has this one: ${names}. Delete it there.`,
  rules: () => 'The rules name the address. They are not changed.',
};

/** What follows for mail. */
export type Consequence = 'old-mail' | 'no-seat' | 'no-key' | 'old-letters';

export const CONSEQUENCES: Readonly<Record<Consequence, string>> = {
  'old-mail':
    'Mail that is encrypted to these private keys can never be decrypted here again, also mail that still arrives.',
  'no-seat': 'Mail from this address is not signed any more, until an operator adds the person again.',
  'no-key':
    'Mail to this address has no key any more. The rules decide what happens, and may let it leave unencrypted. A key that comes with a mail is learnt again.',
  'old-letters':
    'Nobody can look up the passwords of old PDFs or read the mailbox. The next mail makes new ones.',
};

export const erasedLine = ({ kind, count }: { readonly kind: ErasedKind; readonly count: number }): string =>
  `${ERASED_TEXTS[kind]}: ${count}`;

export const remainsLine = ({ kind, count, names }: Remaining): string =>
  REMAINING_TEXTS[kind](count, names.join(', '));

export function statementOf(
  goes: readonly { readonly kind: ErasedKind; readonly count: number }[],
  remains: readonly Remaining[],
): string[] {
  const listed = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [title, ...lines.map((line) => `- ${line}`)];
  const keys = goes.filter(({ kind }) => kind === 'data-key');
  const others = goes.filter(({ kind }) => kind !== 'data-key');
  return [
    ...listed('Deleted from the disk of this gateway:', keys.map(erasedLine)),
    ...listed('Taken out of use, and out of all lists:', others.map(erasedLine)),
    ...listed('What remains:', remains.map(remainsLine)),
  ];
}
