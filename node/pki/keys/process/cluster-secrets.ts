/**
 * The cluster's own secrets that are no one's: the keys that spooled mails and records of decisions are sealed to, and the
 * key of the status MAC.
 *
 * They lie in the vault under the cluster key, so every gateway opens what another one spooled and knows its marks. A
 * removed gateway knows them, so another series is begun then: the newest one seals and marks.
 */
import { createHmac, createSecretKey, randomBytes } from 'node:crypto';
import type { Layout } from '#node/platform/config/layout.ts';
import { FIRST_SERIES, nameOfSeries, SealingKeys } from './sealing-keys.ts';
import type { VaultKeys } from './vault-keys.ts';

const MAC_KEY_BYTES = 32;
const SPOOL = 'spool-key';
/** Begins like the other one: a gateway of an older version that replaces the cluster key wraps it anew, too. */
const DECISIONS = 'spool-key-decisions';
const MAC = 'mac-key/status-header';

export class ClusterSecrets {
  readonly spool: SealingKeys;
  readonly decisions: SealingKeys;
  readonly #vaultKeys: VaultKeys;
  #macSeries = -1;
  #macKey: Buffer = Buffer.alloc(0);

  constructor(vaultKeys: VaultKeys) {
    this.#vaultKeys = vaultKeys;
    this.spool = new SealingKeys(vaultKeys, SPOOL);
    this.decisions = new SealingKeys(vaultKeys, DECISIONS);
  }

  /**
   * Makes those of the first series where there are none yet; but for `decisions`, see `beginDecisions`. What could not be
   * loaded is loaded when it is first needed.
   */
  async load(): Promise<void> {
    await this.#beginMail(FIRST_SERIES);
    await this.refresh(FIRST_SERIES);
  }

  /** Apart: a gateway that was upgraded while the log takes no changes must open its mails, and can do so without this. */
  async beginDecisions(): Promise<void> {
    await this.decisions.begin(FIRST_SERIES);
    await this.decisions.refresh(FIRST_SERIES);
  }

  /** Begins a series; one that was begun already, here or on another gateway, stays as it is. */
  async begin(series: number): Promise<void> {
    await this.#beginMail(series);
    await this.decisions.begin(series);
  }

  async #beginMail(series: number): Promise<void> {
    await this.spool.begin(series);
    const mac = await this.#vaultKeys.secret(nameOfSeries(MAC, series), () => randomBytes(MAC_KEY_BYTES));
    mac.fill(0);
  }

  /** Reads what other gateways have begun; `series`: one that must be there, though it may not have been told here yet. */
  async refresh(series: number): Promise<void> {
    await this.spool.refresh(series);
    await this.decisions.refresh(series);
    const macs = [...(await this.#vaultKeys.series(MAC)), FIRST_SERIES, series];
    for (const one of macs.sort((a, b) => b - a)) {
      if (one <= this.#macSeries) return;
      const key = await this.#vaultKeys.existing(nameOfSeries(MAC, one));
      if (!key) continue;
      this.#macSeries = one;
      this.#macKey = key;
    }
  }

  async statusMac(data: Uint8Array): Promise<Buffer> {
    if (this.#macSeries < FIRST_SERIES) await this.load();
    return createHmac('sha256', createSecretKey(this.#macKey)).update(data).digest();
  }

  /** The public halves, for `receive` and `protect`. */
  publish({ spoolPublicKey, decisionsPublicKey }: Layout): void {
    this.spool.publish(spoolPublicKey);
    this.decisions.publish(decisionsPublicKey);
  }
}
