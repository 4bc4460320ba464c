/** What the sessions share that let devices in. */
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type MarkDevices, markDevices } from './device-marks.ts';
import { HourlyCount } from './hourly-count.ts';
import { type PasswordCheck, passwordCheck } from './password-check.ts';
import { type ToldDevices, toldDevices } from './told-devices.ts';

export interface Inside {
  readonly devices: ToldDevices;
  readonly passwords: PasswordCheck;
  readonly mails: HourlyCount;
  readonly marks: MarkDevices;
}

/** Read by `web`. */
export const deviceMarksPath = ({ trace }: Pick<Layout, 'trace'>): string =>
  join(trace, 'receive.devices.json');

export function insideOf(layout: Layout, log: Log): Inside {
  const devices = toldDevices(layout.receiveDevices, log);
  const marks = markDevices(deviceMarksPath(layout), log);
  return { devices, marks, passwords: passwordCheck(devices, marks.lastPeer), mails: new HourlyCount() };
}
