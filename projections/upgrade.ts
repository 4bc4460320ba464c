/** The most recent upgrade of the gateways, and who requested it. */

import { UPGRADE_STREAM, type Upgrade, type UpgradeEvent, upgradeDecider } from '#domain/cluster/upgrade.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { StateProjection } from './folds.ts';
import type { RecordedEvent } from './recorded-event.ts';

export interface RequestedUpgrade extends Upgrade {
  readonly actor: string;
  readonly reason: string;
  readonly begunAtMs: number;
}

export class UpgradeProjection extends StateProjection<RequestedUpgrade | null> {
  protected state: RequestedUpgrade | null = null;

  apply(event: RecordedEvent): void {
    if (event.stream !== UPGRADE_STREAM) return;
    const change = decodeEvent<UpgradeEvent>(upgradeDecider, event);
    const upgrade = upgradeDecider.evolve(this.state, change);
    const { actor, reason, atMs: begunAtMs } = event;
    const request = change.type === 'UpgradeBegun' ? { actor, reason, begunAtMs } : this.state;
    this.state = upgrade && request ? { ...request, ...upgrade } : null;
  }

  get last(): RequestedUpgrade | null {
    return this.state;
  }
}
