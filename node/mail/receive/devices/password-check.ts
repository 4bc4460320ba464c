/**
 * Verifies device passwords. Failures are throttled and locked out as for other sign-ins, but only per source address,
 * so that an attacker cannot lock out a printer.
 *
 * A busy device authenticates for every message. A correct password is therefore cached as a keyed digest per address,
 * and stays cheap to check even while someone else at that address is guessing.
 */

import { randomBytes } from 'node:crypto';
import { createLockout, toNetworkKey } from '#node/platform/auth/lockout.ts';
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

const RUNNING_MAX = 2; // Hashing shares the thread pool with syncing messages to disk.
const WAITING_MAX = 100; // A few hundred milliseconds of work. A flood of guesses gets a temporary failure.
const CACHE_ENTRIES_MAX = 5000;
/** In the cache of successful sign-ins, stands for a success with any password or proof. */
const ANY_PASSWORD = '';

/** `throttled`: the password was not checked. */
export type AuthOutcome = RegisteredDevice | 'wrong' | 'throttled';

/** The parameters that SCRAM sends before the client has authenticated. */
export interface ScramParameters {
  readonly salt: Buffer;
  readonly rounds: number;
}

export interface PasswordCheck {
  verifyPassword(name: string, password: string, peer: string): Promise<AuthOutcome>;
  getScramParameters(name: string, peer: string): ScramParameters;
  /** `matches` tests the client's proof against a verifier. */
  verifyProof(name: string, peer: string, matches: (verifier: ScramVerifier) => boolean): AuthOutcome;
}

/** `getLastPeer` returns the address of a device's last submission, including before a restart. */
export function createPasswordCheck(
  devices: DeviceRegistry,
  getLastPeer: (device: string) => string | null,
): PasswordCheck {
  const lockout = createLockout();
  const secret = randomBytes(32);
  /** Digests of successful sign-ins: device, network and password. */
  const successes = boundedCache<true>(CACHE_ENTRIES_MAX);
  const inFlight = new Map<string, Promise<AuthOutcome>>();
  const limit = concurrencyLimit(RUNNING_MAX);
  /** Hashes that are running or waiting. */
  let pendingHashes = 0;

  const toDeviceKey = (name: string, peer: string): string => `${name.toLowerCase()} ${toNetworkKey(peer)}`;
  /**
   * Failures count against the device on this network and against the whole network. A device on its usual network is
   * exempt from the latter, or one printer with an old password would lock out a whole branch office.
   */
  const lockoutKeys = (name: string, peer: string): [string, string] => {
    const deviceKey = toDeviceKey(name, peer);
    const lastPeer = getLastPeer(name.toLowerCase());
    return [deviceKey, lastPeer !== null && toNetworkKey(lastPeer) === toNetworkKey(peer) ? deviceKey : peer];
  };
  const cacheKey = (device: RegisteredDevice, peer: string, password: string): string => {
    // Includes the verifiers, so that a password change invalidates the entry.
    const keys = validVerifiers(device).map(({ storedKey }) => storedKey.toString('hex'));
    return hmac(secret, [toDeviceKey(device.name, peer), ...keys, password].join('\n')).toString('hex');
  };

  function recordSuccess(device: RegisteredDevice, peer: string, password: string): RegisteredDevice {
    lockout.recordSuccess(...lockoutKeys(device.name, peer));
    for (const cachedPassword of [password, ANY_PASSWORD])
      successes.set(cacheKey(device, peer, cachedPassword), true);
    return device;
  }

  async function verify(
    device: RegisteredDevice | null,
    verifiers: readonly ScramVerifier[],
    password: string,
    peer: string,
  ): Promise<AuthOutcome> {
    for (const verifier of verifiers.length > 0 ? verifiers : [DUMMY_VERIFIER]) {
      if ((await runHash(() => passwordMatches(password, verifier))) && device)
        return recordSuccess(device, peer, password);
    }
    return 'wrong';
  }

  function runHash<T>(run: () => Promise<T>): Promise<T> {
    pendingHashes += 1;
    return limit(run).finally(() => {
      pendingHashes -= 1;
    });
  }

  return {
    async verifyPassword(name, password, peer) {
      if (!devices.isLoaded()) return 'throttled';
      const device = devices.findByName(name, peer);
      const verifiers = device ? validVerifiers(device) : [];
      const digest = device && cacheKey(device, peer, password);
      if (digest && successes.has(digest)) return device;
      // Concurrent attempts with the same password count once.
      const pendingCheck = digest && inFlight.get(digest);
      if (pendingCheck) return pendingCheck;
      if (
        pendingHashes >= RUNNING_MAX + WAITING_MAX ||
        lockout.attempt(...lockoutKeys(name, peer), Date.now()) > 0
      )
        return 'throttled';
      const checking = verify(device, verifiers, password, peer);
      if (digest) inFlight.set(digest, checking);
      return checking.finally(() => {
        if (digest) inFlight.delete(digest);
      });
    },
    getScramParameters(name, peer) {
      const device = devices.findByName(name, peer);
      const [verifier] = device ? validVerifiers(device) : [];
      // An unknown name gets a stable salt too.
      const salt = hmac(secret, name.toLowerCase()).subarray(0, SALT_BYTES);
      return verifier ?? { salt, rounds: ROUNDS };
    },
    verifyProof(name, peer, matches) {
      if (!devices.isLoaded()) return 'throttled';
      const device = devices.findByName(name, peer);
      const isCorrect = device !== null && validVerifiers(device).some(matches);
      if (isCorrect && successes.has(cacheKey(device, peer, ANY_PASSWORD))) return device;
      if (lockout.attempt(...lockoutKeys(name, peer), Date.now()) > 0) return 'throttled';
      return isCorrect ? recordSuccess(device, peer, ANY_PASSWORD) : 'wrong';
    },
  };
}

/** Matches no password, but takes as long to check as a real verifier. */
const DUMMY_VERIFIER: ScramVerifier = {
  rounds: ROUNDS,
  salt: randomBytes(SALT_BYTES),
  storedKey: sha256(randomBytes(32)),
  serverKey: randomBytes(32),
};
