/**
 * Whether a device gave its password: slowed and locked out as the other sign-ins, for the address that guesses alone, so
 * that no stranger locks out a printer.
 *
 * A device that sends a mail a second signs in each time. What was right from its address is remembered as a digest under
 * a key of this process, and costs nothing the next time, also while somebody else there guesses.
 */

import { randomBytes } from 'node:crypto';
import { createLockout, networkOf } from '#node/platform/auth/lockout.ts';
import {
  hmac,
  passwordMatches,
  ROUNDS,
  SALT_BYTES,
  type ScramVerifier,
  sha256,
} from '#node/platform/auth/scram.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';
import { type DeviceRegistry, type RegisteredDevice, validVerifiers } from './device-registry.ts';

const RUNNING_MAX = 2; // Of the thread pool, where mails are synced to disk.
const WAITING_MAX = 100; // Some 100 ms. A flood of guesses gets "later".
const CACHE_ENTRIES_MAX = 5000;

/** `wait`: not looked at now. */
export type Checked = RegisteredDevice | 'wrong' | 'wait';

/** What SCRAM tells a client before it knows anything of it. */
export interface Salted {
  readonly salt: Buffer;
  readonly rounds: number;
}

export interface PasswordCheck {
  byPassword(name: string, password: string, peer: string): Promise<Checked>;
  saltFor(name: string, peer: string): Salted;
  /** `fits`: the client proved that it knows the password with this verifier. */
  byProof(name: string, peer: string, fits: (verifier: ScramVerifier) => boolean): Checked;
}

/** `usualPeer`: where a device was let in last, also before this process began. */
export function passwordCheck(
  devices: DeviceRegistry,
  usualPeer: (device: string) => string | null,
): PasswordCheck {
  const guard = createLockout();
  const secret = randomBytes(32);
  /** Digests of what was right: device, network, password. Without a password: something was, there. */
  const right = boundedCache<true>(CACHE_ENTRIES_MAX);
  const inFlight = new Map<string, Promise<Checked>>();
  const limit = concurrencyLimit(RUNNING_MAX);
  /** Hashes that are running or waiting. */
  let pending = 0;

  const placeOf = (name: string, peer: string): string => `${name.toLowerCase()} ${networkOf(peer)}`;
  /**
   * Failures count for the device at this network, and for the network as a whole: but not for a device that is there since
   * long, or one printer with an old password would lock out all others of a branch office.
   */
  const guarded = (name: string, peer: string): [string, string] => {
    const place = placeOf(name, peer);
    const usual = usualPeer(name.toLowerCase());
    return [place, usual !== null && networkOf(usual) === networkOf(peer) ? place : peer];
  };
  const digestOf = (device: RegisteredDevice, peer: string, password: string): string => {
    // With the verifiers: a password that was changed is forgotten.
    const keys = validVerifiers(device).map(({ storedKey }) => storedKey.toString('hex'));
    return hmac(secret, [placeOf(device.name, peer), ...keys, password].join('\n')).toString('hex');
  };

  function succeeded(device: RegisteredDevice, peer: string, password: string): RegisteredDevice {
    guard.succeeded(...guarded(device.name, peer));
    for (const item of [password, '']) right.set(digestOf(device, peer, item), true);
    return device;
  }

  async function tried(
    device: RegisteredDevice | null,
    verifiers: readonly ScramVerifier[],
    password: string,
    peer: string,
  ): Promise<Checked> {
    for (const verifier of verifiers.length > 0 ? verifiers : [DUMMY_VERIFIER]) {
      if ((await whenFree(() => passwordMatches(password, verifier))) && device)
        return succeeded(device, peer, password);
    }
    return 'wrong';
  }

  function whenFree<T>(run: () => Promise<T>): Promise<T> {
    pending += 1;
    return limit(run).finally(() => {
      pending -= 1;
    });
  }

  return {
    async byPassword(name, password, peer) {
      const device = devices.named(name, peer);
      const verifiers = device ? validVerifiers(device) : [];
      const digest = device && digestOf(device, peer, password);
      if (digest && right.has(digest)) return device;
      // An application that opens ten connections at once has tried once.
      const same = digest && inFlight.get(digest);
      if (same) return same;
      if (pending >= RUNNING_MAX + WAITING_MAX || guard.attempt(...guarded(name, peer), Date.now()) > 0)
        return 'wait';
      const checking = tried(device, verifiers, password, peer);
      if (digest) inFlight.set(digest, checking);
      return checking.finally(() => digest && inFlight.delete(digest));
    },
    saltFor(name, peer) {
      const device = devices.named(name, peer);
      const [verifier] = device ? validVerifiers(device) : [];
      // An unknown name has a salt as well, and always the same.
      const salt = hmac(secret, name.toLowerCase()).subarray(0, SALT_BYTES);
      return verifier ?? { salt, rounds: ROUNDS };
    },
    byProof(name, peer, fits) {
      const device = devices.named(name, peer);
      const isRight = device !== null && validVerifiers(device).some(fits);
      if (isRight && right.has(digestOf(device, peer, ''))) return device;
      if (guard.attempt(...guarded(name, peer), Date.now()) > 0) return 'wait';
      return isRight ? succeeded(device, peer, '') : 'wrong';
    },
  };
}

/** Nothing fits it; it costs as much as another one. */
const DUMMY_VERIFIER: ScramVerifier = {
  rounds: ROUNDS,
  salt: randomBytes(SALT_BYTES),
  storedKey: sha256(randomBytes(32)),
  serverKey: randomBytes(32),
};
