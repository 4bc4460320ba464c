/** The state that all sessions share for authenticating devices. */

import { join } from 'node:path';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type DeviceActivityLog, openDeviceActivity } from './device-activity.ts';
import { type DeviceRegistry, openDeviceRegistry } from './device-registry.ts';
import { PasswordCheck } from './password-check.ts';

interface Count {
  readonly hour: number;
  /** Messages in that hour. */
  current: number;
  /** Messages in the hour before. */
  readonly previous: number;
}

/** Counts each device's messages in a sliding hour: the current hour plus a weighted share of the previous one. */
class HourlyCounter {
  readonly #counts = new Map<string, Count>();

  add(name: string, nowMs: number): void {
    this.#bucket(name, nowMs).current += 1;
  }

  get(name: string, nowMs: number): number {
    const { current, previous } = this.#bucket(name, nowMs);
    return current + previous * (1 - (nowMs % HOUR_MS) / HOUR_MS);
  }

  #bucket(name: string, nowMs: number): Count {
    const hour = Math.floor(nowMs / HOUR_MS);
    const existing = this.#counts.get(name);
    if (existing?.hour === hour) return existing;
    const count = { hour, current: 0, previous: existing?.hour === hour - 1 ? existing.current : 0 };
    this.#counts.set(name, count);
    return count;
  }
}

export interface DeviceAccess {
  readonly devices: DeviceRegistry;
  readonly passwords: PasswordCheck;
  readonly messageCounts: HourlyCounter;
  readonly activity: DeviceActivityLog;
}

/** Read by `web`. */
export const deviceActivityPath = ({ trace }: Pick<Layout, 'trace'>): string =>
  join(trace, 'receive.devices.json');

export function openDeviceAccess(layout: Layout, log: Log): DeviceAccess {
  const devices = openDeviceRegistry(layout.receiveDevices, log);
  const activity = openDeviceActivity(deviceActivityPath(layout), log);
  const passwords = new PasswordCheck(devices, activity.lastPeer);
  return { devices, activity, passwords, messageCounts: new HourlyCounter() };
}
