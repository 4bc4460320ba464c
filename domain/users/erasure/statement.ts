/** Describes what an erasure removes, leaves behind and causes, for the CLI and the signed statement. */
import type { ErasedKind, RemainingData, RemainingKind } from './erasure.ts';

const ERASED_TEXTS: Readonly<Record<ErasedKind, string>> = {
  seat: "the seat and the user's name",
  request: 'the certificate request to an external CA (if it is still pending, cancel it at the CA)',
  deputy: 'delegations from or to the address',
  'upload-link': 'upload links from or to the address',
  assignment: 'key assignments',
  'own-certificate': 'certificates from the internal CA, revoked if still valid',
  certificate: 'other certificates',
  'openpgp-key': 'public OpenPGP keys',
  'private-key': 'private keys',
  profile: 'the learnt or configured mail client profile',
  'pdf-password': 'PDF passwords',
  mailbox: 'the webmail account, with its key and messages',
  'phone-number': 'the mobile number',
  'list-row': 'rows of imported lists',
  'data-key': 'data keys, without which the secrets in the log cannot be decrypted',
};

const REMAINING_TEXTS: Readonly<Record<RemainingKind, (count: number, names: string) => string>> = {
  log: () =>
    'The event log keeps the kind, time and operator of each event, the fingerprints and serial numbers of certificates and keys, and the IDs of directory accounts, under a pseudonym. It also keeps a salted digest of the address, with which someone who already knows the address can confirm this erasure. Stored API responses may contain the address, encrypted with a key that only the API client has.',
  backups: () =>
    'Existing backups, exports of the event log and other copies of a data folder are unchanged. After restoring a backup, erase the address again.',
  traces: () =>
    'Message traces keep the time, size, Message-ID, servers and other participants of each message. The gateway cannot change the system journal, a syslog server, or emails that it has sent. Encrypted files of delivered messages are deleted within two minutes.',
  decisions: (days) => `Encrypted policy decision records are kept for up to ${days} days.`,
  memory: () =>
    'A key that was in use may stay in the memory of a gateway until it restarts. It is no longer used.',
  cluster: () =>
    'Each other gateway erases its own copy when it learns of the erasure: an offline gateway when it reconnects, a removed gateway never. The files of etcd keep the original events and the encrypted data keys until they are cleared, which takes minutes once all members are up. An external etcd keeps them in its history, database, write-ahead log and snapshots until its operator removes them. So do directories that a cluster recovery has set aside. The sealgate.yaml files of other gateways were not checked.',
  'webmail-servers': () =>
    'A webmail server deletes the messages when it receives the request, which is retried for 90 days. It keeps an empty mailbox without the address.',
  'mailbox-lock': () =>
    'The event log keeps the mailbox key, encrypted with each password that the gateway generated for it. Anyone who has one of these passwords and a copy of the messages can read them.',
  'waiting-mail': (count) =>
    `Queued or quarantined messages from or to the address are not deleted (${count} found).`,
  'hsm-key': (count, names) =>
    `Private keys in a hardware security module (${count}) are no longer used, but have not been destroyed. Destroy them there: ${names}`,
  'exported-key': (count) =>
    `Private keys that were exported or imported (${count}) may have copies elsewhere.`,
  'shared-key': (count) =>
    `Certificates and keys that also serve another address (${count}) are kept for that address, with the names and addresses in them. So are CA certificates.`,
  'blocked-key': (count) =>
    `The fingerprints of revoked or distrusted certificates and keys (${count}) are kept so that they are not accepted again.`,
  'foreign-certificate': (count) =>
    `Our OpenPGP keys and certificates from external CAs (${count}) are not revoked: external users may continue to encrypt to them.`,
  'external-revocation': (count) =>
    `Certificates from external CAs (${count}) remain valid until the CA revokes them. The gateway requests that, and raises an alert if it cannot. It needs the certificates for that, so erase the address again afterwards.`,
  'partner-password': (count) =>
    `Passwords for PDFs that this user sent (${count}) belong to the recipients and are kept under the pseudonym. The reply links in those PDFs no longer work.`,
  directory: (_, names) =>
    `A connected directory, or the row of another address, still has the address or name: ${names}. Delete it there, then erase the address again.`,
  rules: () =>
    'The published rules or a draft mention the address or name, and are not changed. Edit them, then erase the address again.',
  settings: (_, names) =>
    `Settings or operator accounts mention the address or name, and are not changed: ${names}. Edit them, then erase the address again.`,
  'other-address': (count) =>
    `Other addresses of this user (${count}) have data of their own, or are shared. Each must be erased separately.`,
  namesake: () =>
    'Someone else, or a group, has the same name, so the name is removed only from the events that concern this address.',
  'newer-data': () =>
    'New events about the address were recorded while this erasure was interrupted. Erase the address again.',
};

/** The effects on mail. */
export type Consequence = 'old-mail' | 'no-seat' | 'no-key' | 'old-letters' | 'pending-order';

export const CONSEQUENCES: Readonly<Record<Consequence, string>> = {
  'old-mail':
    'Mail that is encrypted to these private keys can never be decrypted here again, including mail that arrives later.',
  'no-seat': 'Mail from this address is no longer signed until an operator adds the user again.',
  'no-key':
    'There is no longer a key for this address. The rules decide what happens to mail for it, and may send it unencrypted. A key that arrives with a message is learnt again.',
  'old-letters':
    'Nobody can look up the passwords of old PDFs or read the mailbox. The next message creates new ones.',
  'pending-order':
    'A certificate order is pending at an external CA. The gateway will neither collect nor revoke it: cancel it at the CA.',
};

export const formatErasedLine = ({
  kind,
  count,
}: {
  readonly kind: ErasedKind;
  readonly count: number;
}): string => `${ERASED_TEXTS[kind]}: ${count}`;

export const formatRemainingLine = ({ kind, count, names }: RemainingData): string =>
  REMAINING_TEXTS[kind](count, names.join(', '));

export function buildErasureStatement(
  erased: readonly { readonly kind: ErasedKind; readonly count: number }[],
  remaining: readonly RemainingData[],
): string[] {
  const formatSection = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [title, ...lines.map((line) => `- ${line}`)];
  const dataKeys = erased.filter(({ kind }) => kind === 'data-key');
  const otherItems = erased.filter(({ kind }) => kind !== 'data-key');
  return [
    ...formatSection('Deleted from the disk of this gateway:', dataKeys.map(formatErasedLine)),
    ...formatSection('Removed or deactivated:', otherItems.map(formatErasedLine)),
    'The address and name were removed from the event log, except as stated below. The address was also removed from the message traces, decision records and alert history of this gateway.',
    ...formatSection('What remains:', remaining.map(formatRemainingLine)),
  ];
}
