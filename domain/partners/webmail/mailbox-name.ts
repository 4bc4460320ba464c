/**
 * A mailbox is named by a keyed digest of its address, in 32 hex digits. An address can have further mailboxes (ADR
 * 0026), whose names end in a suffix instead of the digest's last digits. The common stem lets a server find them all.
 */

const SUFFIX_DIGITS = 12;

export const mailboxStem = (name: string): string => name.slice(0, -SUFFIX_DIGITS);

/** An empty suffix leaves the name unchanged. */
export const mailboxName = (digest: string, suffix: string): string =>
  suffix === '' ? digest : `${mailboxStem(digest)}${suffix}`;

/** The first digit distinguishes a random suffix, chosen offline (`f`), from one derived while the cluster has a quorum (`0`). */
export const offlineSuffix = (randomHex: string): string => `f${randomHex}`.slice(0, SUFFIX_DIGITS);
export const derivedSuffix = (digest: string): string => `0${digest}`.slice(0, SUFFIX_DIGITS);
export const isOfflineSuffix = (suffix: string): boolean => suffix.startsWith('f');
