/** The most recent upgrade of the gateways, and who requested it. */
import { UPGRADE_STREAM, type Upgrade, type UpgradeEvent, upgradeDecider } from '#domain/cluster/upgrade.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

export interface RequestedUpgrade extends Upgrade {
  readonly actor: string;
  readonly reason: string;
  readonly begunAtMs: number;
}

export class UpgradeProjection implements Projection<RequestedUpgrade | null> {
  last: RequestedUpgrade | null = null;

  apply(event: RecordedEvent): void {
    if (event.stream !== UPGRADE_STREAM) return;
    const change = decodeEvent<UpgradeEvent>(upgradeDecider, event);
    const upgrade = upgradeDecider.evolve(this.last, change);
    const { actor, reason, atMs: begunAtMs } = event;
    const origin = change.type === 'UpgradeBegun' ? { actor, reason, begunAtMs } : this.last;
    this.last = upgrade && origin && { ...origin, ...upgrade };
  }

  save(): RequestedUpgrade | null {
    return this.last;
  }

  restore(last: RequestedUpgrade | null): void {
    this.last = last;
  }
}
