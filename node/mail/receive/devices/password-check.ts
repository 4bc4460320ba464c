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

/** Matches no password, but takes as long to check as a real verifier. */
const DUMMY_VERIFIER: ScramVerifier = {
  rounds: ROUNDS,
  salt: randomBytes(SALT_BYTES),
  storedKey: sha256(randomBytes(32)),
  serverKey: randomBytes(32),
};

export class PasswordCheck {
  readonly #devices: DeviceRegistry;
  readonly #getLastPeer: (device: string) => string | null;
  readonly #lockout = createLockout();
  readonly #secret = randomBytes(32);
  /** Digests of successful sign-ins: device, network and password. */
  readonly #successes = boundedCache<true>(CACHE_ENTRIES_MAX);
  readonly #inFlight = new Map<string, Promise<AuthOutcome>>();
  readonly #limit = concurrencyLimit(RUNNING_MAX);
  /** Hashes that are running or waiting. */
  #pendingHashes = 0;

  /** `getLastPeer` returns the address of a device's last submission, including before a restart. */
  constructor(devices: DeviceRegistry, getLastPeer: (device: string) => string | null) {
    this.#devices = devices;
    this.#getLastPeer = getLastPeer;
  }

  async verifyPassword(name: string, password: string, peer: string): Promise<AuthOutcome> {
    if (!this.#devices.isLoaded()) return 'throttled';
    const device = this.#devices.findByName(name, peer);
    const verifiers = device ? validVerifiers(device) : [];
    const digest = device && this.#digest(device, peer, password);
    if (digest && this.#successes.has(digest)) return device;
    // Concurrent attempts with the same password count once.
    const pendingCheck = digest && this.#inFlight.get(digest);
    if (pendingCheck) return pendingCheck;
    const isOverloaded = this.#pendingHashes >= RUNNING_MAX + WAITING_MAX;
    if (isOverloaded || !this.#admitAttempt(name, peer)) return 'throttled';
    const checking = this.#compare(device, verifiers, password, peer);
    if (digest) this.#inFlight.set(digest, checking);
    return checking.finally(() => {
      if (digest) this.#inFlight.delete(digest);
    });
  }

  getScramParameters(name: string, peer: string): ScramParameters {
    const device = this.#devices.findByName(name, peer);
    const [verifier] = device ? validVerifiers(device) : [];
    // An unknown name gets a stable salt too.
    const salt = hmac(this.#secret, name.toLowerCase()).subarray(0, SALT_BYTES);
    return verifier ?? { salt, rounds: ROUNDS };
  }

  /** `matches` tests the client's proof against a verifier. */
  verifyProof(name: string, peer: string, matches: (verifier: ScramVerifier) => boolean): AuthOutcome {
    if (!this.#devices.isLoaded()) return 'throttled';
    const device = this.#devices.findByName(name, peer);
    const isCorrect = device !== null && validVerifiers(device).some(matches);
    if (isCorrect && this.#successes.has(this.#digest(device, peer, ANY_PASSWORD))) return device;
    if (!this.#admitAttempt(name, peer)) return 'throttled';
    return isCorrect ? this.#recordSuccess(device, peer, ANY_PASSWORD) : 'wrong';
  }

  /** Counts an attempt. Returns false if it is locked out. */
  #admitAttempt(name: string, peer: string): boolean {
    return this.#lockout.attempt(...this.#lockoutKeys(name, peer), Date.now()) <= 0;
  }

  /**
   * Failures count against the device on this network and against the whole network. A device on its usual network is
   * exempt from the latter, or one printer with an old password would lock out a whole branch office.
   */
  #lockoutKeys(name: string, peer: string): [string, string] {
    const deviceKey = toDeviceKey(name, peer);
    const lastPeer = this.#getLastPeer(name.toLowerCase());
    const isUsualNetwork = lastPeer !== null && toNetworkKey(lastPeer) === toNetworkKey(peer);
    return [deviceKey, isUsualNetwork ? deviceKey : peer];
  }

  /** Includes the verifiers, so that a password change invalidates the cached success. */
  #digest(device: RegisteredDevice, peer: string, password: string): string {
    const keys = validVerifiers(device).map(({ storedKey }) => storedKey.toString('hex'));
    return hmac(this.#secret, [toDeviceKey(device.name, peer), ...keys, password].join('\n')).toString('hex');
  }

  #recordSuccess(device: RegisteredDevice, peer: string, password: string): RegisteredDevice {
    this.#lockout.recordSuccess(...this.#lockoutKeys(device.name, peer));
    for (const cachedPassword of [password, ANY_PASSWORD])
      this.#successes.set(this.#digest(device, peer, cachedPassword), true);
    return device;
  }

  async #compare(
    device: RegisteredDevice | null,
    verifiers: readonly ScramVerifier[],
    password: string,
    peer: string,
  ): Promise<AuthOutcome> {
    for (const verifier of verifiers.length > 0 ? verifiers : [DUMMY_VERIFIER]) {
      if ((await this.#runHash(() => passwordMatches(password, verifier))) && device)
        return this.#recordSuccess(device, peer, password);
    }
    return 'wrong';
  }

  #runHash<T>(run: () => Promise<T>): Promise<T> {
    this.#pendingHashes += 1;
    return this.#limit(run).finally(() => {
      this.#pendingHashes -= 1;
    });
  }
}

const toDeviceKey = (name: string, peer: string): string => `${name.toLowerCase()} ${toNetworkKey(peer)}`;
