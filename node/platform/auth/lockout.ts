/**
 * Sign-in throttling: after a few failures, the delay doubles with each attempt, per account and per address.
 *
 * An attempt is counted before it is checked, so parallel attempts gain nothing. Unknown accounts are counted like
 * existing ones, so the response does not reveal which exist. The local CLI is not throttled, so an attack on an
 * administrator's account cannot lock them out of the gateway.
 */
import { isIPv6 } from 'node:net';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';

const FREE_FAILURES = 5; // Allows for typos and Caps Lock.
const DELAY_FIRST_MS = 2_000;
const DELAY_ACCOUNT_MS_MAX = 5 * MINUTE_MS; // Limits guessing to 300 attempts a day. A longer delay would enable denial of service.
const DELAY_ADDRESS_MS_MAX = 30 * MINUTE_MS;
const FORGET_AFTER_MS = DAY_MS;
const ENTRIES_MAX = 20_000; // About 4 MB. The oldest entries are evicted first.

interface Entry {
  failures: number;
  blockedUntilMs: number;
  lastAttemptMs: number;
}

export interface Lockout {
  /** Returns the milliseconds to wait. If that is 0, the attempt may proceed and is counted as failed. */
  attempt(account: string, address: string, nowMs: number): number;
  /** Undoes the attempt made at `atMs`, which was neither right nor wrong. Earlier failures still count. */
  undoAttempt(account: string, address: string, atMs: number): void;
  /** Clears the failures of the account and the address. */
  recordSuccess(account: string, address: string): void;
}

/** Groups IPv6 addresses by /64, since a site has at least that (RFC 6177 §2). IPv4 addresses are returned unchanged. */
export function toNetworkKey(address: string): string {
  const plain = address.replace(/^::ffff:(?=\d+\.)/, '');
  if (!isIPv6(plain)) return plain;
  const [head = '', tail] = plain.split('%')[0]!.split('::');
  const left = head === '' ? [] : head.split(':');
  const right = tail === undefined || tail === '' ? [] : tail.split(':');
  const zeros =
    tail === undefined ? [] : Array<string>(Math.max(0, 8 - left.length - right.length)).fill('0');
  return `${[...left, ...zeros, ...right].slice(0, 4).join(':')}::/64`;
}

export function createLockout(): Lockout {
  const entries = new Map<string, Entry>();
  const lockoutKeys = (account: string, address: string): [string, number][] => [
    [`account ${account.toLowerCase()}`, DELAY_ACCOUNT_MS_MAX],
    [`address ${toNetworkKey(address)}`, DELAY_ADDRESS_MS_MAX],
  ];
  const getEntry = (key: string, nowMs: number): Entry => {
    const existing = entries.get(key);
    if (existing && nowMs < existing.lastAttemptMs) {
      // The clock was set back. Shift the delay so that it does not grow.
      existing.blockedUntilMs -= existing.lastAttemptMs - nowMs;
      existing.lastAttemptMs = nowMs;
    }
    if (existing && nowMs - existing.lastAttemptMs < FORGET_AFTER_MS) return existing;
    return { failures: 0, blockedUntilMs: 0, lastAttemptMs: nowMs };
  };
  return {
    attempt(account, address, nowMs) {
      const keys = lockoutKeys(account, address);
      const waitMs = Math.max(...keys.map(([key]) => getEntry(key, nowMs).blockedUntilMs - nowMs));
      if (waitMs > 0) return waitMs;
      for (const [key, maxMs] of keys) {
        const entry = getEntry(key, nowMs);
        entry.failures += 1;
        entry.lastAttemptMs = nowMs;
        const excessFailures = entry.failures - FREE_FAILURES;
        if (excessFailures >= 0)
          entry.blockedUntilMs = nowMs + Math.min(DELAY_FIRST_MS * 2 ** excessFailures, maxMs);
        entries.delete(key);
        entries.set(key, entry);
      }
      for (const key of entries.keys()) {
        if (entries.size <= ENTRIES_MAX) break;
        entries.delete(key);
      }
      return 0;
    },
    undoAttempt(account, address, atMs) {
      for (const [key] of lockoutKeys(account, address)) {
        const entry = entries.get(key);
        if (entry === undefined) continue;
        entry.failures -= 1;
        if (entry.lastAttemptMs === atMs) entry.blockedUntilMs = 0;
      }
    },
    recordSuccess(account, address) {
      for (const [key] of lockoutKeys(account, address)) entries.delete(key);
    },
  };
}
