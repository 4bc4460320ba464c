/** The state that all sessions share for authenticating devices. */

import { join } from 'node:path';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type DeviceActivityLog, openDeviceActivity } from './device-activity.ts';
import { type DeviceRegistry, openDeviceRegistry } from './device-registry.ts';
import { type PasswordCheck, passwordCheck } from './password-check.ts';

/** Counts each device's messages in a sliding hour: the current hour plus a weighted share of the previous one. */
class HourlyCount {
  readonly #counts = new Map<string, Count>();

  add(name: string, nowMs: number): void {
    this.#at(name, nowMs).now += 1;
  }

  of(name: string, nowMs: number): number {
    const { now, before } = this.#at(name, nowMs);
    return now + before * (1 - (nowMs % HOUR_MS) / HOUR_MS);
  }

  #at(name: string, nowMs: number): Count {
    const hour = Math.floor(nowMs / HOUR_MS);
    const known = this.#counts.get(name);
    if (known?.hour === hour) return known;
    const count = { hour, now: 0, before: known?.hour === hour - 1 ? known.now : 0 };
    this.#counts.set(name, count);
    return count;
  }
}

export interface DeviceAccess {
  readonly devices: DeviceRegistry;
  readonly passwords: PasswordCheck;
  readonly mails: HourlyCount;
  readonly activity: DeviceActivityLog;
}

/** Read by `web`. */
export const deviceActivityPath = ({ trace }: Pick<Layout, 'trace'>): string =>
  join(trace, 'receive.devices.json');

export function openDeviceAccess(layout: Layout, log: Log): DeviceAccess {
  const devices = openDeviceRegistry(layout.receiveDevices, log);
  const activity = openDeviceActivity(deviceActivityPath(layout), log);
  const passwords = passwordCheck(devices, activity.lastPeer);
  return { devices, activity, passwords, mails: new HourlyCount() };
}

interface Count {
  hour: number;
  /** Messages in the current hour; `before` counts the previous one. */
  now: number;
  before: number;
}
