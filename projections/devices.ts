/** The devices, applications and mail servers that authenticate as internal senders. */

import { type Device, deviceDecider, type KnownDevice } from '#domain/mail/devices/device.ts';
import { CategoryProjection } from './folds.ts';

export interface NamedDevice extends KnownDevice {
  readonly name: string;
}

export class DevicesProjection extends CategoryProjection<Device> {
  constructor() {
    super('device', deviceDecider);
  }

  get(name: string): NamedDevice | null {
    const device = this.rows.get(name);
    return device?.status === 'active' ? { ...device, name } : null;
  }

  /** Sorted by name. */
  all(): NamedDevice[] {
    return [...this.rows.keys()].sort().flatMap((name) => this.get(name) ?? []);
  }
}
