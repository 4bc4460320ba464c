/** A device, as it is published to `receive`. */
import type { DevicesFile } from '#node/mail/receive/devices/device-registry.ts';

export type TestDevice = DevicesFile['devices'][number];

/** It sends as `<name>@ours.example`, and has no credentials yet. */
export const testDevice = (name: string, change: Partial<TestDevice> = {}): TestDevice => ({
  name,
  senders: [`${name}@ours.example`],
  peers: [],
  byAddress: false,
  mailsPerHour: null,
  endsAtMs: null,
  passwords: [],
  certificates: [],
  ...change,
});
