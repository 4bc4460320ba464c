/** Devices, applications and mail servers that prove that they are inside. */

import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  type Device,
  type DeviceEvent,
  deviceDecider,
  type KnownDevice,
} from '#domain/mail/devices/device.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

export interface NamedDevice extends KnownDevice {
  readonly name: string;
}

export class DevicesProjection implements Projection<ReadonlyMap<string, Device>> {
  readonly #known = new Map<string, Device>();
  /** Grows with every change. */
  version = 0;

  apply(event: RecordedEvent): void {
    const name = streamId(event, 'device');
    if (name === null) return;
    const before = this.#known.get(name) ?? deviceDecider.zero;
    const change = decodeEvent<DeviceEvent>(deviceDecider, event);
    this.#known.set(name, deviceDecider.evolve(before, change));
    this.version += 1;
  }

  get(name: string): NamedDevice | null {
    const device = this.#known.get(name);
    return device?.status === 'here' ? { ...device, name } : null;
  }

  /** By name. */
  all(): NamedDevice[] {
    return [...this.#known.keys()].sort().flatMap((name) => this.get(name) ?? []);
  }

  save(): ReadonlyMap<string, Device> {
    return this.#known;
  }

  restore(saved: ReadonlyMap<string, Device>): void {
    refill(this.#known, saved);
    this.version += 1;
  }
}
