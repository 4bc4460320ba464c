/** The sign-in methods that a session has completed, and the mailbox keys that came with them. */
import type { KeyObject } from 'node:crypto';
import { SIGN_IN_METHODS, type SignInMethod, weakestSignIn } from '#domain/policy/sign-in-methods.ts';
import { deriveSignInKeys } from '#node/formats/crypto/sign-in-keys.ts';
import { exportRawPublicKey, importBoxPrivateKey } from '#node/storage/spool/sealed-box.ts';

/** The methods that open an item, and the raw X25519 key that it is sealed to. */
export interface SealingOptions {
  readonly signIn: readonly SignInMethod[];
  readonly publicKey: Uint8Array;
}

export class Keyring {
  readonly #verifiedMethods = new Set<SignInMethod>();
  readonly #keys = new Map<SignInMethod, KeyObject>();

  /** `privateKey` is in PKCS#8. `inheritedMethods` were verified in the session that this one replaces. */
  add(method: SignInMethod, privateKey: Buffer, inheritedMethods: readonly SignInMethod[] = []): void {
    for (const [weaker, key] of deriveSignInKeys(method, privateKey))
      this.#keys.set(weaker, importBoxPrivateKey(key));
    for (const verified of [method, ...inheritedMethods])
      if (this.#keys.has(verified)) this.#verifiedMethods.add(verified);
  }

  has(method: SignInMethod): boolean {
    return this.#verifiedMethods.has(method);
  }

  /** Strongest first. */
  get methods(): SignInMethod[] {
    return SIGN_IN_METHODS.filter((method) => this.has(method));
  }

  /** Strongest first. */
  get keys(): KeyObject[] {
    return SIGN_IN_METHODS.flatMap((method) => this.#keys.get(method) ?? []);
  }

  getKey(method: SignInMethod): KeyObject {
    const key = this.#keys.get(method);
    if (!key) throw new Error('the mailbox is closed');
    return key;
  }

  /**
   * How to seal what the user writes. A method that is weaker than the one used to sign in does not open it, nor does one that the
   * original message does not allow.
   */
  getSealingOptions(original: readonly SignInMethod[] = SIGN_IN_METHODS): SealingOptions {
    const allowed = SIGN_IN_METHODS.filter((method) => original.includes(method));
    const signIn = allowed.slice(0, allowed.findIndex((method) => this.has(method)) + 1);
    if (signIn.length === 0) throw new Error('the session cannot open the original');
    return { signIn, publicKey: exportRawPublicKey(this.getKey(weakestSignIn(signIn))) };
  }
}
