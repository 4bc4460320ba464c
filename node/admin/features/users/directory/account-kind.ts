/** Classifies Active Directory and Exchange entries, since not every entry with an email address is a user. Pure. */
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';

/** `shared`: a shared mailbox, or one linked to a user in another forest. Its account is always disabled, but mail is sent from it. */
export type AccountKind = 'person' | 'shared' | 'room' | 'machine';

export const KIND_ATTRIBUTES = ['sAMAccountName', 'msExchRecipientTypeDetails'];

/** Values of `msExchRecipientTypeDetails`, for on-premises Exchange and Exchange Online. */
const MAILBOX_KINDS: Readonly<Record<string, AccountKind>> = {
  2: 'shared',
  4: 'shared',
  34359738368: 'shared',
  16: 'room',
  8589934592: 'room',
  32: 'room',
  17179869184: 'room',
  2199023255552: 'room', // Rooms and equipment.
  // Exchange system mailboxes: attendant, database, arbitration, discovery and monitoring.
  8192: 'machine',
  16384: 'machine',
  8388608: 'machine',
  536870912: 'machine',
  549755813888: 'machine',
  // Public folder, audit log and supervisory review mailboxes.
  68719476736: 'machine',
  4398046511104: 'machine',
  70368744177664: 'machine',
  140737488355328: 'machine',
};

export function accountKind({ attributes }: DirectoryEntry): AccountKind {
  const text = (name: string): string => Buffer.from(attributes[name]?.[0] ?? []).toString('utf8');
  // Computers and managed service accounts.
  if (text('samaccountname').endsWith('$')) return 'machine';
  return MAILBOX_KINDS[text('msexchrecipienttypedetails')] ?? 'person';
}
