/**
 * What other processes may ask of the `hsm` process: operations with keys that live in a hardware security module (PKCS#11).
 *
 * `keys` asks through `HsmPort`; status and the PIN typed by an administrator go through `HsmConsolePort`, on a socket of its own.
 * Every method rejects with an Error whose `code` is one of `HsmErrorCode`. A failed decryption of a transported key is not an
 * error: it yields random octets of the expected length (implicit rejection).
 *
 * Names: `id` is the caller's own (letters, digits, `-`, `_`, `.`, `/`; up to 64). Keys of one kind with the same `id` are the same
 * key: a `make…`, `take…` or `generate` that is called again answers with what is there.
 */

import type { KeyTransport, SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';

export type HsmErrorCode =
  /** The token has no such key: removed, never made here, or the URI names another token. */
  | 'no-such-key'
  /** The key is there and cannot do that. */
  | 'wrong-key-type'
  /** The request, or what it should open, is not what it has to be. */
  | 'malformed'
  /** This module lacks what the operation needs; the message names the mechanism. It stays so. */
  | 'not-supported'
  /** `wrapSealingKey`: the security officer has not marked that key as trusted on this token. */
  | 'not-trusted'
  /** No token, no PIN, a refused PIN, or the process does not run. Passes when somebody mends it: try again later. */
  | 'unavailable'
  /** The token has not answered in time, and may still do it. Try again later. */
  | 'slow';

export type HsmState =
  | 'ready'
  /** The vendor's library is not there, or what speaks to it is not compiled: `missing` says which. */
  | 'not-installed'
  /** The module finds no such token, or none that is initialised. */
  | 'absent'
  /** No PIN is set, or it cannot be read: `sealgate hsm unlock`. */
  | 'no-pin'
  /** The token refused the PIN. It is not tried a second time, since tokens lock themselves. */
  | 'wrong-pin'
  /** The token has locked the PIN: only the security officer can set another. */
  | 'pin-locked'
  /** It has not answered the last operations in time. */
  | 'slow'
  /** The token is there, and its module answers plain questions with an error. */
  | 'failing';

export interface HsmStatus {
  readonly state: HsmState;
  /** Of `not-installed`: what, and how to get it. Of `absent`, `no-pin` and `failing`: what exactly is wrong. */
  readonly missing?: string;
  /** What the module says of the token; null while there is none. */
  readonly token: {
    readonly label: string;
    readonly serial: string;
    readonly manufacturer: string;
    readonly model: string;
    readonly firmware: string;
  } | null;
  /** What Sealgate cannot do with this module, each with the mechanism that it lacks (`CKM_…`). */
  readonly lacks: readonly { readonly use: HsmUse; readonly mechanism: string }[];
  readonly sessions: { readonly inUse: number; readonly max: number };
}

/** What a module may be unable to do. */
export type HsmUse =
  | 'seal'
  | 'move-sealing-key'
  | 'rsa-sign'
  | 'rsa-pss-sign'
  | 'rsa-decrypt'
  | 'ecdsa-sign'
  | 'ecdh'
  | 'ed25519-sign';

/** The attributes that keep a sealing key from whoever has the PIN. */
export type KeyGuard = 'CKA_SENSITIVE' | 'CKA_WRAP_WITH_TRUSTED';

/** Keys that the token makes: the others of `KeyAlgorithm` are `not-supported`. */
export interface HsmKey {
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
  /** RFC 7512. The key is found by its id, in this token and in a copy of it. */
  readonly uri: string;
}

export interface HsmPort {
  status(request: Record<never, never>): Promise<HsmStatus>;

  /**
   * SubjectPublicKeyInfo of this token's own wrapping pair (RSA), which is made at the first question. Its private half never
   * leaves the token and unwraps keys, nothing else.
   */
  wrappingKey(request: Record<never, never>): Promise<Uint8Array>;
  /** Whether the security officer has marked this key (SubjectPublicKeyInfo) as trusted on this token. */
  isTrusted(request: { publicKey: Uint8Array }): Promise<boolean>;
  /** The guard that this token does not keep, tried with a key that is made for it and removed; null: it gives no key away. */
  ignoredGuard(request: Record<never, never>): Promise<KeyGuard | null>;
  /** Makes an AES-256 key that leaves the token only wrapped for a trusted key. */
  makeSealingKey(request: { id: string }): Promise<void>;
  /** Ids of the sealing keys on this token. */
  sealingKeys(request: Record<never, never>): Promise<string[]>;
  /** `name` is bound: what is sealed under one does not open under another. */
  seal(request: { id: string; name: string; secret: Uint8Array }): Promise<Uint8Array>;
  /** `malformed` when it was not sealed by this key under this name. */
  open(request: { id: string; name: string; sealed: Uint8Array }): Promise<Uint8Array>;
  /** The key for another token, whose `wrappingKey` is `forKey`. */
  wrapSealingKey(request: { id: string; forKey: Uint8Array }): Promise<Uint8Array>;
  /**
   * Puts a key into this token that was wrapped for its `wrappingKey`. `malformed` when it was not. Remove `wrapped` afterwards: who
   * has it and the PIN of this token can unwrap it once more, as a key that the token does not guard.
   */
  takeSealingKey(request: { id: string; wrapped: Uint8Array }): Promise<void>;
  /** For good. One that is not there is removed already. */
  removeSealingKey(request: { id: string }): Promise<void>;

  generate(request: { id: string; algorithm: KeyAlgorithm }): Promise<HsmKey>;
  /** The URI of the private key with this id, whichever gateway has made it; null: the token has none. */
  findKey(request: { id: string }): Promise<string | null>;
  /** As `KeysPort.sign`: `tbs` is the message, an ECDSA signature is DER. */
  sign(request: { uri: string; scheme: SignatureScheme; tbs: Uint8Array }): Promise<Uint8Array>;
  /** As `KeysPort.unwrapRsa`: always `lengthBytes` octets, random when the padding was wrong. */
  unwrapRsa(request: {
    uri: string;
    transport: KeyTransport;
    ciphertext: Uint8Array;
    lengthBytes: number;
  }): Promise<Uint8Array>;
  /** As `KeysPort.deriveSharedSecret`: the raw shared secret. */
  deriveSharedSecret(request: { uri: string; peerPublicKey: Uint8Array }): Promise<Uint8Array>;
  /** Both halves, for good. One that is not there is removed already. */
  remove(request: { uri: string }): Promise<void>;
}

export interface HsmCheck {
  /** `guard`: that the token gives a sealing key to nobody without the security officer's word. */
  readonly use: HsmUse | 'guard';
  /** Null: it works. */
  readonly problem: string | null;
  readonly tookMs: number;
}

/** For `web` and the commands on this machine. */
export interface HsmConsolePort {
  /** As it was last seen; at once. */
  state(request: Record<never, never>): Promise<HsmState>;
  status(request: Record<never, never>): Promise<HsmStatus>;
  /** Tries this PIN once and keeps it in memory when the token takes it. The answer is the state after that. */
  unlock(request: { pin: string }): Promise<HsmStatus>;
  /** As `HsmPort.wrappingKey`. */
  wrappingKey(request: Record<never, never>): Promise<Uint8Array>;
  /** SubjectPublicKeyInfo of each RSA key that the security officer has marked as trusted. */
  trustedKeys(request: Record<never, never>): Promise<Uint8Array[]>;
  /** Tries every use with keys that are made for it and removed. */
  check(request: Record<never, never>): Promise<HsmCheck[]>;
}

/** How the `hsm` process refuses: an Error whose `code` is one of the words documented in port.ts. */
export class HsmError extends Error {
  readonly code: HsmErrorCode;
  /** `message` is for operators; it names no secret and no PIN. */
  constructor(code: HsmErrorCode, message: string) {
    super(message);
    this.name = 'HsmError';
    this.code = code;
  }
}
