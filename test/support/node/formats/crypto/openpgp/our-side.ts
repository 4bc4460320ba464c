/** Our side of the OpenPGP tests: keys in a running `keys` process, and what the pipeline would know about the external user. */
import type { DecompressionBudget } from '#node/formats/crypto/openpgp/compressed.ts';
import type { DecryptionRequest, OwnKey } from '#node/formats/crypto/openpgp/open.ts';
import type { OpenPgpSigner } from '#node/formats/crypto/openpgp/signature-packet.ts';
import type { FindSigners, VerificationKey } from '#node/formats/crypto/openpgp/verify.ts';
import {
  keyEventRef,
  memoryLedger,
  type RunningKeys,
  recordKey,
  runningKeys,
} from '#test/support/node/pki/keys/running-keys.ts';

export interface OurKey extends OwnKey {
  readonly fingerprint: string;
}

export class OurSide {
  readonly #ledger: ReturnType<typeof memoryLedger>;
  readonly gateway: RunningKeys;
  #count = 0;

  private constructor(ledger: ReturnType<typeof memoryLedger>, gateway: RunningKeys) {
    this.#ledger = ledger;
    this.gateway = gateway;
  }

  static async start(): Promise<OurSide> {
    const ledger = memoryLedger();
    return new OurSide(ledger, await runningKeys(ledger));
  }

  async make(algorithm: 'curve25519' | 'rsa3072', address = 'alice@example.org'): Promise<OurKey> {
    const eventRef = keyEventRef(`ours-${++this.#count}`);
    const generated = await this.gateway.keys.generateOpenPgp({
      userId: { name: 'Alice', address },
      algorithm,
      subject: `person/${address}`,
      eventRef,
      expiresInSeconds: 86_400,
    });
    recordKey(this.#ledger, eventRef, generated.secret);
    return generated;
  }

  async import(secretKey: Uint8Array, passphrase = ''): Promise<OurKey> {
    const eventRef = keyEventRef(`ours-${++this.#count}`);
    const imported = await this.gateway.keys.importOpenPgp({
      secretKey,
      passphrase,
      subject: 'person/alice@example.org',
      eventRef,
    });
    recordKey(this.#ledger, eventRef, imported.secret);
    return imported;
  }

  signer(key: OurKey): OpenPgpSigner {
    return { keyId: key.keyId, publicKey: key.publicKey, keys: this.gateway.keys };
  }

  /** All the arguments of `decryptOpenPgp` except the message. */
  opening(
    key: OurKey | null,
    signers: readonly VerificationKey[] = [],
    budget: DecompressionBudget = { remainingBytes: 100 * 1024 * 1024 },
  ): Omit<DecryptionRequest, 'message'> {
    return {
      ownKeys: key ? [key] : [],
      keys: this.gateway.keys,
      findSigners: knownSigners(...signers),
      budget,
      atMs: Date.now(),
    };
  }
}

export const trustedKey = (publicKey: Uint8Array): VerificationKey => ({ publicKey, trusted: true });

export const knownSigners =
  (...keys: readonly VerificationKey[]): FindSigners =>
  async () =>
    keys;
